# Portable programs run on every system with glibc 2.34 and libstdc++ 11, although they are built on Debian 12. Only the way in
# which they are linked differs, so both kinds of build share their object files. docs/internals/build.md has the design.
set(CLUSTERD_PORTABLE OFF CACHE STRING "Link the programs for the portable packages: ON, OFF, or AUTO (on Debian 12)")

cmake_host_system_information(RESULT distribution QUERY DISTRIB_ID DISTRIB_VERSION_ID)
set(portable OFF)
if(CLUSTERD_PORTABLE AND distribution STREQUAL "debian;12" AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$")
  set(portable ON)
elseif(CLUSTERD_PORTABLE AND NOT CLUSTERD_PORTABLE STREQUAL AUTO)
  message(FATAL_ERROR "Portable programs can be built only on Debian 12, for amd64 or arm64. On another system, "
                      "packaging/build-release builds them in a Debian 12 root.")
endif()

# portable_program(TARGET) does nothing in a build with the system's libraries.
function(portable_program target)
  if(portable)
    # Outside a package this directory does not exist, and the programs use the system's own copies.
    target_link_options(${target} PRIVATE -Wl,--enable-new-dtags,-rpath,/usr/lib/clusterd)
  endif()
endfunction()

if(NOT portable)
  return()
endif()

set(CLUSTERD_PACKED_RELOCATIONS "")   # They need glibc 2.36.

# portable_libraries(KIND FILES PACKAGES) sets two variables to the columns of the table's rows of that kind.
set(portable_table ${PROJECT_SOURCE_DIR}/packaging/portable-libraries.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${portable_table})
function(portable_libraries kind files packages)
  file(STRINGS ${portable_table} rows REGEX "^${kind} ")
  list(TRANSFORM rows REPLACE "  +" "\t")
  list(TRANSFORM rows REPLACE "^[a-z]+\t([^\t]+)\t.*$" "\\1" OUTPUT_VARIABLE second)
  list(TRANSFORM rows REPLACE "^[a-z]+\t[^\t]+\t([^\t]+).*$" "\\1" OUTPUT_VARIABLE third)
  set(${files} ${second} PARENT_SCOPE)
  set(${packages} ${third} PARENT_SCOPE)
endfunction()
portable_libraries(system system_libraries system_packages)
portable_libraries(bundled bundled_libraries bundled_packages)

# The component `bundled` is installed only into packages.
set(licenses share/doc/clusterd/licenses)
set(bundled_paths "")
foreach(library IN LISTS bundled_libraries)
  file(REAL_PATH /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/${library} path)
  list(APPEND bundled_paths ${path})
  install(FILES ${path} DESTINATION lib/clusterd RENAME ${library} COMPONENT bundled EXCLUDE_FROM_ALL)
endforeach()
foreach(package IN LISTS bundled_packages ITEMS libcli11-dev)   # CLI11 is compiled into the programs.
  file(REAL_PATH /usr/share/doc/${package}/copyright path)
  install(FILES ${path} DESTINATION ${licenses} RENAME ${package}.txt COMPONENT bundled EXCLUDE_FROM_ALL)
endforeach()
string(CONFIGURE [[
  execute_process(COMMAND dpkg-query --show @bundled_packages@ libcli11-dev COMMAND_ERROR_IS_FATAL ANY
                  OUTPUT_FILE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/@licenses@/versions.txt")
]] list_versions @ONLY)
string(REPLACE ";" " " list_versions "${list_versions}")
install(CODE "${list_versions}" COMPONENT bundled EXCLUDE_FROM_ALL)
