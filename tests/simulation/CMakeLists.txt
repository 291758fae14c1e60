# Histories of a cluster in a simulated world, which hosts the rules that the actors host.
add_library(waybill_simulation STATIC
  clients.cpp decider.cpp filter_cases.cpp filter_oracle.cpp history.cpp history_closing.cpp
  history_groups.cpp host.cpp hosted_follower.cpp hosted_leader.cpp journal_store.cpp
  length_oracle.cpp leader_lines.cpp log_witness.cpp model_store.cpp model_world.cpp node.cpp
  node_hosts.cpp plan.cpp history_trash.cpp kafka_clients.cpp keeping_oracle.cpp order_oracle.cpp
  trash_oracle.cpp
  planted_mistakes.cpp scene.cpp search.cpp transaction_oracle.cpp transfer_lines.cpp witness.cpp
  witness_outcomes.cpp witness_queues.cpp witness_transfers.cpp world.cpp delivery_mistakes.cpp)
target_link_libraries(waybill_simulation PUBLIC waybill_rules waybill_format waybill_limits
                      waybill_storage waybill_fault_env CapnProto::capnp)
target_compile_options(waybill_simulation PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O2>)
add_executable(waybill-simulate main.cpp)
target_link_libraries(waybill-simulate PRIVATE waybill_simulation CLI11::CLI11
                      nlohmann_json::nlohmann_json)
target_compile_options(waybill-simulate PRIVATE ${WAYBILL_LIGHTLY_OPTIMISED})

waybill_test(simulation_test OPTIMISED SOURCES simulation_test.cpp LIBRARIES waybill_simulation
             TIMEOUT 600)
set_tests_properties(simulation_test PROPERTIES ENVIRONMENT WAYBILL_HISTORIES_PERCENT=2)
waybill_test(stories_test SOURCES stories_test.cpp copy_keeper_test.cpp queue_stories_test.cpp
             disk_stories_test.cpp transaction_history_test.cpp transaction_stories_test.cpp topic_history_test.cpp
             missing_groups_test.cpp keeping_stories_test.cpp
             LIBRARIES waybill_topic_simulation)
waybill_test(simulated_backup_test SOURCES backup_test.cpp LIBRARIES waybill_simulation waybill_shipping)
waybill_program_test(simulate_command COMMAND waybill-simulate --seed ${WAYBILL_TEST_SEED} --histories 200
                     PROGRAMS waybill-simulate)

math(EXPR later_seed "${WAYBILL_TEST_SEED} + 999") # behind the histories of the Catch2 tests
add_library(waybill_history_program STATIC history_program.cpp)
target_link_libraries(waybill_history_program PRIVATE CLI11::CLI11 nlohmann_json::nlohmann_json)
target_compile_options(waybill_history_program PRIVATE ${WAYBILL_UNOPTIMISED})

# Transactions need four partitions, so their histories leave replication out.
add_library(waybill_transaction_simulation STATIC transaction_cluster.cpp transaction_history.cpp
            transaction_leader.cpp transaction_mistakes.cpp transaction_workers.cpp)
target_link_libraries(waybill_transaction_simulation PUBLIC waybill_simulation waybill_shipping)
target_compile_options(waybill_transaction_simulation PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O2>)
add_executable(waybill-simulate-transactions transaction_main.cpp)
target_link_libraries(waybill-simulate-transactions PRIVATE waybill_transaction_simulation waybill_history_program)
waybill_link_hot_first(waybill-simulate-transactions waybill_nouns waybill_rules)
waybill_program_test(simulate_transactions_command PROGRAMS waybill-simulate-transactions
                     COMMAND waybill-simulate-transactions --seed ${later_seed} --histories 100)

add_library(waybill_topic_simulation STATIC topic_clients.cpp topic_history.cpp topic_leader.cpp topic_world.cpp)
target_link_libraries(waybill_topic_simulation PUBLIC waybill_transaction_simulation)
target_compile_options(waybill_topic_simulation PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O2>)
add_executable(waybill-simulate-topics topic_main.cpp)
target_link_libraries(waybill-simulate-topics PRIVATE waybill_topic_simulation waybill_history_program)
waybill_link_hot_first(waybill-simulate-topics waybill_nouns waybill_rules)
waybill_program_test(simulate_topics_command PROGRAMS waybill-simulate-topics
                     COMMAND waybill-simulate-topics --seed ${later_seed} --histories 100)

# The metadata has a world of its own: its histories need no partitions.
add_library(waybill_metadata_simulation STATIC metadata_clients.cpp metadata_history.cpp metadata_trash.cpp
            metadata_world.cpp lease_history.cpp lease_world.cpp)
target_link_libraries(waybill_metadata_simulation PUBLIC waybill_records waybill_amqp_rules waybill_kafka_rules
                      nlohmann_json::nlohmann_json)
target_compile_options(waybill_metadata_simulation PRIVATE ${WAYBILL_LIGHTLY_OPTIMISED})
add_executable(waybill-simulate-metadata metadata_main.cpp)
target_link_libraries(waybill-simulate-metadata PRIVATE waybill_metadata_simulation waybill_history_program)
target_compile_options(waybill-simulate-metadata PRIVATE ${WAYBILL_UNOPTIMISED})
waybill_test(metadata_test SOURCES metadata_history_test.cpp metadata_stories_test.cpp lease_stories_test.cpp
             LIBRARIES waybill_metadata_simulation)
waybill_program_test(simulate_metadata_command COMMAND waybill-simulate-metadata --seed ${later_seed} --histories 100
                     PROGRAMS waybill-simulate-metadata)

waybill_test(relay_test OPTIMISED SOURCES relay_test.cpp relay_pace_test.cpp relay_process.cpp relay_world.cpp
             LIBRARIES waybill_rules waybill_relay_rules)
