# The pair matrix: my state x the peer's state, the disk and the link -> how both end.
add_executable(pairs pairs_test.cpp)
target_link_libraries(pairs PRIVATE sim_cluster test_paths GTest::gtest_main)
test_code(pairs)
set_target_properties(pairs PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
gtest_discover_tests(pairs TEST_PREFIX pairs/ DISCOVERY_TIMEOUT 60 PROPERTIES LABELS pairs TIMEOUT 300)
