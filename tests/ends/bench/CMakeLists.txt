# What the outbox and the inbox cost: no test, for a machine has its own pace.
add_executable(waybill-ends-bench main.cpp figures.cpp plain.cpp)
target_link_libraries(waybill-ends-bench PRIVATE waybill_ends_support CLI11::CLI11)
add_dependencies(waybill-ends-bench waybilld)
# The time goes into the databases and the library, which are optimised.
target_compile_options(waybill-ends-bench PRIVATE -O1)
