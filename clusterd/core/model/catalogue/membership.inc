// Roles, permits, commits and fencing. See all.inc for the form of an entry.

// Why a node has its role. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(daemon_started, "",
       "clusterd has started",
       "A node has no quorum when clusterd starts. The node gets quorum by joining the other node or by getting the third vote, "
       "for example from the quorum disk.",
       "Wait a few seconds. If the node still has no quorum, run 'clusterctl status'.")
REASON(worker_resumed, "",
       "the clusterd-worker process was restarted and has resumed",
       "The process clusterd-worker exited or was upgraded. A new clusterd-worker process continues with the same node state and "
       "the same permit to run resources.",
       "If you did not reload or upgrade clusterd, check the journal for a crash.")
REASON(machine_was_paused, "",
       "this machine was paused for so long that its permit to run resources should have expired",
       "A comparison with the other node's clock shows that this machine's clock stopped for some time. The other node may have "
       "taken over this node's groups during that time.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")
REASON(won_quorum_disk, "",
       "this node won the third vote",
       "A node needs two of the three votes to run resources. This node is not joined with the other node, but has its own vote "
       "and the vote of the quorum disk or witness.",
       "Run 'clusterctl status' to see why the other node is missing.")
REASON(quorum_disk_timed_out, "",
       "the permit to run resources expired because the quorum disk or witness did not respond in time",
       "A node that runs alone must renew its permit to run resources through the quorum disk or witness. No response arrived "
       "in time, so the node stops all its resources.",
       "Check the quorum disk or witness, and this node's connection to it. 'clusterctl show timing' shows the latency.")
REASON(peer_grants_missing, "",
       "the other node did not acknowledge heartbeats in time",
       "The other node did not acknowledge this node's heartbeats in time. The attribute 'suspect' of <timing> sets the time "
       "limit. The other node or the links may have failed.",
       "Check the other node and the links. 'clusterctl status' shows the state of each link.")
REASON(peer_delays_mark, "",
       "writes were waiting for a cluster state update that the other node did not confirm",
       "The other node's copy of the data has to be marked as outdated before writes can continue. This node stores that mark with "
       "the third vote instead. Its groups keep running, and the nodes join again automatically.",
       "Check the other node's disk, and that the links carry TCP port 7780 and full-size packets (MTU).")
REASON(joined_without_sync_channel, "",
       "the TCP connection between the nodes is down, so the nodes cannot update the cluster state together",
       "The nodes receive each other's heartbeats, but cannot exchange the cluster state over TCP. This node therefore tries to "
       "get quorum from the quorum disk instead of from the other node.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")
REASON(peer_restarted, "",
       "clusterd on the other node was restarted",
       "The other node's heartbeats now come from a new clusterd process, so the nodes must join again.",
       "No action is needed. The nodes join again automatically.")
REASON(peer_was_stopped, "",
       "the other node was stopped",
       "clusterd on the other node was stopped cleanly, so the other node runs no resources.",
       "Start clusterd on the other node to make failover possible again.")
REASON(peer_left_term, "",
       "the other node is no longer joined with this node",
       "The other node reports in its heartbeats that the nodes are no longer joined. The usual cause is that the other node did "
       "not receive this node's heartbeats in time.",
       "If the nodes do not join again within seconds, run 'clusterctl events' on the other node.")
REASON(peer_accepted_offer, "",
       "the other node accepted the offer to join",
       "The nodes are joined. This node is the leader, which is the node that decides where the groups run.",
       "No action is needed.")
REASON(accepted_peer_offer, "",
       "this node accepted the other node's offer to join",
       "The nodes are joined. The other node is the leader, which is the node that decides where the groups run.",
       "No action is needed.")
REASON(peer_claimed_quorum_disk, "",
       "the other node has taken the third vote from this node",
       "This node had the third vote, but the other node has now won that vote. This node stops all its resources "
       "immediately to prevent split brain.",
       "Check the links and the latency of the quorum disk or witness. Also check whether this machine was paused.")
REASON(force_being_stored, "",
       "an operator forced quorum, and the change is still being written to the state directory",
       "'clusterctl quorum force' takes effect only after the node has recorded the change in its state directory.",
       "If the node stays in this state, check that the state directory can be written.")
REASON(forced_by_operator, "",
       "an operator forced quorum",
       "An operator ran 'clusterctl quorum force', so this node runs without the other node and without the third vote.",
       "Restore the third vote. Before you power on the other node, check that the heartbeat links work.")
REASON(force_cancelled, "",
       "'quorum force' was cancelled because the other node has quorum",
       "The heartbeats show that the other node may be running resources. Forcing quorum on this node would cause split brain.",
       "Run 'clusterctl status' on the other node.")
REASON(peer_has_quorum, "",
       "the other node turned out to have quorum",
       "This node was running without the vote of the other node or the quorum disk. The other node may be running resources "
       "too, so this node stops all its resources immediately.",
       "Check any data that both nodes could have written.")
REASON(holds_only_vote, "",
       "the other node was stopped cleanly, so this node has quorum by itself",
       "The cluster has no quorum disk with a vote. The other node gave up its vote during a clean stop. This node therefore has "
       "the only vote and can run alone.",
       "Start clusterd on the other node while this node is up.")
REASON(peer_decided_during_pause, "",
       "the other node changed the cluster state without this node; this machine may have been suspended",
       "The other node has updated the cluster state without this node. This node's permit to run resources appears valid only "
       "because this machine's clock stopped. The node stops all its resources immediately to prevent split brain.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")

// Why decisions cannot be stored or committed.
REASON(quorum_disk_not_read, "", "not read yet",
       "This node has not yet finished reading the third vote for the first time.",
       "If the read does not finish, check the quorum disk or witness, and this node's connection to it.")
REASON(state_directory_unwritable, "error",
       "the state directory can't be written: {error}. Until the directory is writable, this node cannot store the cluster state "
       "or join the other node",
       "Before a node acts on a new cluster state or a new leader, the node must record the change in its state directory. "
       "Writing to the directory failed. Running resources are not affected.",
       "Free some space in the state directory, or repair the directory's filesystem. clusterd retries automatically.")
REASON(decision_unreadable, "error",
       "the newest cluster state can't be read from the quorum disk or witness: {error}",
       "This node runs without the other node. Before this node can update the cluster state, this node must read the newest "
       "cluster state from the quorum disk.",
       "Check the quorum disk or witness, and this node's connection to it. clusterd retries automatically.")
REASON(decision_unwritable, "error",
       "the cluster state can't be written to the quorum disk or witness: {error}",
       "While only one node is running, a cluster state update takes effect only after the update is written to the quorum disk.",
       "Check the quorum disk or witness, and this node's connection to it. clusterd retries automatically.")
REASON(decision_superseded, "",
       "this node cannot update the cluster state: the other node has written a newer cluster state to the quorum disk or witness",
       "This node had the third vote, but the other node has now won that vote and updated the cluster state. This "
       "node will lose its permit to run resources soon.",
       "Run 'clusterctl status' on the other node.")

// Fencing.
REASON(fence_power_requested, "peer device",
       "{peer} is lost: fencing {peer} through {device} (power off)",
       "The lost node may still be running resources. The fence device must power off the lost node before those resources can "
       "start on this node.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_requested, "peer device",
       "{peer} is lost: fencing {peer} through {device} (blocking the storage access of {peer})",
       "The lost node may still be writing to shared storage. The fence device must block the lost node's storage access before "
       "the lost node's resources can start on this node.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_power_pending, "device peer",
       "{device} is powering {peer} off",
       "Groups that need fencing stay offline until the fence device confirms that the other node is powered off.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_pending, "device peer",
       "{device} is cutting {peer} off from the storage",
       "Groups that need fencing stay offline until the fence device confirms that the other node has no access to the storage.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_power_confirmed, "peer device",
       "{peer} is off: {device} has confirmed the fencing",
       "The fence device has powered off the lost node, so the lost node's groups can start on this node.",
       "Find out why the other node was lost before you power on that node again.")
REASON(fence_storage_confirmed, "peer device",
       "{peer} is cut off from the storage: {device} has confirmed the fencing",
       "The fence device has blocked the lost node's access to the storage, so the lost node's groups can start on this node.",
       "Find out why the other node was lost.")
REASON(fence_power_failed, "device peer error",
       "{device} could not power {peer} off: {error}",
       "Fencing failed. Groups that need fencing stay offline until a fence device or an operator confirms that the other node "
       "is powered off.",
       "Check the fence device. If you are certain that the other node is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_storage_failed, "device peer error",
       "{device} could not cut {peer} off from the storage: {error}",
       "Fencing failed. Groups that need fencing stay offline until a fence device or an operator confirms that the other node "
       "cannot access the storage.",
       "Check the fence device. If you are certain that the other node is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_trying_next_device, "failure",
       "{failure}; the next device is tried",
       "One fence device failed. Another fence device is configured for the other node, so clusterd now tries that device.",
       "Wait for the result, then repair the device that failed.")
REASON(fence_all_devices_failed, "failure seconds peer",
       "{failure}. Fencing is retried in {seconds} s. If you are certain that {peer} is off, run: clusterctl fence confirm {peer}",
       "Every fence device of the other node has failed. Groups that need fencing stay offline.",
       "Repair a fence device, or power off the other node manually and run 'clusterctl fence confirm NODE'.")
