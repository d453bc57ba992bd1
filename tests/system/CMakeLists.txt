# The unit file in two booted containers (containers.sh). Takes root, systemd-nspawn and a minute, so it is only listed, not run,
# unless CLUSTERD_SYSTEM_TESTS is ON. By hand: sudo tests/system/containers.sh --bin BUILD/bin
option(CLUSTERD_SYSTEM_TESTS "Run the tests that boot containers with systemd (root)" OFF)
if(CLUSTERD_CORE_ONLY)
  return()
endif()
add_test(NAME system/containers
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/containers.sh --bin ${PROJECT_BINARY_DIR}/bin --logs ${PROJECT_BINARY_DIR}/system-logs)
set_tests_properties(system/containers PROPERTIES LABELS system RUN_SERIAL TRUE TIMEOUT 600 SKIP_RETURN_CODE 77)
add_test(NAME first-week COMMAND ${PROJECT_SOURCE_DIR}/tests/first_week/run --short --build ${PROJECT_BINARY_DIR}
                                 --logs ${PROJECT_BINARY_DIR}/first-week-logs)
set_tests_properties(first-week PROPERTIES LABELS first-week RUN_SERIAL TRUE TIMEOUT 900)
if(NOT CLUSTERD_SYSTEM_TESTS)
  set_tests_properties(system/containers PROPERTIES DISABLED TRUE)
endif()
