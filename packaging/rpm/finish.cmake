# CPack runs this on the staged files before it packs them. It moves files to where RPM systems expect them.
set(share ${CPACK_TEMPORARY_DIRECTORY}/usr/share)
file(RENAME ${share}/zsh/vendor-completions ${share}/zsh/site-functions)
file(MAKE_DIRECTORY ${share}/licenses/clusterd)
file(RENAME ${share}/doc/clusterd/LICENSE ${share}/licenses/clusterd/LICENSE)
if(CPACK_CLUSTERD_PORTABLE)
  file(RENAME ${share}/doc/clusterd/licenses ${share}/licenses/clusterd/bundled)
endif()
configure_file(${CPACK_CHANGELOG} ${share}/doc/clusterd/CHANGELOG.md COPYONLY)
