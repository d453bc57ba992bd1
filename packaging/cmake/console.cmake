# The target console-assets builds the web console's page into BUILD/console, which is installed as share/clusterd/console.
set(CLUSTERD_CONSOLE AUTO CACHE STRING "Build the web console's page: ON, OFF, or AUTO (if Node.js is installed and npm works)")

# Sets the variable named by `result` to the reason why the page cannot be built, or to the empty string.
function(find_console_tools result)
  find_program(NODE_PROGRAM NAMES node nodejs)
  find_program(NPM_PROGRAM npm)
  set(version "")
  if(NODE_PROGRAM AND NPM_PROGRAM)
    execute_process(COMMAND ${NODE_PROGRAM} --print process.versions.node OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE)
  endif()
  if(version VERSION_GREATER_EQUAL 26)
    set(${result} "" PARENT_SCOPE)
  else()
    set(${result} "it needs Node.js 26 or later and npm" PARENT_SCOPE)
  endif()
endfunction()

function(add_console_assets)
  string(COMPARE NOTEQUAL "${CLUSTERD_CONSOLE}" AUTO required)
  if(NOT CLUSTERD_CONSOLE OR CLUSTERD_CORE_ONLY OR (CLUSTERD_SANITIZE AND NOT required))
    add_custom_target(console-assets)
    return()
  endif()
  find_console_tools(obstacle)
  if(obstacle AND required)
    message(FATAL_ERROR "The web console cannot be built: ${obstacle}.")
  elseif(obstacle)
    message(STATUS "The web console is not built: ${obstacle}.")
    add_custom_target(console-assets)
    return()
  endif()

  set(source ${PROJECT_SOURCE_DIR}/clusterd/console)
  set(output ${PROJECT_BINARY_DIR}/console)
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/build-console.cmake)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${source}/src/*)
  set(settings .npmrc build.mjs package.json package-lock.json tsconfig.json)
  list(TRANSFORM settings PREPEND ${source}/)
  add_custom_command(OUTPUT ${output}/index.html DEPENDS ${sources} ${settings} ${script}
                     COMMENT "Building the web console" VERBATIM
                     COMMAND ${CMAKE_COMMAND} -DSOURCE=${source} -DWORK=${PROJECT_BINARY_DIR}/console-work -DOUTPUT=${output}
                             -DNODE=${NODE_PROGRAM} -DNPM=${NPM_PROGRAM} -DREQUIRED=${required} -P ${script})
  add_custom_target(console-assets ALL DEPENDS ${output}/index.html)
  install(DIRECTORY ${output} DESTINATION share/clusterd OPTIONAL)
endfunction()

add_console_assets()
