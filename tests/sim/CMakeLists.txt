# Scripts and random scenarios for the simulated pair (clusterd/simulation), shared with traces and pairs; and the simulator that runs them from seeds.
unity_sources(sources sim_cluster configurations.cpp draw.cpp finishing.cpp live_changes.cpp liveness.cpp ordinary_days.cpp replicated.cpp ride_through.cpp run.cpp script.cpp service_faults.cpp tiebreakers.cpp trace.cpp unit_faults.cpp)
add_library(sim_cluster STATIC ${sources})
target_include_directories(sim_cluster PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(sim_cluster PUBLIC simulation)

add_executable(sim_run main.cpp)
target_link_libraries(sim_run PRIVATE sim_cluster Threads::Threads)
set_target_properties(sim_run PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# Sanitized code is many times slower: fewer seeds say nothing about the protocol there, but enough about memory.
if(CLUSTERD_SANITIZE)
  add_test(NAME sim COMMAND sim_run --seeds 40 --minutes 3 --jobs 2 --no-probes)
else()
  add_test(NAME sim COMMAND nice -n 10 $<TARGET_FILE:sim_run> --seeds 200 --minutes 10 --jobs 2 --no-probes --write-trace ${PROJECT_BINARY_DIR}/broken-seed.txt)
endif()
set_tests_properties(sim PROPERTIES LABELS sim TIMEOUT 1800 PROCESSORS 5 COST 1000)   # of eight: beside tests that only wait
foreach(vote fence gateway)
  if(CLUSTERD_SANITIZE)
    add_test(NAME sim/${vote} COMMAND sim_run --third-vote ${vote} --seeds 10 --minutes 3)
  else()
    add_test(NAME sim/${vote} COMMAND nice -n 10 $<TARGET_FILE:sim_run> --third-vote ${vote} --seeds 60 --minutes 5)
  endif()
  set_tests_properties(sim/${vote} PROPERTIES LABELS sim TIMEOUT 900)
endforeach()
# These seeds also change the timing and the third vote (live_changes.hpp).
if(NOT CLUSTERD_SANITIZE)
  add_test(NAME sim/live-changes COMMAND nice -n 10 $<TARGET_FILE:sim_run> --from 700000000000 --seeds 100 --minutes 4 --no-probes)
  add_test(NAME sim/clean-up COMMAND nice -n 10 $<TARGET_FILE:sim_run> --from 900000000000 --seeds 100 --minutes 4 --no-probes)
  add_test(NAME sim/ultra COMMAND nice -n 10 $<TARGET_FILE:sim_run> --from 600000000000 --seeds 15 --minutes 0.5 --no-probes)
  add_test(NAME sim/rests COMMAND nice -n 10 $<TARGET_FILE:sim_run> --from 910000000000 --seeds 60 --minutes 2 --no-probes)
  add_test(NAME sim/ride-through COMMAND nice -n 10 $<TARGET_FILE:sim_run> --from 950000000000 --seeds 100 --minutes 3 --no-probes)
  # In this seed, a node changes its quorum disk while a cycle hangs.
  add_test(NAME sim/hung-cycle COMMAND sim_run --from 1147846114 --seeds 1 --minutes 10 --no-probes)
  set_tests_properties(sim/hung-cycle sim/ride-through sim/rests sim/live-changes sim/clean-up sim/ultra PROPERTIES LABELS sim TIMEOUT 900)
endif()
add_test(NAME sim/seeds COMMAND sim_run --replay ${PROJECT_SOURCE_DIR}/tests/traces/seeds)
set_tests_properties(sim/seeds PROPERTIES LABELS traces TIMEOUT 300)
