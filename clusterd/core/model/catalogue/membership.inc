// Roles, permits, commits and fencing. See all.inc for the form of an entry.

// Why a node has its role. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(daemon_started, "", "clusterd has started",
       "A node has no quorum when clusterd starts. The node gets quorum when it joins its peer or wins the vote of the quorum "
       "disk.",
       "Wait a few seconds. If the node still has no quorum, run 'clusterctl status'.")
REASON(worker_resumed, "", "the worker process was restarted and has resumed",
       "The process clusterd-worker exited or was upgraded. A new worker process continues with the same node state and the same "
       "permit.",
       "If you did not reload or upgrade clusterd, check the journal for a crash.")
REASON(machine_was_paused, "", "this machine was paused for longer than its permit lasts",
       "A comparison with the peer's clock shows that this machine's clock stopped for some time. The peer may have taken over "
       "this node's groups during that time.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")
REASON(won_quorum_disk, "", "it won the quorum disk",
       "A node needs two of the three votes to run resources. This node is not joined with its peer, but has its own vote and the "
       "vote of the quorum disk.",
       "Run 'clusterctl status' to see why the peer is missing.")
REASON(quorum_disk_timed_out, "", "the permit expired because the quorum disk did not respond in time",
       "A node that runs without its peer must renew its permit through the quorum disk. The disk did not respond in time, so the "
       "node stops all its resources.",
       "Check the quorum disk and this node's connection to the disk. 'clusterctl show timing' shows the disk's latency.")
REASON(peer_grants_missing, "", "the peer did not acknowledge heartbeats in time",
       "The peer did not acknowledge any heartbeat of this node within the time that the attribute 'suspect' of <timing> allows. "
       "The peer or the links may have failed.",
       "Check the peer and the links. 'clusterctl status' shows the state of each link.")
REASON(joined_without_sync_channel, "", "the sync channel (TCP) is down, so the nodes cannot commit decisions together",
       "The nodes receive each other's heartbeats, but cannot exchange decisions over TCP. This node therefore tries to get "
       "quorum from the quorum disk instead of from its peer.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")
REASON(peer_restarted, "", "clusterd on the peer was restarted",
       "The peer's heartbeats now come from a new clusterd process, so the nodes must join again.",
       "No action is needed. The nodes join again automatically.")
REASON(peer_was_stopped, "", "the peer was stopped",
       "clusterd on the peer was stopped cleanly, and no resource runs on the peer.",
       "Start clusterd on the peer to make failover possible again.")
REASON(peer_left_term, "", "the peer is no longer joined with this node",
       "The peer's heartbeats show that the peer is no longer joined with this node. Usually, the peer did not receive this "
       "node's heartbeats in time.",
       "If the nodes do not join again within seconds, run 'clusterctl events' on the peer.")
REASON(peer_accepted_offer, "", "the peer accepted the offer to join",
       "The nodes are joined. This node is the leader, which is the node that makes the cluster's decisions.",
       "No action is needed.")
REASON(accepted_peer_offer, "", "it accepted the peer's offer to join",
       "The nodes are joined. The peer is the leader, which is the node that makes the cluster's decisions.",
       "No action is needed.")
REASON(peer_claimed_quorum_disk, "", "the peer claimed the quorum disk with a higher term",
       "This node had the vote of the quorum disk, but the peer has now won that vote. This node stops all its resources "
       "immediately to prevent split brain.",
       "Check the links and the latency of the quorum disk. Also check whether this machine was paused.")
REASON(force_being_stored, "", "an operator forced quorum, and this is still being written to the state directory",
       "'clusterctl quorum force' takes effect only after the node has recorded the change in its state directory.",
       "If the node stays in this state, check that the state directory can be written.")
REASON(forced_by_operator, "", "an operator forced quorum",
       "An operator ran 'clusterctl quorum force', so this node runs without its peer and without the quorum disk.",
       "Restore the quorum disk. Before you power on the peer, check that the heartbeat links work.")
REASON(force_cancelled, "", "'quorum force' was cancelled because the peer has quorum",
       "The peer's heartbeats show that the peer may be running resources. Forcing quorum on this node would cause split brain.",
       "Run 'clusterctl status' on the peer.")
REASON(peer_has_quorum, "", "the peer has quorum after all",
       "This node was running without the vote of the peer or the quorum disk. The peer may be running resources too, so this "
       "node stops all its resources immediately.",
       "Check any data that both nodes could have written.")
REASON(holds_only_vote, "", "the peer was stopped and gave up its vote",
       "The cluster has no quorum disk with a vote. When the peer was stopped cleanly, the peer gave up its own vote, so that "
       "this node can run alone.",
       "Start clusterd on the peer while this node is up.")
REASON(peer_decided_during_pause, "", "the peer made decisions without this node, which may have been paused",
       "The peer has made decisions without this node. This node's permit appears valid only because this machine's clock "
       "stopped. The node stops all its resources immediately to prevent split brain.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")

// Why decisions cannot be stored or committed.
REASON(quorum_disk_not_read, "", "not read yet",
       "This node has not yet finished reading the quorum disk for the first time.",
       "If the read does not finish, check the quorum disk and this node's connection to the disk.")
REASON(state_directory_unwritable, "error",
       "the state directory can't be written: {error}. Until that is fixed, this node cannot store decisions or join its peer",
       "A node must write each decision and each change of leader to its state directory before the node acts. That write failed. "
       "Running resources are not affected.",
       "Free some space in the state directory, or repair its filesystem. clusterd retries automatically.")
REASON(decision_unreadable, "error", "the newest decision can't be read from the quorum disk: {error}",
       "A node that runs without its peer must read the newest decision from the quorum disk before the node can make a new "
       "decision.",
       "Check the quorum disk and this node's connection to the disk. clusterd retries automatically.")
REASON(decision_unwritable, "error", "the decision can't be written to the quorum disk: {error}",
       "While a node runs without its peer, a decision takes effect only after the decision is written to the quorum disk.",
       "Check the quorum disk and this node's connection to the disk. clusterd retries automatically.")
REASON(decision_superseded, "", "this node cannot make decisions: the quorum disk holds a newer decision by the peer",
       "This node had the vote of the quorum disk, but the peer has now won that vote and made a newer decision. This node will "
       "lose its permit soon.",
       "Run 'clusterctl status' on the peer.")

// Fencing.
REASON(fence_power_requested, "peer device", "{peer} is lost: fencing it through {device} (power off)",
       "The lost peer may still be running resources. The fence device must power off the peer before those resources can start "
       "on this node.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_requested, "peer device", "{peer} is lost: fencing it through {device} (blocking its storage access)",
       "The lost peer may still be writing to shared storage. The fence device must block the peer's access to the storage before "
       "the peer's resources can start on this node.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_power_pending, "device peer", "{device} is powering {peer} off",
       "Groups that need fencing stay offline until the fence device confirms that the peer is powered off.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_pending, "device peer", "{device} is cutting {peer} off from the storage",
       "Groups that need fencing stay offline until the fence device confirms that the peer has no access to the storage.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_power_confirmed, "peer device", "{peer} is off: {device} has confirmed it",
       "The fence device has powered off the peer, so the peer's groups can start on this node.",
       "Find out why the peer was lost before you power on the peer again.")
REASON(fence_storage_confirmed, "peer device", "{peer} is cut off from the storage: {device} has confirmed it",
       "The fence device has blocked the peer's access to the storage, so the peer's groups can start on this node.",
       "Find out why the peer was lost.")
REASON(fence_power_failed, "device peer error", "{device} could not power {peer} off: {error}",
       "Fencing failed. Groups that need fencing stay offline until a fence device or an operator confirms that the peer is "
       "powered off.",
       "Check the fence device. If you are certain that the peer is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_storage_failed, "device peer error", "{device} could not cut {peer} off from the storage: {error}",
       "Fencing failed. Groups that need fencing stay offline until a fence device or an operator confirms that the peer cannot "
       "access the storage.",
       "Check the fence device. If you are certain that the peer is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_trying_next_device, "failure", "{failure}; the next device is tried",
       "One fence device failed. Another fence device is configured for the peer, so clusterd now tries that device.",
       "Wait for the result, then repair the device that failed.")
REASON(fence_all_devices_failed, "failure seconds peer",
       "{failure}. Fencing is retried in {seconds} s. If you are certain that {peer} is off, run: clusterctl fence confirm {peer}",
       "Every fence device of the peer has failed. Groups that need fencing stay offline.",
       "Repair a fence device, or power the peer off manually and run 'clusterctl fence confirm NODE'.")
