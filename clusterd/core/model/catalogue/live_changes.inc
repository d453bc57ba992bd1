// The reasons for changes of the timing, the links and the third vote in a running cluster.
REASON(live_change_needs_peer, "peer",
       "{peer} is not joined. Both nodes must be joined to change <timing>, the links or <quorum>",
       "Both nodes must store each step of such a change. Otherwise they could disagree about when a takeover is safe.",
       "Start clusterd on the other node, and try again when 'clusterctl status' shows that both nodes are joined.")
REASON(live_change_needs_facts, "peer",
       "{peer} has not yet reported whether it can follow a change of <timing>, the links or <quorum>. Try again in a moment",
       "Each node reports the state of its address firewall and of its links when the sync channel connects.",
       "If the refusal lasts, check in 'clusterctl status' that the sync channel is connected.")
REASON(short_permit_needs_gate, "node",
       "a permit shorter than 3 s needs the address firewall (nftables), which is not available on {node}. Install nftables on "
       "{node} and restart clusterd there, or keep a permit of at least 3 s",
       "Without nftables, only the lifetime of a floating IP address removes the address from a frozen node. The kernel counts "
       "lifetimes in whole seconds.",
       "Install nftables and restart clusterd on that node, or set 'permit' in <timing> to 3s or more.")
REASON(no_new_link_works, "",
       "none of the links in the new configuration works. Check that each node has its link address, and that the firewalls let "
       "the link's port through for UDP and TCP. Then apply the configuration again",
       "Before the nodes switch to other links, they test these links. At least one link must carry heartbeats in both directions "
       "and accept a TCP connection.",
       "Add the new addresses to the nodes' interfaces first, and keep the old addresses until the change is complete.")
REASON(heartbeats_too_slow_for_timing, "suspect",
       "replies to heartbeats take longer than the new 'suspect' timeout ({suspect} ms). Increase 'suspect' in <timing>, or "
       "choose a slower profile",
       "With this timing, each node would always consider the other node lost.",
       "Compare the timing with the latencies in 'clusterctl show timing', and choose longer values.")
REASON(live_change_finished, "", "the change of the timing, the links or the third vote has ended",
       "Such a change takes several steps. Both nodes now use only the settings of the active configuration.",
       "No action is needed.")
REASON(vote_change_unfinished, "", "A change of the third vote was interrupted, so the cluster may have no third vote.",
       "The old third vote is withdrawn before the new one is used. The nodes lost contact between these steps.",
       "Bring the other node back. If that node is permanently lost and this node has no quorum, use 'clusterctl quorum force'.")
REASON(timing_change_unfinished, "wait",
       "A change of <timing> was interrupted. Until the change is finished, a takeover waits for {wait} ms.",
       "While the timing changes, both nodes wait for the longer of the old and the new permit.", "Bring the other node back.")
REASON(live_change_continues_with_peer, "peer", "The cluster completes or cancels the change when {peer} has joined again.",
       "Each step of a change of the timing or the third vote needs both nodes.", "Bring the other node back.")
REASON(renumbered_links_in_use, "path",
       "the link addresses from 'clusterctl renumber' (stored in {path}) are in use, but are not in the active configuration "
       "yet. When both nodes are joined, run 'clusterctl apply' with the renumbered configuration",
       "The nodes were renumbered while they were stopped. The active configuration still names the previous links.",
       "Run 'clusterctl apply' with the file that you gave to 'clusterctl renumber'.")
REASON(renumbered_links_unusable, "problem", "the links that 'clusterctl renumber' stored are ignored: {problem}",
       "The stored file is damaged, or belongs to another cluster.",
       "Stop clusterd, and run 'clusterctl renumber' again with a copy of this cluster's configuration.")
