# The tests of other people's AMQP clients, against a node: `run.py --help`. The first run fetches them.
# SERIAL, since some of them give the broker 20 ms.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(suite amqplib php-amqp librabbitmq node-amqp)
  string(REPLACE "-" "_" name amqp_suite_${suite})
  add_test(NAME ${name}
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py --broker waybill
                   --bin ${PROJECT_BINARY_DIR}/apps --suite ${suite}
                   --cache ${CMAKE_CURRENT_BINARY_DIR}/cache)
  waybill_label(${name} SERIAL LABELS amqp)
endforeach()
