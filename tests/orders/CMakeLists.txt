# Short forms of `examples/orders/run`.
foreach(case IN ITEMS kills postgresql without_inbox ctrl_c)
  waybill_program_test(orders_${case}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/orders_test.py --bin ${PROJECT_BINARY_DIR} --seed ${WAYBILL_TEST_SEED} ${case}
    PROGRAMS waybill waybilld order_service payment
    LABELS orders)
endforeach()
foreach(case IN ITEMS mariadb without_unique_key)
  waybill_program_test(orders_${case}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/orders_test.py --bin ${PROJECT_BINARY_DIR} --seed ${WAYBILL_TEST_SEED} ${case}
    PROGRAMS waybill waybilld
    LABELS orders)
endforeach()
