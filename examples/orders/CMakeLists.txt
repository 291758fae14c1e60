# Three services with a database each; the third is shipping.py. A program for one database links
# with waybill::sqlite or waybill::postgresql alone.
add_executable(order_service order_service.cpp)
target_link_libraries(order_service PRIVATE waybill_sqlite waybill_postgresql)

add_executable(payment payment.cpp)
target_link_libraries(payment PRIVATE waybill_sqlite waybill_postgresql)
