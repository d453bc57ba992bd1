# The guard for real, with fake children: `fake_child` stands in for clusterd-worker and cluster-agent and hands its sockets to the
# test, which then plays both.
if(CLUSTERD_SANITIZE)
  set(sanitized 1)
else()
  set(sanitized 0)
endif()
add_executable(guard_fake_child fake_child.cpp)
file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
unity_sources(sources guard_test ${sources} world.cpp)
add_executable(guard_test ${PROJECT_SOURCE_DIR}/clusterd/programs/guard/proctree.cpp ${sources})
target_compile_options(guard_test PRIVATE -O0)
target_include_directories(guard_test PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(guard_test PRIVATE resources guardclient test_paths GTest::gtest_main GTest::gmock Threads::Threads)
target_compile_definitions(guard_test PRIVATE SANITIZED=${sanitized})
add_dependencies(guard_test clusterd guard_fake_child guard_fake_watchdog)
# The first has real-time threads that never rest, so its neighbours would fail. The second needs the processors for 200 exits.
set(takes_the_machine WatchdogDevice.IsNotFedWhileSomethingRunsThatShouldHaveStopped:*Permit.ItsEndStopsEverythingWhileTheWorkerIsFrozen*)
gtest_discover_tests(guard_test TEST_PREFIX guard/ TEST_FILTER -${takes_the_machine} DISCOVERY_TIMEOUT 60 PROPERTIES LABELS guard TIMEOUT 120)
gtest_discover_tests(guard_test TEST_PREFIX guard/ TEST_FILTER ${takes_the_machine} TEST_LIST serial_guard_tests DISCOVERY_TIMEOUT 60 PROPERTIES LABELS guard TIMEOUT 240 RUN_SERIAL TRUE)
# For tests/vm/storage and tests/system/guests.
add_executable(readiness_report readiness_report.cpp)
target_link_libraries(readiness_report PRIVATE resources)
set_target_properties(readiness_report PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
