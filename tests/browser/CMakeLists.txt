# The web console in headless Chromium, against a real pair in the lab. See docs/internals/console.md.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
add_test(NAME lab/browser COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run --bin ${PROJECT_BINARY_DIR}/bin
                                  --logs ${PROJECT_BINARY_DIR}/lab-logs/browser)
set_tests_properties(lab/browser PROPERTIES LABELS servers TIMEOUT 900 SKIP_RETURN_CODE 77 COST 200 PROCESSORS 2)
