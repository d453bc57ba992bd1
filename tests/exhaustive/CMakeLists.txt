# The small world: every interleaving to a depth, and long random walks, over two Memberships and the quorum disk.
unity_sources(sources exhaustive small_world.cpp main.cpp)
add_executable(exhaustive ${sources})
target_include_directories(exhaustive PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(exhaustive PRIVATE core)
set_target_properties(exhaustive PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
if(CLUSTERD_SANITIZE)
  add_test(NAME exhaustive COMMAND exhaustive --seconds 20)
else()
  add_test(NAME exhaustive COMMAND nice -n 10 $<TARGET_FILE:exhaustive> --seconds 25)
endif()
set_tests_properties(exhaustive PROPERTIES LABELS exhaustive TIMEOUT 600 PROCESSORS 5 COST 2000)   # never beside the simulator: its time is its depth
