waybill_api_sources(messages endpoints.cpp outgoing.cpp publishing.cpp sending.cpp session_line.cpp settling.cpp
                    taking.cpp usage.cpp)
