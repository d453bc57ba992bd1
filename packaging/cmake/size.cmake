# Most of an idle node's memory is the code of its programs, and the worker's is locked. Code that mostly waits is therefore
# optimised for size, which also compiles faster. The core, the links, the parser of the configuration and the copying of data are
# optimised for speed.
if(CMAKE_BUILD_TYPE STREQUAL Release AND NOT CLUSTERD_SANITIZE AND NOT CLUSTERD_CORE_ONLY)
  set(size_options -Os)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # These warnings depend on what is inlined, and are often false for the standard library's code.
    foreach(warning maybe-uninitialized array-bounds stringop-overflow stringop-overread stringop-truncation restrict nonnull
                    free-nonheap-object use-after-free dangling-pointer format-truncation format-overflow)
      list(APPEND size_options -Wno-error=${warning})
    endforeach()
  endif()
  foreach(target worker agenthost resources agents wire operations diagnosis api metrics quorum machine applications actions
                 os net guardclient databases accounts connections store clusterctlverbs duties servers installation)
    target_compile_options(${target} PRIVATE ${size_options})
  endforeach()
  set_property(SOURCE ${PROJECT_BINARY_DIR}/unity/config/config_import.cpp APPEND PROPERTY COMPILE_OPTIONS ${size_options})

  # A failover waits for these messages, which may describe thousands of resources.
  foreach(name heartbeat decision report sync slot)
    set_property(SOURCE clusterd/wire/${name}.cpp ${PROJECT_BINARY_DIR}/unity/wire/clusterd_wire_${name}.cpp
                 APPEND PROPERTY COMPILE_OPTIONS -O2)
  endforeach()
endif()
