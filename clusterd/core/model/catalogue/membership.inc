// Roles, permits, commits and fencing. See all.inc for the form of an entry.

// Why a node has its role. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(daemon_started, "", "clusterd has started",
       "A node starts without quorum. It gets quorum by joining its peer or by winning the quorum disk.",
       "Wait a few seconds. If the node still has no quorum, run 'clusterctl status'.")
REASON(worker_resumed, "", "the worker process was restarted and has resumed",
       "The worker process exited or was upgraded. Its successor took over its role and its permit.",
       "If you did not reload or upgrade clusterd, check the journal for a crash.")
REASON(machine_was_paused, "", "this machine was paused for longer than its permit lasts",
       "The peer's clock shows that this machine's clock stopped. The peer may have taken over in the meantime.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")
REASON(won_quorum_disk, "", "it won the quorum disk",
       "The nodes are not joined, and the quorum disk gave this node the second of three votes.",
       "Run 'clusterctl status' to see why the peer is missing.")
REASON(quorum_disk_timed_out, "", "the permit expired because the quorum disk did not respond in time",
       "A node that runs without its peer renews its permit through the quorum disk. Without a permit it stops all resources.",
       "Check the quorum disk and the path to it. 'clusterctl show timing' shows its latency.")
REASON(peer_grants_missing, "", "the peer did not acknowledge heartbeats in time",
       "No heartbeat of this node was acknowledged within the 'suspect' time. The peer or the links may have failed.",
       "Check the peer and the links. 'clusterctl status' shows the state of each link.")
REASON(joined_without_sync_channel, "", "the sync channel (TCP) is down, so the nodes cannot commit decisions together",
       "Heartbeats arrive, but decisions do not. The node tries to continue with the quorum disk instead of its peer.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")
REASON(peer_restarted, "", "clusterd on the peer was restarted",
       "Heartbeats now come from a new process on the peer, so the nodes must join again.",
       "No action is needed. The nodes join again automatically.")
REASON(peer_was_stopped, "", "the peer was stopped", "clusterd on the peer was stopped cleanly, and no resource runs there.",
       "Start clusterd on the peer to make failover possible again.")
REASON(peer_left_term, "", "the peer is no longer joined with this node",
       "The peer's heartbeats show that it has left the pair, usually because it missed this node's heartbeats.",
       "If the nodes do not join again within seconds, run 'clusterctl events' on the peer.")
REASON(peer_accepted_offer, "", "the peer accepted the offer to join", "The nodes are joined, and this node is the leader.",
       "No action is needed.")
REASON(accepted_peer_offer, "", "it accepted the peer's offer to join", "The nodes are joined, and the peer is the leader.",
       "No action is needed.")
REASON(peer_claimed_quorum_disk, "", "the peer claimed the quorum disk with a higher term",
       "The peer won the quorum disk after this node did. This node stops all resources at once to prevent split brain.",
       "Check the links and the quorum disk's latency, and whether this machine was paused.")
REASON(force_being_stored, "", "an operator forced quorum, and this is still being written to the state directory",
       "'clusterctl quorum force' takes effect once the node has stored its new term.",
       "If this lasts, check that the state directory can be written.")
REASON(forced_by_operator, "", "an operator forced quorum",
       "The node runs without the peer and without the quorum disk because of 'clusterctl quorum force'.",
       "Restore the quorum disk. Check the links before you power the peer on.")
REASON(force_cancelled, "", "'quorum force' was cancelled because the peer has quorum",
       "The peer's heartbeats show that it may be running resources. Forcing quorum here would cause split brain.",
       "Run 'clusterctl status' on the peer.")
REASON(peer_has_quorum, "", "the peer has quorum after all",
       "This node ran without any other vote, but the peer may be running resources too. This node stops all resources at once.",
       "Check any data that both nodes could have written.")
REASON(holds_only_vote, "", "the peer was stopped and gave up its vote",
       "No quorum disk has a vote, so the peer left this node as the only voter when it stopped.",
       "Start clusterd on the peer while this node is up.")
REASON(peer_decided_during_pause, "", "the peer made decisions without this node, which may have been paused",
       "This node's permit seems valid only because its clock stopped. It stops all resources at once to prevent split brain.",
       "Do not pause or snapshot a running node. Check any data that both nodes could have written.")

// Why decisions cannot be stored or committed.
REASON(quorum_disk_not_read, "", "not read yet", "The first read of the quorum disk has not finished.",
       "If this lasts, check the quorum disk and the path to it.")
REASON(state_directory_unwritable, "error",
       "the state directory can't be written: {error}. Until that is fixed, this node cannot store decisions or join its peer",
       "A node stores each decision and each term before it acts on it. Resources that are running keep running.",
       "Free some space in the state directory, or repair its filesystem. clusterd retries automatically.")
REASON(decision_unreadable, "error", "the newest decision can't be read from the quorum disk: {error}",
       "A node that runs without its peer must read the newest decision before it makes another one.",
       "Check the quorum disk and the path to it. clusterd retries automatically.")
REASON(decision_unwritable, "error", "the decision can't be written to the quorum disk: {error}",
       "Without the peer, a decision is committed only when the quorum disk has it.",
       "Check the quorum disk and the path to it. clusterd retries automatically.")
REASON(decision_superseded, "", "this node cannot make decisions: the quorum disk holds a newer decision by the peer",
       "The peer won the quorum disk after this node did. This node is about to lose its permit.",
       "Run 'clusterctl status' on the peer.")

// Fencing.
REASON(fence_power_requested, "peer device", "{peer} is lost: fencing it through {device} (power off)",
       "The peer may still be running resources, so the fence device must power it off before they start here.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_requested, "peer device", "{peer} is lost: fencing it through {device} (blocking its storage access)",
       "The peer may still be writing to shared storage, so the fence device must block it before its resources start here.",
       "Wait for the result in 'clusterctl events'.")
REASON(fence_power_pending, "device peer", "{device} is powering {peer} off",
       "Groups that need fencing wait until the fence device confirms it.", "Wait for the result in 'clusterctl events'.")
REASON(fence_storage_pending, "device peer", "{device} is cutting {peer} off from the storage",
       "Groups that need fencing wait until the fence device confirms it.", "Wait for the result in 'clusterctl events'.")
REASON(fence_power_confirmed, "peer device", "{peer} is off: {device} has confirmed it",
       "The peer was fenced, so its groups can start here.", "Find out why the peer was lost before you power it on again.")
REASON(fence_storage_confirmed, "peer device", "{peer} is cut off from the storage: {device} has confirmed it",
       "The peer was fenced, so its groups can start here.", "Find out why the peer was lost.")
REASON(fence_power_failed, "device peer error", "{device} could not power {peer} off: {error}",
       "Groups that need fencing stay offline until the peer is known to be off.",
       "Check the fence device. If you are certain that the peer is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_storage_failed, "device peer error", "{device} could not cut {peer} off from the storage: {error}",
       "Groups that need fencing stay offline until the peer is known to have no access to the storage.",
       "Check the fence device. If you are certain that the peer is off, run 'clusterctl fence confirm NODE'.")
REASON(fence_trying_next_device, "failure", "{failure}; the next device is tried",
       "One fence device failed, and the peer has another one.", "Wait for the result, then repair the device that failed.")
REASON(fence_all_devices_failed, "failure seconds peer",
       "{failure}. Fencing is retried in {seconds} s. If you are certain that {peer} is off, run: clusterctl fence confirm {peer}",
       "Every fence device of the peer has failed. Groups that need fencing stay offline.",
       "Repair a fence device, or power the peer off manually and run 'clusterctl fence confirm NODE'.")
