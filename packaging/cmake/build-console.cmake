# Builds the web console's page from SOURCE into OUTPUT with the programs NODE and NPM. console.cmake runs this script.
# It works on a copy in WORK, so that nothing is written to the source tree. A failure stops the build only if REQUIRED is true.
cmake_minimum_required(VERSION 4.4)

# Ends this script if the command fails. OUTPUT is then missing, so the next build tries again.
macro(run_step description)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${WORK} TIMEOUT 600
                  RESULT_VARIABLE status OUTPUT_VARIABLE log ERROR_VARIABLE log)
  if(NOT status EQUAL 0)
    file(REMOVE_RECURSE ${OUTPUT})
    message(NOTICE "${log}")
    if(REQUIRED)
      message(FATAL_ERROR "The web console cannot be built: ${description} failed (${status}).")
    endif()
    message(WARNING "clusterd is built without the web console, because ${description} failed (${status}). "
                    "The next build tries again. To stop these attempts, configure with -DCLUSTERD_CONSOLE=OFF.")
    return()
  endif()
endmacro()

file(REMOVE_RECURSE ${WORK}/src ${OUTPUT})
file(COPY ${SOURCE}/src DESTINATION ${WORK})
foreach(name .npmrc build.mjs package.json package-lock.json tsconfig.json)
  file(COPY_FILE ${SOURCE}/${name} ${WORK}/${name})
endforeach()

file(SHA256 ${WORK}/package-lock.json digest)
set(installed ${WORK}/node_modules/.installed-${digest})
if(NOT EXISTS ${installed})
  run_step("downloading its libraries with npm" ${NPM} ci --omit=dev --prefer-offline --fetch-retries=1 --fetch-timeout=60000)
  file(TOUCH ${installed})
endif()
run_step("bundling its source" ${NODE} build.mjs ${OUTPUT})
