# When each test runs. A test that no list here names runs in `./check --all` and in CI.

# The default tier, `./check`, has the label `quick`. Its tests need no root, no network and only the
# packages of the purposes `build` and `check`, and together take at most 5 minutes on two cores.
set(WAYBILL_QUICK_TESTS
  # The sources and the manual
  installed_headers installed_headers_self_test version_gates
  include_rules include_rules_self_test ratchet ratchet_self_test docs_references
  docs_references_self_test docs_alarms_page docs_alarms_page_self_test docs_commands docs_tutorial
  # Rules
  small_rules_test producers_rules_test replication_rules_test log_rules_test link_rules_test
  ledger_rules_test delivery_rules_test delivery_model_test transfers_rules_test
  replicated_state_test history_rules_test access_rules_test coordination_rules_test amqp_rules_test
  filter_rules_test kafka_rules_test
  # Storage
  nouns_test store_test segments_test fault_env_test storage_faults_test
  # Actors
  failures_test pass_on_test partition_supervisor_test replica_follower_test partition_leader_test
  delivery_pump_test lost_lists_test
  link_outages_test partition_loads_test alarm_desk_test cluster_picture_test crossing_test links_test
  storage_reader_test story_reader_test storage_writer_test actors_alone_test
  # The client library, the command line and the node's other parts
  client_test cli_parts_test trace_text_test groups_text_test message_record_test other_input_test
  usage_test upgrading_test interrupted_test ends_test service_manager_test config_test figures_test http_test tls_test
  # Nodes in the test's process
  receipts_test power_cut_test supervision_test rudeness_test group_reset_test transfer_test
  limits_test extensions_test consumers_test amqp_test access_test node_stats_test stop_test
  http_front_test answers_test openings_test compression_test topic_retention_test trace_test
  origin_test queue_test message_kinds_test
  # What released programs depend on
  api_compatibility
  # Simulated histories
  stories_test simulate_command
  # Each protocol on one node, and on a cluster whose leader is killed
  examples amqp_queues api_publishing api_leases amqp_cluster api_messages_cluster
  api_all_protocols kafka_basics kafka_crossing kafka_protocol)

# Tests spend part of their time waiting, so ./check runs more of them than there are processors. The
# lists below keep that from starving a test that has deadlines.

# These use more than one processor, and count as two tests.
set(WAYBILL_PARALLEL_TESTS simulation_test simulate_command subproject installed peers_secured)

# These compute all the time, and run at a lower priority.
set(WAYBILL_BUSY_TESTS ${WAYBILL_PARALLEL_TESTS} release_files storage_faults_test store_test
                       segments_test delivery_model_test)

# These take half a minute or more, and start first so that no run ends with one of them alone.
set(WAYBILL_SLOW_TESTS
  storage_faults_test client_test rudeness_test limits_test transfer_test coordinator_test
  operations lost amqp_examples outbox_test ends_postgresql_commands release_files cluster_page kafka_failover
  kafka_group_cluster kafka_backpressure kafka_group_scale migration)

# A renamed test must not leave its tier unnoticed.
function(waybill_check_tiers)
  get_property(tests GLOBAL PROPERTY WAYBILL_ALL_TESTS)
  foreach(name IN LISTS WAYBILL_QUICK_TESTS WAYBILL_BUSY_TESTS WAYBILL_SLOW_TESTS)
    if(NOT name IN_LIST tests)
      message(FATAL_ERROR "tests/tiers.cmake names the test ${name}, which does not exist.")
    endif()
  endforeach()
endfunction()
