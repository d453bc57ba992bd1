// What the worker observes and does outside the core. See all.inc for the form of an entry.

// The start of the daemon.
REASON(memory_not_locked, "",
       "clusterd cannot lock its memory (mlockall). If memory runs low, heartbeats may be late",
       "clusterd tries to lock its memory, so that swapping cannot delay heartbeats. The system refused to lock the memory.",
       "Run clusterd as root with the capability CAP_IPC_LOCK, or raise the limit for locked memory (LimitMEMLOCK).")
REASON(realtime_not_granted, "", "clusterd cannot use real-time scheduling (SCHED_RR). Under heavy load, heartbeats may be late",
       "clusterd requests a real-time priority, so that other programs cannot delay heartbeats. The system refused the request.",
       "Run clusterd as root with the capability CAP_SYS_NICE. In a container, allow real-time scheduling.")
REASON(not_running_as_root, "",
       "clusterd does not run as root, so this node cannot run ip-address resources",
       "Only root can add IP addresses and install firewall rules (nftables). clusterd needs firewall rules to block the virtual "
       "IP addresses when the permit to run resources expires.",
       "If the cluster needs ip-address resources, start clusterd as root.")
REASON(state_directory_problem, "details", "{details}",
       "clusterd found a problem in its state directory during the start, and was able to start anyway.",
       "Read the message. If the message appears at every start, check the disk that holds the state directory.")
REASON(config_file_warning, "details", "{details}",
       "The configuration file is valid, but contains a setting that is probably a mistake.",
       "Run 'clusterctl check' on the file, correct the setting, and run 'clusterctl apply'.")
REASON(config_file_ignored, "problem", "{problem} (the file is ignored, and the committed configuration stays in effect)",
       "A node needs the configuration file only for its first start. At later starts, the node uses the configuration in its "
       "state directory.",
       "Correct the file, or replace the file with the output of 'clusterctl show config'.")
REASON(config_file_differs, "path",
       "{path} differs from the committed configuration, which stays in effect. To apply the file: clusterctl apply {path}",
       "A restart of clusterd does not apply changes that you made in the configuration file. The file also differs from the "
       "active configuration after 'clusterctl apply' was run on the other node.",
       "Apply the file with 'clusterctl apply', or replace the file with the output of 'clusterctl show config'.")
REASON(worker_restarts_for_config, "difference",
       "this node's configuration file differs from the cluster's configuration ({difference}). clusterd-worker restarts to use "
       "the cluster's configuration",
       "This node had no stored state, and therefore started with its own configuration file. One setting in that file differs "
       "from the cluster's configuration, and clusterd-worker must restart to change the setting. No resource was online on this "
       "node.",
       "No action is needed. To update the configuration file, replace the file with the output of 'clusterctl show config'.")
REASON(leftover_address_removed, "details", "{details}",
       "A virtual IP address was present on this node when clusterd started. A node must not have a virtual IP address until the "
       "node owns the address's group.",
       "No action is needed after a crash. Otherwise, remove the address from this node's network configuration.")
REASON(interface_monitor_failed, "details", "{details}",
       "clusterd could not monitor the network interfaces through netlink, and may therefore not notice when an interface changes.",
       "Check the limit on open files and any sandbox settings of clusterd.service, then restart clusterd.")

REASON(connections_finished, "node",
       "all connections that were open during the move have finished on {node}",
       "The group has the attribute 'finish-connections', and the move broke no connection.",
       "No action is needed.")

REASON(connections_outlived_move, "node connections limit",
       "{node} has reset {connections} that did not finish within {limit} after the move",
       "The old owner of a group serves open connections only for the time in the attribute 'finish-connections'.",
       "If these clients do not reconnect by themselves, set a longer time.")

REASON(connections_ended_early, "node connections",
       "{node} has reset {connections} before the time to finish was up, because of a fault, a stop or a change of the group",
       "Connections finish on the old owner only while the nodes are in contact and the group's servers keep running there.",
       "See the preceding events for the cause.")

REASON(connections_cannot_finish, "node error",
       "open connections cannot finish on {node}, so this move breaks them: {error}",
       "The group has the attribute 'finish-connections', but the nodes could not arrange to pass packets on.",
       "Remove the cause that the message names before the next move.")

REASON(connections_cannot_be_reset, "error",
       "clusterd cannot reset clients' open connections, so clients may hang after a move or failover: {error}",
       "clusterd needs the kernel's sock_diag interface and a raw socket to reset the connections to a virtual IP address.",
       "Check that the kernel module tcp_diag can be loaded, and that clusterd has the capability CAP_NET_RAW.")

// Enforcement of the permit.
REASON(gate_update_failed, "error",
       "the firewall rules that block cluster addresses could not be updated: {error}",
       "clusterd uses nftables rules to block a virtual IP address unless this node may use the address. clusterd could not "
       "update the rules, so clients may be unable to reach the address.",
       "Check that nftables works on this node: 'nft list tables'.")
REASON(gate_notice, "details",
       "address firewall (nftables): {details}",
       "clusterd uses nftables rules to block virtual IP addresses when the permit to run resources expires. Another program "
       "changed these rules, or the rules had another problem.",
       "If the message repeats, find the program that changes the nftables rules, such as a firewall that flushes the ruleset.")
REASON(gate_unavailable, "error",
       "{error}. This node therefore has no address firewall (nftables), which blocks the virtual IP addresses when the permit "
       "to run resources expires. As a safe fallback, the kernel removes the addresses at that time (valid_lft)",
       "nftables cannot be used on this node. Instead, clusterd gives each virtual IP address a limited lifetime. This method is "
       "possible because the permit to run resources lasts at least 3 s.",
       "Install or repair nftables. clusterd keeps trying to install its rules.")
REASON(watchdog_not_armed, "error",
       "the watchdog is not armed: {error}",
       "The configured watchdog device cannot be used, so this machine is not reset automatically after a hang.",
       "Check that the device exists and supports the configured timeout. Also check that no other program uses the device.")
REASON(watchdog_armed_with_warning, "details", "{details}",
       "The watchdog device is armed, but does not work exactly as configured.",
       "Read the message, and adjust the <watchdog> element or the device.")

// Configuration changes.
REASON(rollback_impossible, "error",
       "cannot roll back, because the previous configuration is not valid: {error}. Apply a valid configuration, or keep the "
       "current configuration with 'clusterctl confirm'",
       "A configuration was applied with --confirm and was not confirmed in time. This version of clusterd cannot load the "
       "previous configuration, so the new configuration stays active.",
       "Run 'clusterctl apply' with a valid file, or run 'clusterctl confirm'.")
REASON(server_handed_back, "resource node", "{resource} has left the cluster, and runs under its own unit on {node}",
       "The server was running before a configuration added it. That configuration was rolled back.",
       "Point the clients to that node, or add the server again.")

// Resources that were found on the wrong node.
REASON(stray_resource_found, "details", "{details}",
       "A resource, such as a mounted filesystem, is active on a node, although the cluster did not start the resource on that "
       "node.",
       "Find out what started the resource, such as a line in /etc/fstab, and remove that cause.")
REASON(stray_address_removed, "address interface node",
       "{address} was found on {interface} of {node}, where the resource is offline, and was removed. If {address} is a floating "
       "address, delete the address from the network configuration of {node}. If {address} is the node's own address, give the "
       "resource another address, then add {address} to {interface} again",
       "Only the node that owns a group may have the group's virtual IP addresses. Another program or a user added such an "
       "address on this node.",
       "Delete the address from this node's network configuration, or give the resource another address.")
REASON(stray_address_not_removed, "address interface node error",
       "{address} was found on {interface} of {node}, where the resource is offline, and could not be removed ({error}). Run 'ip "
       "address del {address} dev {interface}'",
       "Another program or a user added a virtual IP address on a node that does not own the address's group. clusterd cannot "
       "remove the address.",
       "Remove the address manually. Also delete the address from this node's network configuration.")
REASON(preexisting_address_removed, "address interface node",
       "removed {address} from {interface} of {node}, because the resource went offline on {node}. {node} had this address "
       "before the address was configured as a floating address",
       "This node already had the address before the address was added to the cluster's configuration. The address may therefore "
       "be the node's own address.",
       "If the removed address is the node's own address, give the resource a different address. Then add the removed address to "
       "the interface again.")

// Fence devices.
REASON(fence_device_unresponsive, "device error",
       "fence device {device} does not respond to this node: {error}",
       "Each node regularly tests the fence devices that can fence the other node. The test of this device failed, so fencing "
       "may fail too.",
       "Check the device's address, user name and password. Also check that this node can reach the device.")
REASON(fence_device_reports_off, "device",
       "fence device {device} reports off",
       "This fence device controls a node's access to the shared storage. The device reports that the node has no access.",
       "A node restores its own access to the storage automatically as soon as the access is safe. If the node cannot restore "
       "its access, 'clusterctl status' shows the cause.")
REASON(fence_device_responds, "device", "fence device {device} responds again",
       "The regular test of this fence device had failed, and now succeeds again.",
       "No action is needed.")
REASON(fence_power_on_requested, "user node", "{user} requested that {node} be powered on",
       "An operator ran 'clusterctl fence on'. A separate event reports the result for each fence device of that node.",
       "No action is needed.")
REASON(fence_powered_on, "device", "fence device {device} has switched its node on",
       "An operator ran 'clusterctl fence on', and the fence device has powered on the node.",
       "Wait for the node to boot, then check with 'clusterctl status' that the node has joined.")
REASON(fence_power_on_failed, "device error",
       "fence device {device} could not switch its node on: {error}",
       "An operator ran 'clusterctl fence on', but the fence device could not power on the node.",
       "Check the device, or power on the node manually.")
REASON(unfencing_failed, "device error",
       "fence device {device} could not give this node access to the storage: {error}",
       "A node must be unfenced (given access to the shared storage) before a disk or filesystem can start on the node. "
       "Unfencing failed, so disks and filesystems cannot start on this node.",
       "Check the fence device and the path from this node to the storage.")
REASON(unfencing_needs_offline_storage, "cause",
       "this node cannot regain access to the shared storage (unfencing) until its disks and filesystems are offline ({cause}). "
       "Move their groups to the other node, or take the groups offline briefly. The unfencing is then automatic",
       "This node may have been fenced while using the shared storage. If the node's access were restored now, old pending "
       "writes could reach the storage.",
       "Move the groups with disks or filesystems to the other node, or take these groups offline and bring the groups online "
       "again.")
REASON(unfencing_would_lock_out_peer, "cause",
       "this node's access to the shared storage is not restored (unfencing), because that could lock out the other node, which "
       "is using the storage ({cause}). Move all groups with disks or filesystems to one node. If the other node runs an older "
       "clusterd, upgrade that node",
       "Unfencing can reserve a disk so that only nodes registered with the disk can write. The other node is using shared "
       "storage and may not be registered yet. The other node could therefore lose access to the storage.",
       "Move all groups with disks or filesystems to one node.")
REASON(unfencing_recovered, "", "this node has access to the storage again",
       "An earlier attempt to give this node access to the shared storage (unfencing) had failed. A new attempt has succeeded.",
       "If a resource could not start while the node had no access, run 'clusterctl reset GROUP'.")

// Key rotation.
REASON(key_rotation_stored, "",
       "key rotation, step 1 of 3: this node has stored the new key. This node accepts both keys, and still sends with the old "
       "key",
       "An operator ran 'clusterctl key rotate'. A node does not send with the new key until the other node has also stored the "
       "new key.",
       "No action is needed.")
REASON(key_rotation_switched, "peer",
       "key rotation, step 2 of 3: {peer} accepts the new key. This node now sends with the new key, and still accepts the old key",
       "Both nodes have stored the new key. The old key is still accepted as long as a node or the quorum disk uses the old key.",
       "No action is needed.")
REASON(key_rotation_complete, "", "key rotation is complete: this node no longer accepts the old key",
       "Both nodes and the third vote use only the new key.",
       "If you keep a backup of the key file, update the backup.")
REASON(key_rotation_blocked, "error", "key rotation cannot continue: {error}",
       "This node cannot write its key file. The node keeps using its current keys, and tries again to write the file.",
       "Make sure that the directory of the key file is writable and has free space.")

// Alerts and metrics.
REASON(alert_delivery_failed, "receiver error",
       "cannot deliver alerts to {receiver}: {error}. Each alert is retried for 15 minutes",
       "The command or webhook of an <alert> has failed three times in a row. No alert is sent about this failure.",
       "Test the alert manually on this node: run the alert's command, or call the webhook with curl.")
REASON(alert_delivery_restored, "receiver", "alerts are delivered to {receiver} again",
       "The command or webhook of an <alert> works again. Alerts that were older than 15 minutes have been dropped.",
       "Run 'clusterctl events' to see the events for which you received no alert.")
REASON(metrics_port_unavailable, "details", "{details}",
       "The address and port of <metrics> cannot be used on this node. clusterd tries again every minute, and resources are not "
       "affected.",
       "Stop the program that uses the port, or correct the address or port in <metrics>.")
REASON(log_messages_dropped, "count",
       "{count} earlier messages are missing from this log, because the log was blocked. 'clusterctl events' shows the missing "
       "messages",
       "The journal or the standard error output did not accept messages for a while. clusterd drops log messages instead of "
       "waiting until the log accepts messages again.",
       "Check the journal, and the disk on which the journal is stored.")
