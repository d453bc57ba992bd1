# Code that is not shipped is compiled by clang with a precompiled header and linked by mold, if these programs and ccache are
# installed. docs/internals/build.md says which presets do so.
set(CLUSTERD_QUICK OFF CACHE STRING "What clang and mold build: ALL, TESTS (only the tests' own code) or OFF")

set(quick_launcher "")
set(quick_compile_options "")
set(quick_link_options "")
if(CLUSTERD_QUICK AND NOT CMAKE_CROSSCOMPILING)
  check_linker_flag(CXX -fuse-ld=mold CLUSTERD_HAS_MOLD)
  if(CLUSTERD_HAS_MOLD)
    set(quick_link_options -fuse-ld=mold)
  endif()

  find_program(clang NAMES clang++-22 clang++ NO_CACHE)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(clang ${CMAKE_CXX_COMPILER})
  endif()
  execute_process(COMMAND ${clang} ${clang_library} -std=c++23 -M ${CMAKE_CURRENT_LIST_DIR}/precompiled.hpp
                  RESULT_VARIABLE clang_status OUTPUT_QUIET ERROR_QUIET)
  if(CCACHE AND clang_status EQUAL 0 AND NOT CMAKE_CURRENT_LIST_DIR MATCHES " ")   # ccache splits its prefix at spaces.
    set(quick_launcher env CCACHE_COMPILER=${clang} CCACHE_PREFIX=${CMAKE_CURRENT_LIST_DIR}/with-precompiled-header
                       ${CMAKE_CXX_COMPILER_LAUNCHER})
    set(quick_compile_options -Wno-unknown-warning-option ${clang_library})
    list(TRANSFORM quick_compile_options REPLACE ".+" "$<$<COMPILE_LANGUAGE:CXX>:\\0>")
  endif()
endif()

if(CLUSTERD_QUICK STREQUAL ALL)
  if(quick_launcher)
    set(CMAKE_CXX_COMPILER_LAUNCHER ${quick_launcher})
  endif()
  add_compile_options(${quick_compile_options})
  add_link_options(${quick_link_options})
  set(CLUSTERD_PACKED_RELOCATIONS "")   # They were checked only with the default linker.
endif()

# test_code(TARGET) builds the target's own files as quickly as possible. The libraries that it links stay as they are shipped.
function(test_code target)
  target_compile_options(${target} PRIVATE -O0 ${quick_compile_options})
  target_link_options(${target} PRIVATE ${quick_link_options})
  if(quick_launcher)
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${quick_launcher}" COMPILE_WARNING_AS_ERROR OFF)
  endif()
endfunction()
