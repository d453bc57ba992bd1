# Unity builds: the source files of a library are compiled together, so that its headers are parsed and its templates are
# instantiated once instead of once per file. docs/internals/build.md describes the effect.
#
# CMake's own UNITY_BUILD is not used because it writes absolute paths into the generated files. With relative paths, a
# clone in another directory finds its objects in the compiler cache.

# unity_batch(FOLDER NAME...) compiles these files (named without .cpp) and subfolders together, and apart from the rest of FOLDER.
function(unity_batch folder)
  foreach(name IN LISTS ARGN)
    set(path ${folder}/${name})
    if(EXISTS ${PROJECT_SOURCE_DIR}/${path}.cpp)
      string(APPEND path .cpp)
    elseif(NOT IS_DIRECTORY ${PROJECT_SOURCE_DIR}/${path})
      message(FATAL_ERROR "packaging/cmake/unity-batches.cmake names ${path}, which does not exist. Update that entry.")
    endif()
    set_property(GLOBAL PROPERTY unity_batch_of_${path} ${folder}/${ARGV1})
  endforeach()
endfunction()

# unity_own_names(FILE NAME...) lets FILE keep file-local names that another file of its batch defines too. The batch includes the
# headers of FILE first, and then renames these names for FILE alone.
function(unity_own_names file)
  file(STRINGS ${PROJECT_SOURCE_DIR}/${file} includes REGEX "^#include ")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${file})
  list(JOIN includes "\n" before)
  cmake_path(GET file STEM stem)
  foreach(name IN LISTS ARGN)
    string(APPEND before "\n#define ${name} ${name}_in_${stem}")
    string(APPEND after "#undef ${name}\n")
  endforeach()
  set_property(GLOBAL PROPERTY unity_text_of_${file} "${before}\n#include \"${file}\"\n${after}")
endfunction()

# unity_with_subfolders(FOLDER) compiles the files of all subfolders together with the files of FOLDER.
function(unity_with_subfolders folder)
  set_property(GLOBAL PROPERTY unity_batch_of_${folder} ${folder}/)
endfunction()

include(${CMAKE_CURRENT_LIST_DIR}/unity-batches.cmake)

# batch_sources(RESULT TARGET FILE...) generates one source file for each batch among FILE..., and sets RESULT to their paths.
# The generated files include FILE... by their paths from the top of the tree, so the include path decides which copy is used.
function(batch_sources result target)
  set(batches "")
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    cmake_path(GET file PARENT_PATH folder)
    set(batch "")
    set(entry ${file})
    while(entry AND NOT batch)   # The most specific entry decides.
      get_property(batch GLOBAL PROPERTY unity_batch_of_${entry})
      cmake_path(GET entry PARENT_PATH entry)
    endwhile()
    if(NOT CLUSTERD_UNITY)
      cmake_path(REMOVE_EXTENSION file OUTPUT_VARIABLE batch)
    elseif(NOT batch)
      set(batch ${folder}/)
    endif()
    string(MAKE_C_IDENTIFIER "${batch}" batch)
    list(APPEND batches ${batch})
    get_property(text GLOBAL PROPERTY unity_text_of_${file})
    if(NOT text)
      set(text "#include \"${file}\"\n")
    endif()
    string(APPEND text_of_${batch} "${text}")
  endforeach()
  list(REMOVE_DUPLICATES batches)
  set(generated "")
  foreach(batch IN LISTS batches)
    set(path ${PROJECT_BINARY_DIR}/unity/${target}/${batch}.cpp)
    file(CONFIGURE OUTPUT ${path} CONTENT "${text_of_${batch}}" @ONLY)
    list(APPEND generated ${path})
  endforeach()
  set(${result} ${generated} PARENT_SCOPE)
endfunction()

# unity_sources(RESULT TARGET FILE...) sets RESULT to the sources that TARGET should compile: the batches, or with
# CLUSTERD_UNITY=OFF the files themselves.
function(unity_sources result target)
  set(sources ${ARGN})
  if(CLUSTERD_UNITY)
    batch_sources(sources ${target} ${ARGN})
  endif()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# The largest batch needs 2 GB, so a machine with little memory runs fewer compilers at once.
cmake_host_system_information(RESULT memory_mb QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "(${memory_mb} + 1999) / 2000")
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
