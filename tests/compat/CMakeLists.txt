# Compatibility with each release that has a folder here: its stored state still opens. The last release's names still exist.
# See docs/internals/compatibility.md.
find_package(Python3 3.9 QUIET COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "The compatibility tests are left out: they need Python 3.9 or later.")
  return()
endif()

function(compat_test script input)
  file(RELATIVE_PATH name ${CMAKE_CURRENT_SOURCE_DIR} ${input})
  string(REGEX REPLACE "\\.(txt|tar\\.xz)$" "" name ${name})
  add_test(NAME compat/${name}
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} --bin ${PROJECT_BINARY_DIR}/bin ${input})
  set_tests_properties(compat/${name} PROPERTIES LABELS compat TIMEOUT 300 SKIP_RETURN_CODE 77)
endfunction()

file(GLOB archives CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*.tar.xz)
foreach(archive ${archives})
  if(archive MATCHES "/database-[a-z]+\\.tar\\.xz$")
    compat_test(stored_database_test.py ${archive})
  elseif(archive MATCHES "/(application|duties|mirror)\\.tar\\.xz$")
    compat_test(stored_${CMAKE_MATCH_1}_test.py ${archive})
  elseif(archive MATCHES "/last-node\\.tar\\.xz$")
    compat_test(stored_last_node_test.py ${archive})
  elseif(NOT archive MATCHES "/(cutover|machines)-[a-z]+\\.tar\\.xz$")  # Those need the suites cutover and protect-upgrade.
    compat_test(stored_state_test.py ${archive})
  endif()
endforeach()

compat_test(interface_test.py ${CMAKE_CURRENT_SOURCE_DIR}/b9652a2/interface.txt)
