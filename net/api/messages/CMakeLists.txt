target_sources(waybill_api PRIVATE endpoints.cpp outgoing.cpp publishing.cpp settling.cpp taking.cpp transacting.cpp)
