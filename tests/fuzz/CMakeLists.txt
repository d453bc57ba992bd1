# Each parser of outside bytes has a target, NAME_fuzz.cpp, from which two programs are built:
#   replay_NAME plays the seeds and every input that was ever found, as a test (replay.cpp). Every build has it.
#   fuzz_NAME looks for new inputs (tests/fuzz/run). Only the preset `asan` has it, because it needs clang.
add_library(replay OBJECT replay.cpp)

if(CLUSTERD_CORE_ONLY)
  # The parsers outside config and wire. Only their files are compiled, because their whole rooms take minutes under sanitizers.
  set(sources
      agents/http_answer agents/plain_http_response agents/plugin clusterd/platform/databases/redis_answer agents/rpc agents/smb_answer agents/text
      agents/mariadb_packets agents/mariadb_password resources/replication/mariadb/gtid resources/replication/mariadb/answers
      clusterd/adapters/connections/connection_list clusterd/adapters/connections/syn_packet clusterd/adapters/connections/tickle
      resources/replication/postgres/formats resources/replication/settings_exchange resources/replication/copy_stamps resources/replication/mariadb/skip_notes
      clusterd/platform/machine/texts clusterd/platform/machine/system
      clusterd/platform/machine/packages/package_manager clusterd/platform/machine/packages/dpkg clusterd/platform/machine/packages/rpm
      clusterd/platform/machine/packages/vendors
      clusterd/features/data/machine/accounts/record clusterd/features/data/machine/accounts/tables clusterd/features/data/machine/accounts/selection
      clusterd/features/data/machine/accounts/recording clusterd/features/data/machine/accounts/applying
      clusterd/programs/console/access/request_checks clusterd/programs/console/api/action clusterd/programs/console/api/check_metrics
      clusterd/programs/console/cluster/call_encoding clusterd/programs/console/cluster/fleet_file clusterd/programs/console/cluster/offered
      clusterd/programs/sentinel/directory clusterd/programs/sentinel/queries clusterd/programs/sentinel/resp clusterd/programs/sentinel/session
      clusterd/features/setup/command/answers clusterd/features/setup/command/remote/join_cipher clusterd/features/setup/command/remote/messages
      clusterd/platform/machine/backup_tools clusterd/platform/machine/script_commands
      clusterd/platform/machine/cron_text clusterd/features/protect/machine/places clusterd/features/protect/machine/preparation_text
      clusterd/features/protect/machine/trust_stores clusterd/features/protect/machine/answer_rules
      clusterd/features/protect/machine/containers/inspection clusterd/features/protect/machine/containers/podman_command
      clusterd/platform/os/child_process clusterd/platform/os/run_child clusterd/platform/os/run_program clusterd/platform/os/selinux
      clusterd/platform/os/disk_signatures clusterd/platform/os/files clusterd/platform/os/key_file clusterd/platform/os/mount_table
      clusterd/platform/net/echo clusterd/platform/net/neighbours clusterd/platform/net/netlink clusterd/adapters/api/request clusterd/adapters/link/address clusterd/adapters/link/session
      clusterd/adapters/quorum/clear_text clusterd/adapters/quorum/disk_file clusterd/adapters/quorum/reseal clusterd/adapters/quorum/session clusterd/adapters/quorum/signatures clusterd/adapters/quorum/witness_answer
      clusterd/adapters/quorum/s3_error clusterd/adapters/quorum/etcd/messages clusterd/adapters/store/record clusterd/platform/net/dns_answer
      resources/replication/redis/info resources/replication/redis/replica_losses resources/replication/redis/records resources/replication/redis/file_formats
      resources/replication/redis/reply_reader resources/replication/redis/setting_lines clusterd/platform/databases/redis_configuration
      resources/replication/ocf/crm_answers resources/replication/ocf/crm_command resources/replication/ocf/transition
      clusterd/features/data/job/mirrors/drbd_file resources/storage/drbd_dump
      clusterd/features/standby/job/clients/answers clusterd/features/standby/job/clients/mentions clusterd/features/standby/job/clients/share_list
      resources/storage/disk_identity resources/network/dns_update resources/commands/fence_agent resources/shares/nfs_words resources/shares/print_words
      resources/shares/samba_words resources/storage/scsi_answer resources/common/server_settings resources/common/tool_records resources/storage/mirror_words)
  list(TRANSFORM sources REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/\\1.cpp")
  file(GLOB file_copying CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/clusterd/features/data/machine/files/*/*.cpp)
  list(FILTER file_copying EXCLUDE REGEX "/files/running/")
  file(GLOB moments CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/clusterd/features/data/machine/copies/model/*.cpp
       ${PROJECT_SOURCE_DIR}/clusterd/features/data/machine/copies/receiving/*.cpp)
  list(APPEND sources ${file_copying} ${moments})
  unity_sources(sources parsers ${sources})
  add_library(parsers STATIC ${sources})
  target_link_libraries(parsers PUBLIC operations PkgConfig::MOUNT PkgConfig::NLROUTE PkgConfig::XXHASH resolv)
else()
  add_library(parsers INTERFACE)
  target_link_libraries(parsers INTERFACE connections agenthost files machine)
  target_link_libraries(parsers INTERFACE agents api console link net quorum resources sentinel store)
endif()

if(CLUSTERD_FUZZ)
  add_custom_target(fuzz)
  # The core gets no coverage counters: it parses nothing, and they would slow the simulator down.
  foreach(target config wire diagnosis operations parsers)
    target_compile_options(${target} PRIVATE -fsanitize=fuzzer-no-link)
  endforeach()
endif()

file(GLOB targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_fuzz.cpp)
list(TRANSFORM targets REPLACE "_fuzz\\.cpp$" "")
foreach(name IN LISTS targets)
  add_library(${name}_fuzz OBJECT ${name}_fuzz.cpp)
  target_link_libraries(${name}_fuzz PUBLIC parsers)
  if(name MATCHES "^(setup_line|application_text)$" AND NOT CLUSTERD_CORE_ONLY)
    target_link_libraries(${name}_fuzz PUBLIC clusterctlverbs)
  endif()
  test_code(${name}_fuzz)

  add_executable(replay_${name})
  target_link_libraries(replay_${name} PRIVATE ${name}_fuzz replay)
  test_code(replay_${name})
  set(inputs ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${name} ${CMAKE_CURRENT_SOURCE_DIR}/found/${name})
  if(name STREQUAL "config")
    list(APPEND inputs ${PROJECT_SOURCE_DIR}/config/examples ${PROJECT_SOURCE_DIR}/tests/unit/config/data/broken)
  endif()
  add_test(NAME fuzz/${name} COMMAND replay_${name} ${inputs})
  set_tests_properties(fuzz/${name} PROPERTIES LABELS fuzz TIMEOUT 900)

  if(CLUSTERD_FUZZ)
    target_compile_options(${name}_fuzz PRIVATE -fsanitize=fuzzer-no-link)
    add_executable(fuzz_${name})
    target_link_libraries(fuzz_${name} PRIVATE ${name}_fuzz)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    set_target_properties(fuzz_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
    add_dependencies(fuzz fuzz_${name})
  endif()
endforeach()

# Writes the binary seeds again (seeds.cpp says when): `ninja fuzz_seeds && bin/fuzz_seeds tests/fuzz/seeds`.
add_executable(fuzz_seeds EXCLUDE_FROM_ALL seeds.cpp)
target_link_libraries(fuzz_seeds PRIVATE parsers)
set_target_properties(fuzz_seeds PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
