# The programs use the system's libstdc++, which may be as old as version 11, and contain the few newer functions that they need.
# A build that is not portable needs them only if its GCC is not the system's own.
add_library(older-libstdcxx INTERFACE)
if(CLUSTERD_SANITIZE OR (NOT portable AND gcc_directory MATCHES "^/usr/lib"))
  return()
endif()

execute_process(COMMAND ${gcc} -print-file-name=libstdc++.a OUTPUT_VARIABLE archive OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT IS_ABSOLUTE "${archive}")
  message(FATAL_ERROR "${gcc} has no libstdc++.a. Install it, so that the programs also run with the system's libstdc++.")
endif()
set(extracted ${PROJECT_BINARY_DIR}/older-libstdcxx)
file(REMOVE_RECURSE ${extracted})
set(members atomic.o assert_fail.o string-inst.o)
if(CMAKE_CROSSCOMPILING AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  list(REMOVE_ITEM members atomic.o)   # That release has the waits for atomic variables in its headers.
endif()
file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${extracted} PATTERNS ${members})
list(TRANSFORM members PREPEND ${extracted}/)

add_library(older-libstdcxx-own OBJECT ${CMAKE_CURRENT_LIST_DIR}/older_libstdcxx.cpp)
target_sources(older-libstdcxx INTERFACE $<TARGET_OBJECTS:older-libstdcxx-own> ${members})
