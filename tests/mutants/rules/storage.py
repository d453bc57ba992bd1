"""Mutants of the rules for a node whose storage is ill."""
from rules.listing import mutant

HEALTH = "storage_health.cpp"

mutant("ill-owner-marks", "An owner whose storage is ill marks the healthy standby as outdated.",
       (HEALTH, "if («group.worst.fault != StorageFault::none») return false;", "false"))
mutant("mark-before-the-test", "A mark does not wait for a test of the owner's own storage.",
       (HEALTH, "return «entry.second.tested >= requested»;", "true"))
mutant("working-storage-abandoned", "A stop on working storage ends with neither a last copy nor a mark.",
       (HEALTH, "«watched->has_lasted» && watched->spares_peer;", "true"))
mutant("brief-stall-fails-over", "A backup's freeze moves the group.",
       (HEALTH, "now - storage.since >= «group.storage_timeout»;", "group.ride_out"))
mutant("given-back-to-ill-storage", "A replica is marked because an ill primary could not send the end of its log.",
       ("promotion.cpp", "is_failover = «s.peer_is_blocked» &&", "false"))
mutant("short-replica-always-promoted", "A planned move loses the end of a healthy primary's log.",
       ("promotion.cpp", "is_failover = «s.peer_is_blocked» &&", "true"))
mutant("damaged-copy-rejoins", "A damaged primary becomes a current replica after a move.",
       ("copy_rules.cpp", "if («leaves_damage») keep(other(owner()));", "false"))
mutant("damage-moves-unread", "A damaged primary hands over to a replica that has not read the damaged part.",
       ("own_fault.cpp", "return «replica_is_sound» ?", "true"))
mutant("damage-overwrites-sound-copy", "An outdated copy is rebuilt from a damaged primary.",
       ("replica_steps.cpp", "&& «would_copy_damage(situation)»)", "false"))
mutant("lagging-replica-ends-recovery", "An asynchronous replica takes over from a primary whose recovery makes progress.",
       ("promotion.cpp", "(recovers && «peer_may_lag») ||", "false"))
