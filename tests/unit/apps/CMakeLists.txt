waybill_test(cli_parts_test
  SOURCES batch_cutter_test.cpp bench_row_test.cpp bench_test.cpp last_line_test.cpp letter_choice_test.cpp
          line_reader_test.cpp outcomes_test.cpp output_test.cpp presence_test.cpp shell_command_test.cpp
          text_test.cpp watched_pipe_test.cpp when_test.cpp
  export_file_test.cpp find_group_test.cpp
  batch_numbers_test.cpp csv_test.cpp message_reader_test.cpp
  LIBRARIES waybill_cli_parts)
waybill_test(trace_text_test PROGRAM command_tests SOURCES trace_text_test.cpp LIBRARIES waybill_commands)
waybill_test(groups_text_test PROGRAM command_tests SOURCES backlog_test.cpp why_text_test.cpp LIBRARIES waybill_commands)
waybill_test(message_record_test PROGRAM command_tests SOURCES message_record_test.cpp LIBRARIES waybill_commands)
waybill_test(other_input_test PROGRAM command_tests SOURCES other_input_test.cpp LIBRARIES waybill_commands)
waybill_test(topic_notes_test PROGRAM command_tests SOURCES topic_notes_test.cpp LIBRARIES waybill_commands)
waybill_test(usage_test PROGRAM command_tests SOURCES usage_test.cpp LIBRARIES waybill_commands)
waybill_test(ends_test PROGRAM command_tests SOURCES ends_test.cpp LIBRARIES waybill_commands)
waybill_test(upgrading_test PROGRAM command_tests SOURCES upgrading_test.cpp LIBRARIES waybill_commands)
waybill_test(interrupted_test PROGRAM command_tests SOURCES interrupted_test.cpp LIBRARIES waybill_commands)
waybill_test(service_manager_test SOURCES service_manager_test.cpp LIBRARIES waybill_service)
waybill_test(manual_words_test SOURCES manual_test.cpp LIBRARIES waybill_described)
