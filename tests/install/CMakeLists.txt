# Waybill as it is installed: a project that knows nothing but the prefix is built against it, and
# run.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
waybill_program_test(installed
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py
          --build ${PROJECT_BINARY_DIR}
  LABELS install)
# As a part of the user's build; the client library is compiled for it.
waybill_program_test(subproject
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/subproject_test.py
          --build ${PROJECT_BINARY_DIR}
  LABELS install)
# The release files are written once, for all tests that use them.
set(dist ${PROJECT_BINARY_DIR}/dist)
waybill_program_test(release_files LABELS install
  COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/scripts/release --build ${PROJECT_BINARY_DIR} --out ${dist})
waybill_program_test(debian_packages LABELS install
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py --dist ${dist})
waybill_program_test(release_archive LABELS install
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/archive_test.py --dist ${dist})
waybill_program_test(cluster_page LABELS install
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/cluster_page_test.py --dist ${dist})
set_tests_properties(release_files PROPERTIES FIXTURES_SETUP release)
set_tests_properties(debian_packages release_archive cluster_page PROPERTIES FIXTURES_REQUIRED release)
waybill_program_test(manual
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py
          --build ${PROJECT_BINARY_DIR}
  LABELS install)
add_test(NAME other_linux COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/other_linux_test.py)
waybill_label(other_linux LABELS install)
waybill_program_test(build_flags LABELS install
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/build_flags_test.py)
