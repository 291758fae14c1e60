waybill_test(figures_test
  SOURCES board_test.cpp leader_tally_test.cpp metrics_text_test.cpp publish_times_test.cpp summary_test.cpp
  LIBRARIES waybill_figures LABELS sanitize)
