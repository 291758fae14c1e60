# Who may include whom: read in the sources themselves. No program is built for it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME include_rules
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/include_rules.py
                 ${PROJECT_SOURCE_DIR})
add_test(NAME include_rules_self_test
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/include_rules_test.py)
waybill_label(include_rules LABELS architecture)
waybill_label(include_rules_self_test LABELS architecture)

# What is installed must keep working, so the list of installed headers does not grow unnoticed.
waybill_program_test(installed_headers LABELS architecture
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/installed_headers.py --cmake ${CMAKE_COMMAND})
waybill_program_test(installed_headers_self_test LABELS architecture
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/installed_headers_test.py)

# Long functions, long files and like numbers side by side: the exceptions may only shrink.
add_test(NAME ratchet
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/ratchet.py
                 ${PROJECT_SOURCE_DIR})
add_test(NAME ratchet_self_test
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/ratchet_test.py)
waybill_label(ratchet LABELS architecture)
waybill_label(ratchet_self_test LABELS architecture)

waybill_program_test(version_gates LABELS architecture
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/version_gates.py ${PROJECT_SOURCE_DIR})

waybill_program_test(tidy_self_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py LABELS architecture)
waybill_program_test(time_left_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/time_left_test.py LABELS architecture)
