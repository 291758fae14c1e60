waybill_test(storage_faults_test OPTIMISED
  SOURCES history.cpp check.cpp page_numbers_test.cpp power_cut_test.cpp fault_test.cpp
          receipts_test.cpp damage_test.cpp
  LIBRARIES waybill_storage waybill_fault_env)
