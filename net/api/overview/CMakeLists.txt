target_sources(waybill_api PRIVATE endpoints.cpp glance.cpp listing.cpp lists.cpp rows.cpp clients.cpp time_series.cpp)
