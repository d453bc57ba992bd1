# Only the test of install-deps runs in CI. The script `run` downloads whole systems, so it is run on demand.
if(CLUSTERD_CORE_ONLY)
  return()
endif()
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
add_test(NAME install-deps COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/install_deps_test.py)
set_tests_properties(install-deps PROPERTIES LABELS unit)
