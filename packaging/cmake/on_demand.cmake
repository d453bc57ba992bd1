# Several cluster-agent processes run on every node, and each would pay for the relocated data of every linked library. The program
# therefore loads sg3_utils and xxHash at their first use.
if(NOT CLUSTERD_CORE_ONLY)
  # The name of this library contains its version.
  file(REAL_PATH ${SGUTILS} sgutils_path)
  string(REGEX MATCH "libsgutils2[^/]*\\.so\\.[0-9]+" sgutils_file ${sgutils_path})
  if(NOT sgutils_file)
    message(FATAL_ERROR "${sgutils_path} is not a shared library of sg3_utils. Set SGUTILS to the path of libsgutils2.so.")
  endif()
  set_property(SOURCE resources/storage/scsi_reservation.cpp ${PROJECT_BINARY_DIR}/unity/resources/resources_.cpp
               APPEND PROPERTY COMPILE_DEFINITIONS CLUSTERD_SGUTILS_FILE="${sgutils_file}")

  # dpkg-shlibdeps and rpm see only linked libraries, so a program that does not stay resident links these two.
  target_link_libraries(clusterctl PRIVATE -Wl,--push-state,--no-as-needed ${SGUTILS} ${XXHASH_LINK_LIBRARIES} -Wl,--pop-state)
endif()
