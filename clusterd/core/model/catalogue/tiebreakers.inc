// The reasons for pairs whose third vote is a fence device or a gateway.

// Why a node has its role.
REASON(peer_confirmed_off, "",
       "the other node is confirmed to be off",
       "The fence devices are the third vote of this pair. A fence device or an operator has confirmed that the other node is "
       "off, so this node continues alone.",
       "Find out why the other node was lost. That node rejoins automatically after it has started.")
REASON(reached_gateway, "",
       "this node reaches the gateway, but not the other node",
       "The gateway is the third vote of this pair. This node keeps its groups, and takes over a group of the other node only if "
       "nobody answers for the group's addresses. The other node may be running too.",
       "Check the other node and the links. 'clusterctl status' shows the state of each link.")
REASON(gateway_timed_out, "",
       "this node did not get an answer from the gateway in time",
       "Without the other node, this node renews its permit to run resources by probing the gateway. No answer arrived in time, "
       "so this node stops all its resources.",
       "Check this node's connection to the gateway.")
REASON(own_permit_not_renewed, "",
       "clusterd did not renew its permit to run resources in time",
       "This node runs alone and renews its own permit. clusterd was frozen or got no processor time until the permit expired, "
       "so all resources were stopped. The resources start again.",
       "Check the journal for the reason why clusterd did not run.")
REASON(both_nodes_were_alone, "",
       "each node was running without the other, and the nodes are now joining again",
       "Both nodes reached the gateway but not each other. Heartbeats arrive again, so the nodes combine their cluster states. "
       "The groups keep running meanwhile.",
       "Find out why the links failed.")
REASON(groups_ran_on_both_nodes, "",
       "a group was running on both nodes (split brain), so this node stops its resources",
       "Both nodes reached the gateway but not each other, and both ran the same group. The node with fewer groups online stops "
       "all its resources. With equal numbers, the second node stops.",
       "Find out why the links failed. A second link, or a witness instead of the gateway, prevents this situation.")
REASON(deaf_peer_claims_group, "",
       "the other node receives nothing from this node and is taking over a group, so this node stops its resources",
       "The links work in one direction only. Only this node can tell that both nodes are running, so this node gives way. The "
       "groups that the other node does not take start again on this node.",
       "Check the cables, switches and firewalls on the way to the other node.")
REASON(group_left_to_deaf_peer, "peer",
       "left to {peer}, which receives nothing from this node and has claimed the group",
       "The links work in one direction only. This node does not run the group, so that the group has only one owner.",
       "Check the cables, switches and firewalls on the way to the other node.")
REASON(peer_continued_without_fencing, "",
       "the other node has taken over as if this node had been fenced, but this node is still running",
       "An operator or a fence device wrongly confirmed that this node was off. Groups may have run on both nodes, so this node "
       "stops all its resources.",
       "Check any data that both nodes could have written. Check that each fence device switches off the right machine.")

// What a node waits for.
REASON(fencing_is_due, "peer seconds",
       "This node keeps its own groups running, and will fence {peer} in {seconds} s unless {peer} responds",
       "The fence devices are the third vote of this pair. Until the other node is confirmed to be off, this node starts nothing "
       "and changes nothing. The node with fewer groups waits longer, so that the other node wins if both are running.",
       "Wait, or run 'clusterctl fence NODE' to fence the other node now.")
REASON(fencing_is_postponed, "peer seconds",
       "This node lost a network or something else that a group needs, so it lets {peer} fence first. It will fence {peer} in "
       "{seconds} s unless {peer} responds",
       "The fence devices are the third vote of this pair. A node that cannot serve clients waits longer, so that the other node "
       "wins if both are running.",
       "Check this node's cables and networks.")
REASON(fence_device_contradicted, "device peer",
       "fence device {device} reported that {peer} was off while {peer} was sending heartbeats. The device probably controls "
       "another machine or outlet, and is not used for fencing",
       "A confirmation from this device would let a group run on both nodes. The device is used again when its configuration "
       "has changed, or, unless a fencing has failed, when it reports that the running node is on.",
       "Correct the device's address or plug.")
REASON(gateway_is_unsteady, "gateway interval",
       "The gateway {gateway} answers only some of the probes that this node sends every {interval} ms. Without the other node, "
       "this node may stop its groups or be unable to take over",
       "The gateway must answer each probe before the next one is sent. Many routers limit the rate of pings, and ARP or "
       "neighbour discovery can replace pings only within a subnet of this node.",
       "Use a router in this node's subnet, raise the router's rate limit, or use a longer permit.")
REASON(fencing_gains_nothing, "peer",
       "This node does not fence {peer}, because this node could not take over any group even if {peer} were fenced",
       "This node has no group that should be online, and cannot take one over. The node is paused, or its copies of the data are "
       "outdated, or all groups are offline. Fencing the other node could only stop a service.",
       "Restore the other node or the links, or run 'clusterctl fence NODE'.")
REASON(fence_agent_may_not_cut_power, "",
       "the fence agent does not support 'reboot', so the agent probably does not control the power. The node may still be "
       "running",
       "Agents without the action 'reboot' usually disable a switch port or a reservation, and do not cut the power. If the fence "
       "devices are the third vote, only a power cut proves that the other node has stopped.",
       "Use a device that cuts the power. If the other node is certainly off, run 'clusterctl fence confirm NODE'.")
REASON(gateway_is_silent, "gateway",
       "The gateway {gateway} does not answer this node's probes, so this node cannot run without the other node",
       "The gateway is the third vote of this pair. A node that reaches neither the gateway nor the other node stops all its "
       "resources.",
       "Check the address in <quorum>, the route to that address, and that the router answers pings.")
REASON(gateway_cannot_be_pinged, "why",
       "this node cannot ping the gateway: {why}",
       "The gateway is the third vote of this pair. A node that cannot ping the gateway stops all its resources when it loses the "
       "other node.",
       "Run clusterd as root.")
REASON(gateway_waits_for_silence, "group peer",
       "Group {group} stays with {peer}, because the group's IP addresses may still be in use: a machine answers for them, or "
       "this node cannot probe them",
       "On the gateway vote, a node takes over a group only after nobody has answered for the group's addresses for the length "
       "of a permit. The other node is probably still running the group.",
       "Restore the links between the nodes.")
REASON(gateway_cannot_take_group, "group peer why",
       "Group {group} does not fail over from {peer}, because {why}. Such a group needs a stronger third vote than a gateway",
       "The gateway cannot prove that the other node has stopped. Only groups that have an address, and no shared or replicated "
       "data, fail over on this vote.",
       "If the other node is certainly powered off, run 'clusterctl quorum force'. For an automatic failover, use a witness.")

// Refused commands.
REASON(gateway_vote_refuses_command, "group peer",
       "group {group} belongs to {peer}, which may still be running. Run the command on {peer}, or wait until the nodes have "
       "rejoined",
       "On the gateway vote, each node may change only its own groups, because the other node may be running alone too.",
       "Restore the other node or the links. If the other node is certainly powered off, run 'clusterctl quorum force'.")
REASON(gateway_vote_refuses_apply, "peer",
       "the configuration cannot change now, because {peer} is unreachable but may still be running. Wait until the nodes have "
       "rejoined. If {peer} is certainly powered off, first run: clusterctl quorum force",
       "Two nodes that both run alone must keep the same configuration.",
       "Restore the other node or the links. If the other node is certainly powered off, run 'clusterctl quorum force'.")
REASON(taken_over_on_gateway_vote, "peer group",
       "group {group} ran on both nodes while the nodes could not reach each other. {peer} keeps the group, and this node stops "
       "all its resources",
       "Both nodes reached the gateway but not each other, and both ran the same group.",
       "Find out why the links failed. A second link, or a witness instead of the gateway, prevents this situation.")
