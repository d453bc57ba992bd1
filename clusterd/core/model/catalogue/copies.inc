// Replicated services and resources that run on both nodes. See all.inc for the form of an entry.

// Why a promotion waits.

REASON(promotion_in_progress, "",
       "the replica on this node is about to be promoted to primary",
       "Before a promotion, the replica disconnects from the old primary, and the cluster marks the other copy as outdated.",
       "No action is needed.")

REASON(promotion_needs_server, "details",
       "waiting for the server on this node to start as a replica{details}",
       "A replicated server always starts read-only. The server is promoted after it has loaded or recovered its data.",
       "If the start takes unusually long, read the server's own log.")

REASON(promotion_needs_replay, "details",
       "the replica on this node is applying the log that it has received{details}",
       "A replica is promoted after it has applied its backlog. Until then, the old primary's copy stays current.",
       "If the old primary is available, 'clusterctl move GROUP' returns to it without losing data.")

REASON(promotion_needs_current_copy, "",
       "the server is not promoted, because the data on this node is not known to be current; see 'clusterctl status'",
       "Only a copy that has every acknowledged write is promoted. At the first start, the cluster waits until it knows which "
       "node has the data.",
       "Start the other node. To continue with the data on this node, run `clusterctl copy accept-loss RESOURCE`.")

REASON(promotion_needs_final_position, "",
       "waiting for the replica to receive the last writes of the old primary",
       "In a planned move, the replica is promoted only when it has the whole log of the old primary. If the replica makes no "
       "progress for 5 s, the group returns to the old primary.",
       "No action is needed.")

REASON(promotion_overdue, "",
       "the server was not ready for its promotion within the time that the attribute 'online-timeout' allows",
       "The server is still starting, or does not stop following the old primary. The group fails over if the other copy is "
       "current.",
       "Read the server's own log. If a recovery only needs more time, increase `online-timeout`.")

// Problems of a server that is not the primary.

REASON(replica_server_did_not_start, "cause",
       "the server did not start: {cause}",
       "The server of a replicated resource exited while it was starting. clusterd tries again at growing intervals.",
       "Read the message and the server's own log.")

REASON(replica_server_stopped, "cause",
       "the replica stopped unexpectedly and is being restarted: {cause}",
       "The group cannot fail over until the replica runs and is current again.",
       "Read the server's own log.")

REASON(replica_rebuild_failed, "cause",
       "the replica could not be rebuilt from the primary: {cause}",
       "The replica's data has to be rewound or replaced before the replica can follow the primary. clusterd tries again at "
       "growing intervals.",
       "Fix the cause that the message names, such as a full disk.")

REASON(replication_step_failed, "cause",
       "a replication command failed and will be repeated: {cause}",
       "clusterd could not change the replication settings of the server.",
       "If the message repeats, read the server's own log.")

// Marks.

REASON(copy_marked_outdated, "resource node cause",
       "the copy of {resource} on {node} is marked as outdated, because {cause}",
       "The primary continues without the replica. The group cannot move to the replica's node until the replica has caught up.",
       "`clusterctl status` shows the replica's progress, or what prevents the replica from catching up.")

REASON(mark_for_promotion, "",
       "the other copy is being promoted to primary",
       "A new primary starts without a replica. The mark is removed when the replica has connected and caught up.",
       "No action is needed.")

REASON(mark_for_lost_node, "",
       "the replica's node is not part of the cluster now",
       "The node was stopped or lost, so the primary continues without the replica.",
       "Bring the node back.")

REASON(mark_for_disconnection, "",
       "the replica is not connected to the primary",
       "The replica has stopped, or the network between the two servers has failed.",
       "Check the replica's server and the network.")

REASON(mark_for_lag, "",
       "the replica did not confirm new writes in time",
       "The replica is too slow or hangs, or the network between the two servers has failed.",
       "Check the load and the disk of the replica's node, and the network.")

REASON(mark_for_changed_replica, "",
       "the replica may have lost data",
       "The replica was restarted without all of its data, or has to be rebuilt.",
       "No action is needed. The replica is resynchronised automatically.")

REASON(mark_for_unknown_setting, "",
       "clusterd could not confirm that the primary replicates synchronously",
       "A change of the primary's replication settings was interrupted. clusterd repeats the change.",
       "No action is needed.")

REASON(mark_for_short_replica, "",
       "the replica did not receive the last writes of the old primary",
       "A planned move must lose no write, so the group returns to the old primary.",
       "Check the network between the two servers, then move the group again.")

REASON(copy_became_current, "resource node",
       "the copy of {resource} on {node} is current, so the group can fail over to {node}",
       "The replica has caught up with the primary.",
       "No action is needed.")

REASON(first_copy_chosen, "resource node",
       "{resource} has no primary yet: the copy on {node} becomes the primary",
       "At the first start, the cluster chooses the only copy that has data. If both copies are empty, the cluster chooses the "
       "copy on the group's owner.",
       "No action is needed.")

REASON(loss_accepted_automatically, "resource node",
       "no copy of {resource} is known to be current, so {node} becomes the primary with the data on its own disk; recent writes "
       "may be lost",
       "The resource has accept-loss=\"auto\". The cluster promotes the saved data of the last primary, and never prefers an "
       "empty copy to a copy with data.",
       "Check the application's data. To make the cluster wait for an operator instead, set accept-loss=\"no\".")

// Placement.

REASON(takeover_needs_current_copy, "cause lost resource",
       "{cause}, so the group stays offline. Bring {lost} back. If the data on {lost} is lost permanently, run 'clusterctl "
       "copy accept-loss {resource}'",
       "The lost primary may have acknowledged writes that the replica does not have. Promoting the replica would lose those "
       "writes.",
       "Bring the lost node back, or run `clusterctl copy accept-loss RESOURCE` on the surviving node.")

REASON(takeover_needs_promotion_score, "cause lost resource",
       "{cause}, so the group stays offline until {lost} returns or the agent of {resource} allows a promotion",
       "The OCF agent has set no promotion score on the surviving node, or a negative score. The agent decides whether the data "
       "is safe to use.",
       "Bring the lost node back, or follow the agent's own manual to promote the surviving copy.")

REASON(cause_follows_replica, "resource node",
       "the group follows the replica of {resource} to {node}",
       "The group has the attribute 'follows-replica', and the replica on the named node is current.",
       "No action is needed.")

REASON(cause_follows_primary, "resource node",
       "{resource} has no current replica, so the group joins the primary on {node}",
       "The group has the attribute 'follows-replica'. Without a current replica, such a group runs beside the primary.",
       "No action is needed. The group returns to the replica when the replica is current.")

// Commands.

REASON(move_of_following_group, "group resource",
       "group {group} cannot be moved by hand, because the group follows the replica of {resource}",
       "The cluster places a group with the attribute 'follows-replica' automatically.",
       "Move the group of the replicated resource instead.")

REASON(move_without_promotion_score, "group node resource",
       "group {group} cannot move to {node}, because the agent of {resource} does not allow a promotion on {node}",
       "The OCF agent has set no promotion score on that node, or a negative score.",
       "Wait until the replica has caught up, then move the group again.")

REASON(move_to_failed_clone, "group node resource",
       "group {group} cannot move to {node}, because {resource} has failed on {node}",
       "The resource runs on both nodes. A node on which the resource has failed is not given the group.",
       "Fix the resource on that node, run `clusterctl reset RESOURCE`, and move the group again.")

REASON(no_such_replicated_resource, "name",
       "{name} is not the name of a redis, postgres or mariadb resource; 'clusterctl status' lists the resources",
       "The command applies only to resources whose replication clusterd manages.",
       "Run the command with the name of such a resource. For a DRBD disk, use `clusterctl mirror`.")

REASON(copy_is_current, "resource node",
       "there is no data loss to accept, because the copy of {resource} on {node} is current",
       "A current copy has every acknowledged write, and the cluster promotes that copy automatically.",
       "Run `clusterctl why GROUP` to see why the group is not online.")

REASON(copy_is_not_usable, "resource node",
       "the copy of {resource} on {node} cannot be promoted, because the server is not running as a replica on {node}",
       "The node is down, the group is offline, or the server is still starting or is being rebuilt.",
       "Bring the group online, wait until `clusterctl status` shows the replica, and run the command again.")

REASON(copy_is_incomplete, "resource node peer",
       "the copy of {resource} on {node} cannot be used, because its rebuild has not finished. Use the copy on {peer}, or restore "
       "a backup",
       "The rebuild has changed some files and not others, so the data is inconsistent.",
       "Bring the other node back. The copy is then rebuilt automatically.")

REASON(copy_is_not_kept, "resource node",
       "there is nothing to discard: the copy of {resource} on {node} is not a preserved copy. To replace a replica, run "
       "'clusterctl copy rebuild'",
       "The cluster preserves a copy only if the other copy was chosen although this copy may have newer data.",
       "Run `clusterctl status` to see the state of both copies.")

REASON(accept_loss_done, "resource node",
       "the copy of {resource} on {node} is now the current copy. Any data on the other node is preserved until you run "
       "'clusterctl copy discard {resource}'",
       "The copy is promoted. Writes that only the other copy has are not part of the new primary.",
       "Save what you need from the other copy, then run `clusterctl copy discard RESOURCE` on the other node.")

REASON(discard_done, "resource node",
       "the copy of {resource} on {node} will be replaced with the primary's data",
       "The server on the named node becomes a replica of the primary.",
       "Run `clusterctl status` to follow the progress.")

REASON(operator_accepted_loss, "user resource node comment",
       "{user} chose the copy of {resource} on {node} as the new primary, although that copy may lack the latest writes{comment}",
       "Writes that only the other copy has are lost to clients. The other copy is preserved until an operator discards it.",
       "Save what you need from the other copy, then run `clusterctl copy discard RESOURCE` on the other node.")

// Data that clusterd did not write, and the commands that settle it.

REASON(promotion_needs_choice, "",
       "the server is not promoted, because something other than clusterd has used one of the copies; see 'clusterctl status'",
       "A backup was restored, or a server was started by other means.",
       "Run `clusterctl copy use RESOURCE --node NODE` for the right copy.")

REASON(copy_needs_choice, "resource node",
       "the copy of {resource} on {node} has data that clusterd did not write, so no copy is promoted. To choose the right copy,"
       " run: clusterctl copy use {resource} --node NODE",
       "A backup was restored, or a server was started by other means.",
       "Choose a copy. The other copy is preserved.")

REASON(server_needs_adoption, "resource node",
       "a server that clusterd did not start is running on the data of {resource} on {node}. To restart it under clusterd, run "
       "'clusterctl copy use {resource}' on the node with the right data",
       "The server was running before the resource was added, so clusterd leaves it alone and promotes nothing.",
       "Choose a copy when a restart of the database is acceptable.")

REASON(unknown_copy_preserved, "resource node",
       "the copy of {resource} on {node} has data that clusterd did not write, so it is preserved and does not replicate",
       "A backup was restored, or a server was started by other means, while the other node had the primary.",
       "Run `clusterctl copy discard` or `clusterctl copy use` for that copy.")

REASON(use_done, "resource node",
       "{resource} uses the copy on {node}. Any data on the other node is preserved until you run 'clusterctl copy discard "
       "{resource}' there",
       "The chosen copy is promoted when its group is online.",
       "Check the data, then discard the other copy so that it becomes a replica.")

REASON(chosen_copy_cannot_start, "resource node cause",
       "the copy of {resource} on {node} is chosen, but its server does not start: {cause}",
       "clusterd tries again at growing intervals. The other copy is preserved.",
       "Fix the cause, or choose the other copy.")

REASON(other_copy_is_primary, "resource node group",
       "the server of {resource} on {node} is the primary, or is changing its role. First run: clusterctl offline {group}",
       "A copy can be chosen only while the other node's server is not writable.",
       "Take the group offline, choose the copy, and bring the group online.")

REASON(rebuild_needs_primary, "resource node peer",
       "the copy of {resource} on {node} can be rebuilt only while {node} is running and the primary is on {peer}",
       "A rebuild overwrites the replica with the primary's data.",
       "Name the replica's node with `--node`.")

REASON(copy_not_reported, "resource node",
       "{node} has not reported its copy of {resource} yet",
       "The node has just joined, or its resource driver is restarting.",
       "Run the command again.")

REASON(comparison_needs_both_servers, "resource",
       "the copies of {resource} can be compared only while the primary runs and the other copy is a current or preserved "
       "replica",
       "Both servers take part in a comparison.",
       "Wait until `clusterctl status` shows both servers.")

REASON(comparison_interrupted, "",
       "a server or node changed its role, or another comparison began",
       "A comparison needs both servers from start to end.",
       "Run `clusterctl copy verify` again.")

REASON(comparison_failed, "resource cause",
       "the copies of {resource} could not be compared: {cause}",
       "Nothing was changed, and it is not known whether the copies are equal.",
       "Fix the cause, and run `clusterctl copy verify` again.")

REASON(copies_equal, "resource details",
       "the copies of {resource} are equal ({details})",
       "Both servers had the same data. A preserved copy that is equal becomes a replica again.",
       "No action is needed.")

REASON(copies_differ, "resource node details",
       "the copies of {resource} differ in {details}, and it is not known which is right. The copy on {node} is preserved and "
       "does not replicate. To see how to keep either copy, run: clusterctl status",
       "The group cannot fail over to a copy that differs from the primary.",
       "Read the named parts on both nodes. `clusterctl copy rebuild` keeps the primary's data, and `clusterctl copy use` keeps "
       "the replica's.")
