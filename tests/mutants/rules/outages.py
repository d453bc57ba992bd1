"""Mutants of the rule that outages add up, and of its list of excuses."""
from rules.listing import mutant

RULES = "reconciler_outages.cpp"

mutant("outages-do-not-add-up", "A group stays down beside a standby that could serve it.",
       (RULES, "bool const is_overdue = «due <= now.mono»;", "false"))
mutant("outages-never-expire", "Rare outages move a group.",
       ("outage_clock.hpp", "void count_crash(Instant now) { crashes_.push_back(«now»); }", "now + outage_window"))
mutant("crashes-earn-no-try", "A unit that systemd keeps repairing never fails over.",
       (RULES, "if («local.outage.clock.crashes() >= crash_limit»)", "false"))
mutant("clean-exit-is-a-crash", "A server that recycles itself fails over.",
       ("reconciler_holds.cpp", "if («ended.intervention == Intervention::crashed»)", "true"))
mutant("hung-server-gets-its-whole-timeout", "Clients wait three minutes for a stop that does nothing.",
       (RULES, "bool const is_urgent = «has_hung» ||", "false"))
mutant("stalled-start-gets-its-whole-timeout", "Clients wait three minutes for a start that does nothing.",
       (RULES, "if («!could_move» ||", "true"))
mutant("recovery-counts-as-outage", "A recovery that works is interrupted.",
       (RULES, "if («std::ranges::any_of(group.members, recovers)»)", "false"))
mutant("written-limit-counts-as-outage", "A limit in the XML is overruled.",
       (RULES, "if («follows_written_limit(local)»)", "false"))
mutant("hold-counts-as-outage", "A group leaves while somebody works on it.",
       (RULES, "(«std::ranges::any_of(group.members, is_worked_on)» ||", "false"))
mutant("change-is-an-excuse-for-ever", "A bad change keeps its group without a deadline.",
       (RULES, "«now.mono - local.outage.broken_since < time_to_correct_a_change»", "true"))
mutant("unshared-change-is-an-excuse", "A group stays down beside a standby with working files.",
       (RULES, "Intervention::broken && «standby_has_change» &&", "true"))
mutant("upgrade-is-an-excuse", "A bad upgrade of one node keeps its group.",
       (RULES, "&& «!local.outage.follows_upgrade» &&", "true"))
mutant("change-excuses-a-crash", "A crash after any edit keeps its group.",
       ("reconciler_holds.cpp", "|| «(local.hold.seen == Intervention::none && has_served(now, local))») return", "false"))
mutant("full-filesystem-excuses-any-error", "A fault of one node keeps its group while the filesystem is full.",
       ("reconciler_holds.cpp", "rests_on_full_filesystem && «local.outage.names_lack_of_space»", "true"))
mutant("second-node-keeps-a-dead-group", "A group stays down on the second node, although the first may work again.",
       (RULES, "if (local.fault.lasts() && «local.fault.began_here»)", "true"))
mutant("fault-moves-a-third-time", "A fault of both nodes keeps moving its group.",
       ("reconciler_holds.cpp", "if («!local.fault.began_here» &&", "true"))
mutant("second-start-is-cut-off", "Each node cuts off a slow start.",
       (RULES, "(«outage.follows_failover» && outage.served_until == long_ago)", "false"))
mutant("late-standby-cuts-another-start", "One node cuts off two starts of a fault.",
       (RULES, "return «outage.has_cut_start» ||", "false"))
mutant("failover-spares-later-faults", "A new fault of the second node keeps its group for minutes.",
       (RULES, "outage.follows_failover && «outage.served_until == long_ago»", "true"))
mutant("try-cuts-a-start-off", "A try of the standby ends a slow start.",
       (RULES, "== long_ago) || «local.fault.lasts()»", "false"))
mutant("failed-first-start-is-free", "The second node gets two whole timeouts.",
       (RULES, "(has_succeeded || «!local.outage.follows_failover»)", "true"))
mutant("restarts-leave-no-gap", "Restarts by systemd keep a group down for ever.",
       (RULES, "bool const is_between_starts = «due <= now.mono» &&", "false"))
mutant("standby-is-never-tried-again", "A group without any service stays down beside a repaired standby.",
       (RULES, "if («outage.group_down_since == forever»)", "true"))
mutant("serving-group-is-tried-again", "A try interrupts the group's other services.",
       (RULES, "if («member->clone || !is_service(*member->spec)»)", "true"))
mutant("tries-never-slow-down", "A group without any service moves every two minutes.",
       (RULES, "int const tries = «outage.has_recovered» ?", "true"))
mutant("new-fault-inherits-the-pause", "A fault of the owner waits for the pause of a repaired one.",
       (RULES, "int const tries = «outage.has_recovered» ?", "false"))
mutant("held-group-is-tried-again", "A try takes the data away from somebody's work.",
       (RULES, "if («member->hold.unit_stays_stopped» ||", "false"))
mutant("timer-is-a-service", "A timer keeps a group down for ever.",
       (RULES, "(«!only_triggers» ||", "true"))
mutant("written-limit-ends-the-tries", "A limit that was reached keeps a group down for ever.",
       (RULES, "written.restart && «!local.fault.lasts()»", "true"))
mutant("old-fault-moves-again", "A serving group moves when its ledger expires.",
       ("reconciler_holds.cpp", "moves > 2 || «has_returned»", "false"))
