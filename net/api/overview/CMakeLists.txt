waybill_api_sources(overview endpoints.cpp glance.cpp listing.cpp lists.cpp rows.cpp clients.cpp time_series.cpp)
