# Files that are not compiled together with the rest of their folder. Each line is one batch; unlisted files form one more.
#
# Most are here because they define a file-local name that another file of the folder defines too. If a new file causes a
# "redefinition" or "ambiguous" error, prefer a more specific name in that file to a new entry here.

unity_subfolders(clusterd/programs/worker api configuration history peer permit standby votes)
unity_subfolders(clusterd/programs/clusterctl cli client commands text)
unity_subfolders(config advice builder secrets text)

unity_batch(clusterd/core/reconciler reconciler_report)
unity_batch(clusterd/platform/net neighbours routes)
unity_batch(clusterd/programs/clusterctl commands/check_verb text/concerns commands/fence_verb commands/new_quorum_disk
            commands/rehearse_verb client/remote_request commands/show_verb text/status_text)
unity_batch(clusterd/programs/clusterctl commands/mirror_verb)
unity_batch(clusterd/programs/clusterctl setup/survey_codec)
unity_batch(clusterd/programs/clusterctl cli/failure cli/habits commands/input_file cli/name_advice
            commands/node_report text/output commands/report_verb text/status_of_one
            commands/tar_archive cli/usage)
unity_batch(clusterd/adapters/gate netlink)
unity_batch(clusterd/programs/guard mount_stop requests)
unity_batch(clusterd/adapters/quorum disk_process disk_file)
unity_batch(clusterd/adapters/quorum init session reseal)
unity_batch(clusterd/adapters/quorum witness)
unity_batch(clusterd/programs/worker peer/key_change history/log votes/next_disk configuration/revisions)
unity_batch(clusterd/programs/worker standby/standby)
unity_batch(clusterd/wire api key_news readiness)
unity_batch(clusterd/wire decision host_message)
unity_batch(clusterd/diagnosis event_kinds)
unity_batch(clusterd/wire report)
unity_batch(clusterd/wire sync)
unity_batch(clusterd/wire slot)
unity_batch(clusterd/wire start_checks)
unity_batch(config text/scan secrets/secrets resource_types/shares types)
unity_batch(resources/shares kernel_export print_queue samba_words)
unity_batch(resources/storage reservation scsi_reservation)
unity_batch(resources/shares samba_share)
unity_batch(resources/storage filesystem)
unity_batch(resources/commands process)
unity_batch(agents disk program smb_answer)
unity_batch(agents plain_http_response)
unity_batch(clusterd/programs/agent pool)

# The lab replaces these two objects to build a worker with another protocol version, so each must be an object by itself.
unity_batch(clusterd/wire heartbeat)
unity_batch(clusterd/adapters/link session)

# The diagnosis needs no Boost.JSON, so a change to its texts recompiles little.
unity_batch(clusterd/diagnosis diagnosis diagnosis_groups diagnosis_pair diagnosis_quorum)

# These keep libraries out of the programs that do not need them: libsystemd, libmount, libsodium, libnl and libresolv.
unity_batch(clusterd/platform/os unit_journal)
unity_batch(clusterd/platform/os systemd_manager)
unity_batch(clusterd/platform/os disk_signatures mount_table)
unity_batch(clusterd/platform/os key_file)
unity_batch(clusterd/platform/net netlink_monitor)
unity_batch(clusterd/platform/net netlink subnets)
unity_batch(clusterd/platform/net dns_answer dns_client)

# All users of CLI11 form one batch, so that CLI11 is compiled once.
unity_batch(clusterd/programs/clusterctl cli/command_line cli/complete cli/syntax)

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
unity_subfolders(clusterd/adapters/files model disk exchange)
