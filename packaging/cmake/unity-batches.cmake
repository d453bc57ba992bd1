# Files and folders that are not compiled together with the rest of their library. Each entry is one batch, and the rest forms one more.
#
# Every batch costs seconds for its headers and templates. If a new file causes a "redefinition" or "ambiguous" error, prefer a
# more specific name in that file to a new entry here.

# These files of the first release keep their names.
unity_own_names(agents/disk.cpp not_run)
unity_own_names(agents/smb_answer.cpp put)
unity_own_names(clusterd/adapters/quorum/witness.cpp tries)
unity_own_names(clusterd/core/reconciler/reconciler_report.cpp active)
unity_own_names(clusterd/programs/agent/pool.cpp stack_size)
unity_own_names(clusterd/programs/worker/peer/key_change.cpp pace)
unity_own_names(config/resource_types/shares.cpp plain)
unity_own_names(config/secrets/secrets.cpp lower)
unity_own_names(config/text/scan.cpp blank)
unity_own_names(resources/commands/service.cpp to_clean_up)
unity_own_names(resources/common/status_watch.cpp to_clean_up unknown_before_told)
unity_own_names(resources/shares/ganesha_export.cpp look_again)
unity_own_names(resources/shares/samba_share.cpp ask_within glance_every_ms look_again)
unity_own_names(resources/storage/filesystem.cpp look_again)

# The largest libraries are divided, which limits the compiler's memory and the wait after an edit. Single files are listed because
# they define a file-local name that a file of the other batch defines too.
unity_batch(clusterd/programs/worker console duties farewell finishing procedures
            peer/key_change standby/standby history/log votes/next_disk configuration/revisions)
unity_batch(clusterd/features standby/model update/model data/model databases/model protect/model setup/model)
unity_batch(clusterd/features standby/model/messages data/model/messages tunnel/model/messages)
unity_batch(clusterd/features standby/duty)
unity_batch(clusterd/features tunnel/model tunnel/duty tunnel/job)
unity_batch(clusterd/features data/duty update/duty databases/duty protect/duty)
unity_batch(clusterd/features standby/job)
unity_batch(clusterd/features data/job update/job databases/job protect/job)
unity_batch(clusterd/features setup/command)
unity_batch(clusterd/features protect/command standby/command)
unity_batch(clusterd/features data/command databases/command update/command tunnel/command)
unity_batch(resources replication)
unity_batch(resources replication/postgres shares/kernel_export shares/print_queue shares/samba_words)
unity_batch(clusterd/programs/console http)
unity_batch(config import export edit)

# CLI11 is compiled once, so all its users are in this batch.
unity_batch(clusterd/programs/clusterctl cli/command_line cli/complete cli/syntax cli/failure cli/habits cli/name_advice cli/usage
            commands/input_file commands/node_report commands/report_verb commands/tar_archive commands/mirror_verb
            text/output text/status_of_one)

# These define a file-local name that another file of the library defines too.
unity_batch(clusterd/programs/clusterctl commands/check_verb text/concerns commands/fence_verb commands/new_quorum_disk
            commands/rehearse_verb client/remote_request commands/show_verb text/status_text)
unity_batch(clusterd/features setup/command/survey_codec)
unity_batch(clusterd/platform/net neighbours routes)
unity_batch(clusterd/programs/guard mount_stop requests)
unity_batch(clusterd/adapters/quorum init session reseal)
unity_batch(clusterd/wire decision host_message)
unity_batch(clusterd/wire api key_news readiness)
unity_batch(clusterd/wire report)
unity_batch(clusterd/wire sync)
unity_batch(clusterd/wire slot)

# This includes <netinet/in.h>, which conflicts with the kernel's headers in the other files.
unity_batch(clusterd/adapters/gate netlink)

# The lab replaces these two objects to build a worker with another protocol version, so each must be an object by itself.
unity_batch(clusterd/wire heartbeat)
unity_batch(clusterd/adapters/link session)

# These keep libraries out of the programs that do not need them: libsystemd, libmount, libsodium, libnl and libresolv.
unity_batch(clusterd/adapters/quorum disk_process disk_file)
unity_batch(clusterd/platform/os unit_journal)
unity_batch(clusterd/platform/os systemd_manager)
unity_batch(clusterd/platform/os disk_signatures mount_table)
unity_batch(clusterd/platform/os key_file)
unity_batch(clusterd/platform/os run_program systemctl)
unity_batch(clusterd/platform/net netlink_monitor)
unity_batch(clusterd/platform/net netlink subnets)
unity_batch(clusterd/platform/net dns_answer dns_client)

# Tests in namespace `policy` cannot share a batch with tests in namespace `sim`.
unity_batch(tests/unit/core change_test commands_test fencing_test forecast_test group_order_test mirrors_test
            names_test operations_test reconciler_failures_test reconciler_glances_test)
unity_batch(tests/unit/core planner_failover_test planner_test reconciler_recovery_test reconciler_care_test
            reconciler_checks_test reconciler_test timeline_test)
unity_batch(tests/unit/core rests_test)
unity_batch(tests/unit/core called_off_test pace_test peer_clock_test protection_test purity_test replication_test)
unity_batch(tests/unit/core replicated_test foreign_data_test)
unity_batch(tests/unit/api report_test restart_test typed_commands_test)
unity_batch(tests/unit/quorum etcd_messages_test)
unity_batch(tests/unit/link sync_channel_test)
unity_batch(tests/unit/resources nfs_export_test ocf_test)
unity_batch(tests/unit/resources promotable_ocf_test)
unity_batch(tests/unit/resources mariadb_engine_test)
unity_batch(tests/unit/resources data_adoption_test)
unity_batch(tests/unit/worker key_change_test next_disk_test)
unity_batch(tests/unit/wire heartbeat_test)
unity_batch(tests/unit/wire slot_test)
