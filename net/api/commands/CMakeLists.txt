target_sources(waybill_api PRIVATE amqp.cpp browsing.cpp cluster.cpp definitions.cpp endpoints.cpp groups.cpp jobs.cpp letters.cpp
                    message_filter.cpp parts.cpp proofs.cpp topics.cpp transactions.cpp trash.cpp users.cpp)
