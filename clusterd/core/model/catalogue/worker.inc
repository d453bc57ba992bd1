// What the worker observes and does outside the core. See all.inc for the form of an entry.

// The start of the daemon.
REASON(memory_not_locked, "", "clusterd cannot lock its memory (mlockall). If memory runs low, heartbeats may be late",
       "clusterd locks its memory so that it never waits for a page from swap. The system did not allow that.",
       "Run clusterd as root with the capability CAP_IPC_LOCK, or raise its limit for locked memory (LimitMEMLOCK).")
REASON(realtime_not_granted, "", "clusterd cannot use real-time scheduling (SCHED_RR). Under heavy load, heartbeats may be late",
       "clusterd uses a real-time priority so that other programs cannot delay its heartbeats. The system did not allow that.",
       "Run clusterd as root with the capability CAP_SYS_NICE. In a container, allow real-time scheduling.")
REASON(not_running_as_root, "", "clusterd does not run as root, so this node cannot run ip-address resources",
       "Only root can add IP addresses and install the address gate, which blocks them when the permit expires.",
       "If the cluster needs ip-address resources, start clusterd as root.")
REASON(state_directory_problem, "details", "{details}",
       "clusterd found a problem in its state directory during the start, and was able to start anyway.",
       "Read the message. If it appears at every start, check the disk that holds the state directory.")
REASON(config_file_warning, "details", "{details}",
       "The configuration file is valid, but it has a setting that is probably not intended.",
       "Run 'clusterctl check' on the file, correct it, and run 'clusterctl apply'.")
REASON(config_file_ignored, "problem", "{problem} (the file is ignored, and the committed configuration stays in effect)",
       "The configuration file is needed only for the first start. After that, the node uses the configuration that it has stored.",
       "Correct the file, or restore it with 'clusterctl show config'.")
REASON(config_file_differs, "path",
       "{path} differs from the committed configuration, which stays in effect. To apply the file: clusterctl apply {path}",
       "A restart does not apply changes to the configuration file. The file also differs after an 'apply' on the other node.",
       "Apply the file with 'clusterctl apply', or replace it with the output of 'clusterctl show config'.")
REASON(worker_restarts_for_config, "difference",
       "this node's configuration file differs from the cluster's configuration ({difference}). clusterd-worker restarts to use "
       "the cluster's configuration",
       "This node had no stored state, so it started from its own file. The cluster has another value for a setting that cannot "
       "change while the worker runs. No resource was online on this node.",
       "No action is needed. To update the file, replace it with the output of 'clusterctl show config'.")
REASON(leftover_address_removed, "details", "{details}",
       "A floating IP address was present on this node when clusterd started. A node must not have one before it owns the group.",
       "No action is needed after a crash. Otherwise, remove the address from this node's network configuration.")
REASON(interface_monitor_failed, "details", "{details}",
       "clusterd follows the network interfaces through netlink. That failed, so it may not notice a change of an interface.",
       "Check the limit on open files and any sandbox settings of clusterd.service, then restart clusterd.")

// Enforcement of the permit.
REASON(gate_update_failed, "error", "the address gate could not be updated: {error}",
       "The address gate is a set of nftables rules that blocks a floating IP address unless this node may use it. A change to "
       "the rules failed, so clients may not reach the address.",
       "Check that nftables works on this node: 'nft list tables'.")
REASON(gate_notice, "details", "address gate: {details}",
       "The nftables rules that block floating IP addresses when the permit expires were changed from outside, or had a problem.",
       "If this repeats, find the program that changes the nftables rules, such as a firewall that flushes the ruleset.")
REASON(gate_unavailable, "error",
       "{error}. Without the address gate, the kernel removes this node's floating IP addresses when the permit expires "
       "(valid_lft)",
       "nftables cannot be used on this node. The permit is at least 3 s long, so clusterd limits the lifetime of each floating "
       "IP address instead.",
       "Install nftables, then restart clusterd on this node.")
REASON(watchdog_not_armed, "error", "the watchdog is not armed: {error}",
       "The configured watchdog device cannot be used, so nothing resets this machine if it hangs.",
       "Check that the device exists, that no other program uses it, and that it supports the configured timeout.")
REASON(watchdog_armed_with_warning, "details", "{details}",
       "The watchdog device is armed, but it does not work exactly as configured.",
       "Read the message, and adjust the <watchdog> element or the device.")

// Configuration changes.
REASON(rollback_impossible, "error",
       "cannot roll back, because the previous configuration is not valid: {error}. Apply a valid configuration, or keep the "
       "current one with 'clusterctl confirm'",
       "A configuration was applied with --confirm and was not confirmed in time. This version of clusterd cannot load the "
       "previous configuration, so the new one stays in effect.",
       "Run 'clusterctl apply' with a valid file, or run 'clusterctl confirm'.")

// Resources that were found on the wrong node.
REASON(stray_resource_found, "details", "{details}",
       "A resource, such as a mounted filesystem, was found on a node on which the cluster had not started it.",
       "Find out what started it, such as a line in /etc/fstab, and remove that.")
REASON(stray_address_removed, "address interface node",
       "{address} was found on {interface} of {node}, where the resource is offline, and was removed. If it is a floating "
       "address, delete it from the network configuration of {node}. If it is that node's own address, give the resource another "
       "one, then restore it",
       "Only the owner of a group may have its floating IP addresses. Something other than clusterd added one on this node.",
       "Delete the address from this node's network configuration, or give the resource another address.")
REASON(stray_address_not_removed, "address interface node error",
       "{address} was found on {interface} of {node}, where the resource is offline, and could not be removed ({error}). Run 'ip "
       "address del {address} dev {interface}'",
       "Something other than clusterd added a floating IP address on a node that does not own it, and clusterd cannot remove it.",
       "Remove the address manually, and delete it from this node's network configuration.")
REASON(preexisting_address_removed, "address interface node",
       "removed {address} from {interface} of {node}, because the resource went offline there. {node} had this address before it "
       "was configured as a floating address",
       "The address was already on this node when it was added to the cluster, so it may be the node's own address.",
       "If it is the node's own address, give the resource another address, then restore this one.")

// Fence devices.
REASON(fence_device_unresponsive, "device error", "fence device {device} does not respond to this node: {error}",
       "Each node regularly tests the devices with which it would fence its peer. This test failed, so fencing may fail too.",
       "Check the device's address, user and password, and that this node can reach it.")
REASON(fence_device_reports_off, "device", "fence device {device} reports off",
       "This device cuts a node off from the shared storage, and it reports that its node has no access.",
       "A node restores its own access when it safely can. 'clusterctl status' shows if something prevents that.")
REASON(fence_device_responds, "device", "fence device {device} responds again",
       "The regular test of this fence device had failed, and now it succeeds.", "No action is needed.")
REASON(fence_power_on_requested, "user node", "{user} requested that {node} be powered on",
       "Someone ran 'clusterctl fence on'. Each fence device of that node reports its result in another event.",
       "No action is needed.")
// clusterctl 0.1.0 recognizes the next two messages by the words " switch" and " its node on".
REASON(fence_powered_on, "device", "fence device {device} has switched its node on",
       "The device powered the node on after 'clusterctl fence on'.",
       "Wait for the node to boot, then check with 'clusterctl status' that it has joined.")
REASON(fence_power_on_failed, "device error", "fence device {device} could not switch its node on: {error}",
       "The device failed to power the node on after 'clusterctl fence on'.", "Check the device, or power the node on manually.")
REASON(unfencing_failed, "device error", "fence device {device} could not give this node access to the storage: {error}",
       "A node must be unfenced (given access to the shared storage) before it starts a disk or filesystem. That failed, so "
       "those resources cannot start on this node.",
       "Check the fence device and the path from this node to the storage.")
REASON(unfencing_needs_offline_storage, "cause",
       "this node cannot be unfenced until its disks and filesystems are offline ({cause}). Move their groups to the peer, or "
       "take them offline once",
       "This node may have been fenced while it used the shared storage. Restoring its access now could let old writes through.",
       "Move the groups with disks or filesystems to the peer, or take them offline and online again.")
REASON(unfencing_would_lock_out_peer, "cause",
       "this node is not unfenced, because that could lock the peer out of storage that it uses ({cause}). Move all groups with "
       "disks or filesystems to one node, and upgrade the peer if it is older",
       "Unfencing can reserve a disk for the registered nodes. The peer uses shared storage and may not be registered yet.",
       "Move all groups with disks or filesystems to one node. If the peer runs an older clusterd, upgrade it.")
REASON(unfencing_recovered, "", "this node has access to the storage again", "Unfencing had failed, and now it has succeeded.",
       "If a resource could not start because of it, run 'clusterctl reset' for its group.")

// Key rotation.
REASON(key_rotation_stored, "",
       "key rotation, step 1 of 3: this node has stored the new key. It accepts both keys, and still sends with the old key",
       "Someone ran 'clusterctl key rotate'. A node does not use the new key until its peer has stored it too.",
       "No action is needed.")
REASON(key_rotation_switched, "peer",
       "key rotation, step 2 of 3: {peer} accepts the new key. This node now sends with the new key, and still accepts the old key",
       "Both nodes have stored the new key. The old key is accepted until neither node nor the quorum disk uses it.",
       "No action is needed.")
REASON(key_rotation_complete, "", "key rotation is complete: this node no longer accepts the old key",
       "Both nodes and the quorum disk use only the new key.", "If you keep a backup of the key file, update it.")
REASON(key_rotation_blocked, "error", "key rotation cannot continue: {error}",
       "This node cannot write its key file. It keeps using the keys that it has, and tries again.",
       "Make sure that the directory of the key file is writable and has free space.")

// Alerts and metrics.
REASON(alert_delivery_failed, "receiver error",
       "cannot deliver alerts to {receiver}: {error}. Each alert is retried for 15 minutes",
       "The command or webhook of an <alert> has failed three times in a row. No alert is sent about this event.",
       "Run the command, or call the webhook with curl, on this node.")
REASON(alert_delivery_restored, "receiver", "alerts are delivered to {receiver} again",
       "The command or webhook of an <alert> works again. Alerts that were older than 15 minutes have been dropped.",
       "Check 'clusterctl events' for anything that you missed.")
REASON(metrics_port_unavailable, "details", "{details}",
       "The address and port of <metrics> cannot be used on this node. clusterd tries again every minute, and resources are not "
       "affected.",
       "Stop the program that uses the port, or correct the address or port in <metrics>.")
REASON(log_messages_dropped, "count",
       "{count} messages before this one are missing here, because the log was blocked. 'clusterctl events' shows them",
       "The journal or the standard error output did not accept messages for a while. clusterd never waits for its log.",
       "Check the journal and the disk that it writes to.")
