# The library `revision` holds the string that `--version` prints. It is a source file of its own, not a compiler option, so a
# new commit recompiles one line and every other object stays in the compiler cache.
set(CLUSTERD_REVISION "" CACHE STRING "The revision that --version prints. Default: taken from git, or from the sources")
set(revision_source ${PROJECT_BINARY_DIR}/revision.cpp)
add_custom_target(find-revision
                  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${revision_source}
                          -DREVISION=${CLUSTERD_REVISION} -P ${CMAKE_CURRENT_LIST_DIR}/write-revision.cmake
                  BYPRODUCTS ${revision_source} COMMENT "Checking the revision" VERBATIM)
add_library(revision STATIC EXCLUDE_FROM_ALL ${revision_source})
set_target_properties(find-revision PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(revision find-revision)
