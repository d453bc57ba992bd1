# What `cmake --install` puts beside the programs: the unit, groups, the configuration's schema and examples, licence and docs; and the
# Debian package (packaging/build-release), which has the same and what only a package needs (component `debian`).
install(FILES ${PROJECT_SOURCE_DIR}/config/cluster.xsd selinux/clusterd.cil DESTINATION share/clusterd)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/config/examples DESTINATION share/clusterd FILES_MATCHING PATTERN "*.xml")
install(DIRECTORY ${PROJECT_SOURCE_DIR}/config/applications DESTINATION share/clusterd FILES_MATCHING PATTERN "*.xml")
install(FILES prometheus/clusterd.rules.yml prometheus/clusterd-dashboard.json DESTINATION share/clusterd/prometheus)
install(FILES clusterd-resources.target clusterd-activation-delay@.service clusterd-login.socket DESTINATION lib/systemd/system)
install(FILES clusterd-update.timer clusterd-administer.socket DESTINATION lib/systemd/system)
install(PROGRAMS update-node data-versions scratch-databases seal-data leave-data DESTINATION libexec/clusterd)
install(FILES update-application DESTINATION libexec/clusterd)
install(CODE [[
  set(wants "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/sysinit.target.wants")
  file(MAKE_DIRECTORY "${wants}")
  file(CREATE_LINK ../clusterd-seal.service "${wants}/clusterd-seal.service" SYMBOLIC)
]])
install(PROGRAMS clusterd-generator DESTINATION lib/systemd/system-generators)
install(FILES clusterd-cron@.service clusterd-frozen-stop@.service clusterd-frozen-reload@.service clusterd-watch.service
        DESTINATION lib/systemd/system)
install(PROGRAMS cron-shell frozen-unit watch-guard DESTINATION libexec/clusterd)
file(GLOB scripts CONFIGURE_DEPENDS prepare/* package-manager mail-agent mail-forwarder)
install(PROGRAMS ${scripts} DESTINATION libexec/clusterd)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
foreach(script IN LISTS scripts)
  configure_file(${script} ${PROJECT_BINARY_DIR}/bin/ COPYONLY)
endforeach()
install(FILES firewall/clusterd.xml firewall/clusterd-witness.xml firewall/clusterd-remote.xml DESTINATION lib/firewalld/services)
install(FILES clusterd.catalog DESTINATION lib/systemd/catalog)
install(FILES clusterd.sysusers DESTINATION lib/sysusers.d RENAME clusterd.conf)
install(FILES clusterd.tmpfiles DESTINATION lib/tmpfiles.d RENAME clusterd.conf)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/clusterd COMPONENT source)  # a Debian package names Debian's own copy

# Manual pages and the shells' completion, from the tables that the code uses. The pages are written by running
# programs of this build, which a cross build does under its emulator.
set(PAGES ${CMAKE_CURRENT_BINARY_DIR}/man)
file(MAKE_DIRECTORY ${PAGES})
unity_sources(sources man-pages man/main.cpp man/roff.cpp)
add_executable(man-pages ${sources})
target_include_directories(man-pages PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(man-pages PRIVATE CLUSTERD_VERSION="${PROJECT_VERSION}")
target_link_libraries(man-pages PRIVATE clusterctlverbs)
target_compile_options(man-pages PRIVATE -O0)  # It runs once and is not installed.
set(EXAMPLE ${PROJECT_SOURCE_DIR}/config/examples/first.xml)
add_custom_command(OUTPUT ${PAGES}/clusterctl.8 ${PAGES}/clusterd.8 ${PAGES}/cluster.xml.5
                   COMMAND man-pages ${PAGES} ${EXAMPLE} ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:clusterd>
                   DEPENDS man-pages clusterd ${EXAMPLE})
if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
  add_custom_target(pages)
else()
  add_custom_target(pages ALL DEPENDS ${PAGES}/clusterctl.8 ${PAGES}/clusterd.8 ${PAGES}/cluster.xml.5)
  install(FILES ${PAGES}/clusterctl.8 ${PAGES}/clusterd.8 DESTINATION share/man/man8)
  install(FILES ${PAGES}/cluster.xml.5 DESTINATION share/man/man5)
endif()
install(FILES completion/clusterctl.bash DESTINATION share/bash-completion/completions RENAME clusterctl)
install(FILES completion/clusterctl.zsh DESTINATION share/zsh/vendor-completions RENAME _clusterctl)

# A unit names its program by the full path. Which one that is is known when it is installed (--prefix), not before.
foreach(unit clusterd clusterd-sentinel clusterd-remote clusterd-witness clusterd-login@ clusterd-administer@ clusterd-update clusterd-seal)
  set(UNIT_SOURCE ${CMAKE_CURRENT_SOURCE_DIR}/${unit}.service)
  set(UNIT_DRAFT ${CMAKE_CURRENT_BINARY_DIR}/${unit}.service)
  string(CONFIGURE [[
    file(READ "@UNIT_SOURCE@" unit)
    string(REPLACE "ExecStart=/usr/" "ExecStart=${CMAKE_INSTALL_PREFIX}/" unit "${unit}")
    string(REPLACE "ExecStopPost=-/usr/" "ExecStopPost=-${CMAKE_INSTALL_PREFIX}/" unit "${unit}")
    file(WRITE "@UNIT_DRAFT@" "${unit}")
    file(INSTALL DESTINATION "${CMAKE_INSTALL_PREFIX}/lib/systemd/system" TYPE FILE FILES "@UNIT_DRAFT@")
  ]] install_unit @ONLY)
  install(CODE "${install_unit}")
endforeach()

add_subdirectory(site)
include(packages.cmake)
add_dependencies(package-files console-assets)
add_dependencies(package-files pages manual)
