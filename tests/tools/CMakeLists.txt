# Tests of the layer check, the manual, the source map, the packages' dependencies, the NFS settings,
# the lab's process list and waits, the stores' checker, the promises, the release script, the scenarios' scripts, and tests/run.
# The suite lint-long runs lint_test.py.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
foreach(name ignored_checks layers manual map package_relations prepare_nfs processes promises publish_release run stores verdicts waiting)
  add_test(NAME tools/${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(tools/${name} PROPERTIES LABELS tools TIMEOUT 300)
endforeach()
set_tests_properties(tools/package_relations PROPERTIES ENVIRONMENT CPACK_CONFIG=${PROJECT_BINARY_DIR}/CPackConfig.cmake)
if(TARGET manual-lists)
  add_test(NAME tools/site COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/site_test.py ${PROJECT_BINARY_DIR}/html)
  set_tests_properties(tools/site PROPERTIES LABELS tools TIMEOUT 300)
endif()

# The lists of the lab's scenarios and of the mutants, for readers.
set(tests ${PROJECT_SOURCE_DIR}/tests)
set(lists ${PROJECT_BINARY_DIR}/tests)
file(GLOB listed CONFIGURE_DEPENDS ${tests}/lab/scenarios/*.py ${tests}/mutants/rules/*.py)
add_custom_command(OUTPUT ${lists}/lab-scenarios.md ${lists}/mutants.txt DEPENDS ${listed}
                   COMMAND ${Python3_EXECUTABLE} -B ${tests}/lab/lab.py scenarios --page > ${lists}/lab-scenarios.md
                   COMMAND ${Python3_EXECUTABLE} -B ${tests}/mutants/mutants.py --list > ${lists}/mutants.txt)
add_custom_target(test-lists DEPENDS ${lists}/lab-scenarios.md ${lists}/mutants.txt)
