waybill_api_sources(messages endpoints.cpp outgoing.cpp publishing.cpp settling.cpp taking.cpp)
