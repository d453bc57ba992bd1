# The commands and the server of clusterd's own witness, as processes. The lab has the scenarios with real nodes.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
add_test(NAME unit/witness-server COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/server_test.py ${PROJECT_BINARY_DIR}/bin)
# COST starts it early. It has to meet deadlines of the product, and would otherwise run beside the high-priority labs of compat.
set_tests_properties(unit/witness-server PROPERTIES LABELS unit TIMEOUT 300 COST 100)

# The simulated pairs of tests/bench/witness.
add_executable(witness-load EXCLUDE_FROM_ALL ../bench/witness_load.cpp)
target_link_libraries(witness-load PRIVATE quorum)
set_target_properties(witness-load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
