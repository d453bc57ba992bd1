# The lab: two nodes, a switch and a client in namespaces (lab.py), and the scenarios that are played in it (scenarios/).
# A scenario that this machine can't do says so, and its test exits with 77; with CI=true that is a failure unless ALLOW_SKIP=1.
pkg_check_modules(FUSE3 QUIET IMPORTED_TARGET fuse3)
find_package(Python3 3.9 QUIET COMPONENTS Interpreter)
if(NOT FUSE3_FOUND OR NOT Python3_FOUND)
  message(STATUS "The lab is not built: it needs FUSE 3 and Python 3.9 or later (packaging/install-deps --demo).")
  return()
endif()

add_executable(lab-probe probe.cpp owners.cpp)
add_executable(lab-faultdisk faultdisk.cpp)
target_link_libraries(lab-faultdisk PRIVATE PkgConfig::FUSE3 Threads::Threads)
add_library(lab-wallclock MODULE wallclock.cpp)   # preloaded: a wall clock that a scenario sets
add_library(lab-harm MODULE harm.cpp)             # preloaded: agents that leak, crash, never return
target_link_libraries(lab-harm PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(lab-probe lab-faultdisk lab-wallclock lab-harm PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin
                      LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin PREFIX "")
add_library(guard_fake_watchdog MODULE ../guard/fake_watchdog.cpp)   # the guard's tests have it, too
set_target_properties(guard_fake_watchdog PROPERTIES PREFIX "" OUTPUT_NAME lab-watchdog LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# The worker of a version to come, whose heartbeats and sync channel have another format (99): scenarios/versions.py puts it on one node.
# Its two files stand first on the link line, so those of the rooms are not taken.
set(to_come ${CMAKE_CURRENT_BINARY_DIR}/to_come)
file(MAKE_DIRECTORY ${to_come})
foreach(file wire/heartbeat adapters/link/session)
  cmake_path(GET file FILENAME name)
  add_custom_command(OUTPUT ${to_come}/${name}.cpp DEPENDS ${PROJECT_SOURCE_DIR}/clusterd/${file}.cpp VERBATIM
                     COMMAND sed "s/version = [0-9]*;/version = 99;/" ${PROJECT_SOURCE_DIR}/clusterd/${file}.cpp > ${to_come}/${name}.cpp)
endforeach()
add_executable(worker_to_come ${PROJECT_SOURCE_DIR}/clusterd/programs/worker/main.cpp ${to_come}/heartbeat.cpp ${to_come}/session.cpp)
target_include_directories(worker_to_come PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(worker_to_come PRIVATE worker)
set_target_properties(worker_to_come PROPERTIES OUTPUT_NAME clusterd-worker RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin/to_come)

add_custom_target(lab-tools)
add_dependencies(lab-tools lab-probe lab-faultdisk lab-wallclock lab-harm guard_fake_watchdog)

# Everything that lab.py wants to find. A whole build can't show that something is missing in it, so a test does.
add_custom_target(lab-programs)
add_dependencies(lab-programs console-assets)
add_dependencies(lab-programs clusterd clusterd-worker clusterd-disk cluster-agent cluster-crm clusterctl clusterd-console clusterd-witness lab-tools)
if(CMAKE_GENERATOR STREQUAL "Ninja")
  add_test(NAME lab-programs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py ${CMAKE_MAKE_PROGRAM} ${PROJECT_BINARY_DIR})
  set_tests_properties(lab-programs PROPERTIES LABELS unit)
endif()

file(CONFIGURE OUTPUT scenarios.cmake @ONLY CONTENT [[
execute_process(COMMAND "@Python3_EXECUTABLE@" -B "@CMAKE_CURRENT_SOURCE_DIR@/ctest_list.py" "@PROJECT_BINARY_DIR@"
                OUTPUT_VARIABLE commands COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${commands}")
]])
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/scenarios.cmake)

# What the README's first command shows, without its building.
add_test(NAME lab/demo COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/demo.py --bin ${PROJECT_BINARY_DIR}/bin)
set_tests_properties(lab/demo PROPERTIES LABELS lab TIMEOUT 300)
