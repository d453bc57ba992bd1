# These tests run in CI. The scripts in this directory download whole systems, so they are long suites.
if(CLUSTERD_CORE_ONLY)
  return()
endif()
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
add_test(NAME install-deps COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/install_deps_test.py)
set_tests_properties(install-deps PROPERTIES LABELS unit)

if(portable)
  list(TRANSFORM packaged_programs REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE programs)
  add_test(NAME portable/programs COMMAND ${PROJECT_SOURCE_DIR}/packaging/check-portable ${programs} ${bundled_paths})
  add_test(NAME portable/check COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_portable_test.py)
  set_tests_properties(portable/programs portable/check PROPERTIES LABELS unit)
endif()
