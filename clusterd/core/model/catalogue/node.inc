// A node that stops, steps down or changes its configuration. See all.inc for the form of an entry.

// Why a node released its permit. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(released_for_unstoppable, "", "it released its permit because a resource cannot be stopped",
       "A resource is still present after it was killed. The node stepped down so that its peer can take over.",
       "'clusterctl events' names the resource. Remove what is left of it manually, or reboot the node.")
REASON(released_for_leftovers, "", "it cannot start resources, because a killed process or mount is still present",
       "An emergency stop left something behind. The node leaves the quorum disk to its peer, which can use it.",
       "'clusterctl events' shows what is left. Remove it manually, or reboot the node.")
REASON(released_for_state_directory, "", "it released its permit because its state directory can't be written",
       "The node could not store decisions, which kept a group offline. It stepped down so that its peer can take over.",
       "Free some space in the state directory, or repair its filesystem.")
REASON(released_for_sync_channel, "", "it released its permit because the sync channel (TCP) is down",
       "A group had to move, but no decision could reach the peer. The node stepped down so that its peer can take over.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")
REASON(released_for_shutdown, "", "clusterd is stopping", "The node has stopped its resources and released its permit.",
       "Start clusterd again when the node is to rejoin.")
