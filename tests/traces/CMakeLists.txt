# Recorded traces: each counterexample of protocol.md as a story, replayed against the simulated pair.
add_executable(traces traces_test.cpp)
target_link_libraries(traces PRIVATE sim_cluster test_paths GTest::gtest_main)
test_code(traces)
set_target_properties(traces PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
gtest_discover_tests(traces TEST_PREFIX traces/ DISCOVERY_TIMEOUT 60 PROPERTIES LABELS traces TIMEOUT 120)
