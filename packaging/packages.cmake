# The packages that CPack makes (build-release).
# The Debian package has everything that CMakeLists.txt installs except the component `source`, and the component `debian`.
set(packaged_programs clusterd clusterd-worker clusterd-disk cluster-agent cluster-crm clusterctl clusterd-sentinel clusterd-witness
    clusterd-remote clusterd-console clusterd-login ganesha-grace)
set(packaged_programs ${packaged_programs} PARENT_SCOPE)
add_custom_target(package-files DEPENDS ${packaged_programs})  # what build-release must have built
install(FILES debian/clusterd.default DESTINATION /etc/default RENAME clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(PROGRAMS debian/apt-hook debian/dpkg-hook DESTINATION libexec/clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(PROGRAMS debian/apt-path/dpkg debian/apt-path/ischroot DESTINATION libexec/clusterd/apt-path COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/dpkg.cfg DESTINATION /etc/dpkg/dpkg.cfg.d RENAME clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/80clusterd debian/99zz-clusterd DESTINATION /etc/apt/apt.conf.d COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/needrestart.conf DESTINATION /etc/needrestart/conf.d RENAME clusterd.conf COMPONENT debian EXCLUDE_FROM_ALL)
install(PROGRAMS debian/needrestart DESTINATION /etc/needrestart/restart.d RENAME clusterd.service COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/clusterd.pam DESTINATION /etc/pam.d RENAME clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES firewall/ufw DESTINATION /etc/ufw/applications.d RENAME clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/copyright DESTINATION share/doc/clusterd COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES debian/lintian-overrides DESTINATION share/lintian/overrides RENAME clusterd COMPONENT debian EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME clusterd)
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_VENDOR "the clusterd authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "failover cluster manager for two nodes")
set(CPACK_PACKAGE_DESCRIPTION
"Runs services on one of two machines and brings them back on the other when
the first one fails: never on two nodes at once, and able to say why. The two
nodes and a small shared disk decide by majority; a node runs something only
while it holds a permit that ends by itself.

This package has the daemon (clusterd), the operator's tool (clusterctl) and
the agents for addresses, processes, scripts and health checks.")
set(CPACK_INSTALL_CMAKE_PROJECTS "${PROJECT_BINARY_DIR};clusterd;Unspecified;/;${PROJECT_BINARY_DIR};clusterd;debian;/")
set(CPACK_SET_DESTDIR ON)          # or the unit would name the programs in CPack's staging directory
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/debian/finish.cmake ${CMAKE_CURRENT_SOURCE_DIR}/cmake/check_package.cmake)
set(CPACK_CHANGELOG ${PROJECT_SOURCE_DIR}/CHANGELOG.md)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "clusterd maintainers <maintainers@users.noreply.clusterd.example>")
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_CLUSTERD_PORTABLE ${portable})
if(portable)
  list(APPEND CPACK_INSTALL_CMAKE_PROJECTS ${PROJECT_BINARY_DIR} clusterd bundled /)
  set(CPACK_CLUSTERD_SYSTEM_LIBRARIES ${system_libraries})
  set(CPACK_CLUSTERD_BUNDLED_LIBRARIES ${bundled_libraries})
  set(depends ${system_packages})
else()
  # dpkg-shlibdeps finds the linked libraries. It cannot see those that are loaded on demand, and overlooks packed relocations.
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  set(CPACK_CLUSTERD_SYSTEM_LIBRARIES libblkid.so.1 libcurl.so.4 libmount.so.1 libpq.so.5)
  set(depends libblkid1 "libcurl4t64 | libcurl4" libmount1 libpq5)
  if(CLUSTERD_PACKED_RELOCATIONS)
    list(APPEND depends "libc6 (>= 2.36)")
  endif()
endif()
list(APPEND depends iproute2 nftables procps systemd)
list(REMOVE_DUPLICATES depends)
list(SORT depends)
list(JOIN depends ", " CPACK_DEBIAN_PACKAGE_DEPENDS)
# apt would remove MySQL in order to install a recommended mariadb-backup. A suggestion only keeps it from being autoremoved.
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "mariadb-backup")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/conffiles ${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst
    ${CMAKE_CURRENT_SOURCE_DIR}/debian/preinst ${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm ${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm)

# The RPM package has everything except the component `debian`. rpm/settings.cmake has its settings.
install(FILES debian/clusterd.default DESTINATION /etc/default RENAME clusterd COMPONENT rpm EXCLUDE_FROM_ALL)
install(FILES rpm/clusterd.pam DESTINATION /etc/pam.d RENAME clusterd COMPONENT rpm EXCLUDE_FROM_ALL)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/settings.cmake)
include(CPack)
