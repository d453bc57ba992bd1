# cmake -DSOURCE=TREE -DOUTPUT=FILE [-DREVISION=TEXT] -P write-revision.cmake
#
# Writes the definition of clusterd_revision, and leaves the file untouched if it is current. The revision is the first of:
#   1. REVISION, if it is given;
#   2. the commit of the git checkout, with "-modified" if tracked files differ from it;
#   3. the commit that `git archive` wrote into this file (see .gitattributes);
#   4. "source-" and a digest of the product's source files.
cmake_minimum_required(VERSION 3.25)
set(archived "$Format:%H$")

if("${REVISION}" STREQUAL "" AND EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git -C ${SOURCE} rev-parse --short=12 HEAD OUTPUT_VARIABLE commit RESULT_VARIABLE failed
                  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(failed EQUAL 0)
    execute_process(COMMAND git -C ${SOURCE} --no-optional-locks status --porcelain --untracked-files=no
                    OUTPUT_VARIABLE changes ERROR_QUIET)
    set(REVISION ${commit})
    if(NOT changes STREQUAL "")
      string(APPEND REVISION -modified)
    endif()
  endif()
endif()

if("${REVISION}" STREQUAL "" AND archived MATCHES "^[0-9a-f]+$")
  string(SUBSTRING ${archived} 0 12 REVISION)
endif()

if("${REVISION}" STREQUAL "")
  file(GLOB_RECURSE files ${SOURCE}/agents/*pp ${SOURCE}/clusterd/*pp ${SOURCE}/config/*pp ${SOURCE}/resources/*pp)
  set(digests "")
  foreach(file IN LISTS files)
    file(SHA256 ${file} digest)
    string(APPEND digests ${digest})
  endforeach()
  string(SHA256 digest "${digests}")
  string(SUBSTRING ${digest} 0 12 digest)
  set(REVISION source-${digest})
endif()

string(REGEX REPLACE "[^-A-Za-z0-9._+~]" "_" REVISION "${REVISION}")
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "extern \"C\" char const clusterd_revision[] = \"${REVISION}\";\n" @ONLY)
