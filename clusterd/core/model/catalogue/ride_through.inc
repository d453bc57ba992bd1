// The last node, and frozen groups.
REASON(became_last_node, "peer node", "the data on {peer} is outdated, so {node} now has the only vote and needs no third vote",
       "The other node could take over no group, so the third vote protects nothing. The groups keep running if it fails.",
       "Bring the other node back. The votes return by themselves when its data has caught up.")
REASON(is_last_node, "", "the other node's data is outdated, so this node has quorum by itself",
       "The other node could take over no group, so this node has the only vote.",
       "Bring the other node back. The votes return by themselves when its data has caught up.")
REASON(lost_vote_to_last_node, "", "this node's data is outdated, and the other node has the only vote",
       "The other node has continued alone with newer data, and may run without the third vote.",
       "Start the other node. If it is lost for good, run 'clusterctl online --alone'.")
REASON(freezing_for_permit, "cause",
       "the permit to run resources is expiring ({cause}): freezing or stopping all resources on this node",
       "Neither the other node nor the third vote renewed this node's permit. The node freezes the groups for which that is safe, "
       "and kills the others.",
       "Check the links and the third vote. 'clusterctl status' names the frozen groups.")
REASON(groups_are_frozen, "groups", "frozen: {groups}. All other resources on this node are stopped",
       "The processes keep their memory, and no client reaches them.",
       "Restore the network. The groups continue unless the other node has taken them over.")
REASON(resource_is_frozen, "", "frozen, because this node has lost its permit to run resources",
       "The resource itself did not fail. Its processes keep their memory, and no client reaches them.",
       "Restore the network. The group continues unless the other node has taken it over.")
REASON(groups_are_thawed, "groups seconds", "thawed after {seconds} s: {groups}",
       "This node has a permit again, and the other node has not run these groups meanwhile. The same processes continue.",
       "No action is needed.")
REASON(frozen_groups_killed, "groups cause", "killing the frozen processes of {groups}: {cause}",
       "A frozen group continues only if the other node cannot have run it, and only within ten minutes.",
       "Run 'clusterctl status' to see where the groups run now.")
REASON(frozen_group_was_lost, "", "the other node has taken over, or the configuration has changed",
       "The memory of the frozen processes may no longer fit the group's data.",
       "Run 'clusterctl status' to see where the groups run now.")
REASON(freeze_lasted_too_long, "", "this node has had no quorum for ten minutes",
       "A freeze has a time limit, so that the processes do not hold their memory and locks for ever.",
       "Restore the network. The groups then start again.")
REASON(freeze_ended_by_operator, "", "clusterd is being stopped, or quorum was forced",
       "Without quorum, nothing proves that the other node has not run the groups.",
       "No action is needed.")
