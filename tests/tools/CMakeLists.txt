# Tests of the tools that judge a run: the layer check, the lab's process list and waits, and tests/run itself.
# The suite lint-long runs lint_test.py.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
foreach(name layers processes run waiting)
  add_test(NAME tools/${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(tools/${name} PROPERTIES LABELS tools TIMEOUT 300)
endforeach()
