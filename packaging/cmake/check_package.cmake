# CPack runs this on the staged files of each package, before it packs them. rpmbuild deletes them afterwards.
if(CPACK_CLUSTERD_PORTABLE)
  execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/../check-portable ${CPACK_TEMPORARY_DIRECTORY}/usr COMMAND_ERROR_IS_FATAL ANY)
endif()
