# The settings of the .rpm. CPack reads this file when it runs, once for each kind of package, so that these settings
# can replace the Debian ones of packages.cmake.
if(NOT CPACK_GENERATOR STREQUAL "RPM")
  return()
endif()

list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build_tree)
set(CPACK_INSTALL_CMAKE_PROJECTS "")
foreach(component Unspecified source rpm bundled)
  list(APPEND CPACK_INSTALL_CMAKE_PROJECTS ${build_tree} clusterd ${component} /)
endforeach()
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/finish.cmake ${CMAKE_CURRENT_LIST_DIR}/../cmake/check_package.cmake)

set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_RELEASE_DIST ON)
set(CPACK_RPM_PACKAGE_LICENSE "Apache-2.0 AND MIT AND BSD-3-Clause")  # The libraries in the web console add the last two.
set(CPACK_RPM_PACKAGE_GROUP Unspecified)
set(CPACK_RPM_PACKAGE_DESCRIPTION "${CPACK_PACKAGE_DESCRIPTION}")
set(CPACK_PACKAGE_RELOCATABLE OFF)  # The units name the programs by their full paths.
# CPack has stripped the programs already. A system in FIPS mode refuses weaker digests than SHA-256 (8).
set(CPACK_RPM_SPEC_MORE_DEFINE "%define _build_id_links none
%define __strip /bin/true
%define _binary_filedigest_algorithm 8
%define __provides_exclude_from ^/usr/lib(exec)?/clusterd/")
if(CPACK_CLUSTERD_PORTABLE)
  # The package neither offers its bundled libraries to others, nor requires them of the system.
  list(JOIN CPACK_CLUSTERD_BUNDLED_LIBRARIES "|" bundled)
  string(APPEND CPACK_RPM_SPEC_MORE_DEFINE "\n%define __requires_exclude ^(${bundled})")
  string(APPEND CPACK_RPM_PACKAGE_LICENSE " AND BSD-2-Clause AND BSL-1.0 AND ISC AND Zlib")
endif()
set(CPACK_RPM_PACKAGE_SUGGESTS mariadb-backup)  # It conflicts with MySQL, so it must not be installed by default.

# rpmbuild finds the linked libraries. These are the programs that clusterd and its unit run, and the libraries that are loaded
# on demand. A library is required by its file name, which libcurl-minimal and PostgreSQL's own packages also provide.
set(CPACK_RPM_PACKAGE_REQUIRES "diffutils, gzip, iproute, nftables, systemd, util-linux")
foreach(library IN LISTS CPACK_CLUSTERD_SYSTEM_LIBRARIES)
  string(APPEND CPACK_RPM_PACKAGE_REQUIRES ", ${library}()(64bit)")
endforeach()
set(CPACK_RPM_PACKAGE_REQUIRES_POST systemd)
set(CPACK_RPM_PACKAGE_REQUIRES_PREUN systemd)
set(CPACK_RPM_PACKAGE_REQUIRES_POSTUN "coreutils, grep, nftables, systemd")
set(CPACK_RPM_PRE_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_LIST_DIR}/../debian/preinst)
set(CPACK_RPM_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_LIST_DIR}/post)
set(CPACK_RPM_PRE_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_LIST_DIR}/preun)
# CPack has no setting for triggers, so they follow the last script. They do for an upgrade what dpkg-hook does.
# The second one does not run after a removal or an interruption, so a unit also waits for rpm to end.
file(READ ${CMAKE_CURRENT_LIST_DIR}/postun postun)
file(WRITE ${build_tree}/rpm-postun "${postun}
%transfiletriggerun -- /usr /opt /var /srv
/usr/libexec/clusterd/seal-data scratch || :
if [ -d /var/lib/clusterd-data/sealed ]; then
  systemd-run --quiet --collect sh -c \"tail --pid=$PPID -f /dev/null; /usr/libexec/clusterd/seal-data close || :\" || :
fi
%transfiletriggerin -- /usr /opt /var /srv
/usr/libexec/clusterd/seal-data close || :
")
set(CPACK_RPM_POST_UNINSTALL_SCRIPT_FILE ${build_tree}/rpm-postun)

set(CPACK_RPM_USER_FILELIST "%config(noreplace) /etc/default/clusterd" "%config(noreplace) /etc/pam.d/clusterd"
    "%license /usr/share/licenses/clusterd/LICENSE")
# These directories belong to other packages. Owning one with different permissions would be a file conflict.
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION
    /etc/default /etc/pam.d /usr/sbin /usr/libexec /usr/lib/systemd /usr/lib/systemd/catalog /usr/lib/systemd/system
    /usr/lib/systemd/system/sysinit.target.wants /usr/lib/systemd/system-generators
    /usr/lib/firewalld /usr/lib/firewalld/services
    /usr/lib/sysusers.d /usr/lib/tmpfiles.d /usr/share/licenses /usr/share/man /usr/share/man/man5 /usr/share/man/man8
    /usr/share/bash-completion /usr/share/bash-completion/completions /usr/share/zsh /usr/share/zsh/site-functions)
