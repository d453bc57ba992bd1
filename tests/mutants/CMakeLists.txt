# Mutants: one copy of the core with every mutant of rules/ in it, and the worlds that must notice them linked against it.
set(planted ${CMAKE_CURRENT_BINARY_DIR}/planted)
file(GLOB_RECURSE core_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/clusterd/core/*)
file(GLOB rule_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/rules/*.py)
list(TRANSFORM core_files REPLACE ".*/clusterd/core/" "${planted}/clusterd/core/" OUTPUT_VARIABLE copies)
add_custom_command(
  OUTPUT ${planted}/done
  BYPRODUCTS ${copies}   # written only where they change: a changed list of names compiles nothing
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/plant.py ${PROJECT_SOURCE_DIR} ${planted}
  COMMAND ${CMAKE_COMMAND} -E touch ${planted}/done
  DEPENDS plant.py ${rule_files} ${core_files}
  COMMENT "Planting mutants in a copy of the core")

# The include path makes the batches use the copy. These objects are first on each link line, so libcore.a contributes nothing.
list(FILTER core_files INCLUDE REGEX "\\.cpp$")
batch_sources(sources mutated_core ${core_files})
add_library(mutated_core OBJECT ${sources} chosen.cpp ${planted}/done)   # done: without it the command above belongs to nothing
target_include_directories(mutated_core PRIVATE ${planted})
target_compile_options(mutated_core PRIVATE -w)

function(mutant_world name)
  add_executable(mutant_${name} $<TARGET_OBJECTS:mutated_core> $<TARGET_OBJECTS:${name}>)
  target_link_libraries(mutant_${name} PRIVATE ${ARGN} core)
  test_code(mutant_${name})
  set_target_properties(mutant_${name} PROPERTIES LINKER_LANGUAGE CXX RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endfunction()
mutant_world(traces sim_cluster test_paths GTest::gtest_main)
mutant_world(pairs sim_cluster test_paths GTest::gtest_main)
mutant_world(unit_core sim_cluster test_paths GTest::gtest_main GTest::gmock)
mutant_world(exhaustive)
mutant_world(sim_run sim_cluster Threads::Threads)

# Two programs at once.
add_test(NAME mutants COMMAND nice -n 10 python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py --bin ${PROJECT_BINARY_DIR}/bin)
set_tests_properties(mutants PROPERTIES LABELS mutants TIMEOUT 1800 PROCESSORS 3 COST 900)
