// Units that were stopped with systemctl, faults that follow a group, and groups that an update has pinned. See all.inc for the format.

REASON(resource_is_held, "",
       "stopped with systemctl; it stays stopped until you start it",
       "The resource has `manual-stop=\"hold\"`, and its unit was stopped. Its data and its dependents stay online.",
       "Start the unit with systemctl on the group's owner, or run `clusterctl start RESOURCE`.")

REASON(hold_began, "resource node",
       "{resource} was stopped with systemctl on {node}, and stays stopped",
       "The cluster neither restarts the unit nor moves its group because of this stop.",
       "When your work is done, start the unit again.")

REASON(hold_ended, "resource node",
       "{resource} runs again on {node}",
       "The unit had been stopped with systemctl. The cluster watches it again.",
       "No action is needed.")

REASON(hold_ended_by_shutdown, "resource node",
       "{resource} does not stay stopped, because {node} is shutting down",
       "As on a single machine, an orderly reboot ends the effect of `systemctl stop`.",
       "No action is needed.")

REASON(hold_interrupted, "resource node",
       "{resource} stays stopped, because it was stopped with systemctl on {node}, and work on its data may be unfinished",
       "The node was lost during what may have been a restore. A start could serve, or damage, half-restored data.",
       "Check the data on the new owner, and then start the unit there.")

REASON(hold_not_configured, "resource",
       "{resource} is not a replicated database with manual-stop=\"hold\"",
       "Only the systemd unit of such a database gives this command.",
       "Use `clusterctl offline RESOURCE`.")

REASON(hold_during_move, "group node",
       "group {group} is moving to {node}; try again when the move has finished",
       "A database cannot be held, and a group cannot be pinned, while the group has no settled owner.",
       "Repeat the command.")

REASON(hold_done, "name",
       "the order for {name} is stored",
       "Both nodes act on the order now.",
       "No action is needed.")

REASON(move_of_held_group, "group resource",
       "{resource} was stopped with systemctl, so somebody may be working on the data of {group}. Start it first, or add "
       "--force to move the group and leave {resource} stopped",
       "A move would take the data away from a backup or a restore, and would end the programs that use it.",
       "Finish the work and start the unit, or add `--force`.")

REASON(move_of_pinned_group, "group node",
       "an update has given the nodes different versions of {group}, so it can run only on {node}. See 'clusterctl operations'",
       "A program must not start on data that belongs to another version.",
       "Wait for the update, or continue it with `clusterctl update --resume`.")

REASON(failure_during_hold, "cause",
       "{cause}. Another unit is stopped or restarting, so this does not count as a failure",
       "A program may exit because a unit that it needs was stopped with systemctl. It is started again every few seconds.",
       "Start the stopped unit.")

REASON(failure_on_full_filesystem, "cause",
       "{cause}. Its filesystem is full, so this does not count as a failure",
       "The error names the lack of space, and the filesystem would be just as full on the other node. The resource is started again every few seconds.",
       "Delete some data, or enlarge the filesystem.")

REASON(fault_followed_group, "cause",
       "{cause}. It has failed on both nodes, so it is restarted on this node",
       "The fault has followed the group, and a failover would interrupt its other services. While none of them serves, the other node "
       "is tried again after 2, 5 and then every 15 minutes.",
       "Read the service's log. `clusterctl reset GROUP` allows failovers again.")

REASON(restarted_by_systemd, "cause",
       "{cause}. systemd restarts it, as the unit asks",
       "The unit has `Restart=`. The group fails over at the fifth crash in 15 minutes, or sooner if the service does not serve.",
       "Read the service's log.")

REASON(outages_reached_limit, "cause",
       "has been down for a minute within the last 15 minutes: {cause}",
       "Restarts on this node have not restored the service, so its group is tried on the other node as soon as that is possible.",
       "Read the service's log on this node.")

REASON(crashes_reached_limit, "cause",
       "has crashed five times within 15 minutes: {cause}",
       "systemd has restarted the unit each time. The cause may be in this node, so the group is tried on the other one.",
       "Read the service's log on this node.")

REASON(start_failed_after_change, "cause",
       "{cause}. The group stays on this node for now",
       "If the other node has the same change and no package has changed, the group stays for 15 minutes. Otherwise it fails over "
       "after one minute.",
       "Correct the change on the owner, and restart the unit.")
