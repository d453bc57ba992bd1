"""Mutants of the rules for stops with systemctl, and for the pins of an update."""
from rules.listing import mutant

RULES = "hold_rules.cpp"

mutant("failover-ends-a-hold", "After a failover, a unit starts on data that may be half restored.",
       (RULES, "return («!has_data» && !entry.second.disabled_on)", "true"))
mutant("restart-of-the-daemon-ends-a-hold", "A restart of clusterd counts as a reboot.",
       (RULES, "report != nullptr && «report->shuts_down» &&", "true"))
mutant("move-ignores-a-hold", "A move interrupts the work on a stopped unit's data without asking.",
       (RULES, "if («is_forced» || !decided.wanted_online", "true"))
mutant("failover-ignores-a-pin", "A program starts on the data of another version.",
       ("mirrors.cpp", "«decided->second.pinned_to == other(n)»", "false"))
mutant("failover-ends-a-persistent-maintenance", "A half-upgraded service starts on the peer.",
       ("mirrors.cpp", "«is_persistent_maintenance(decided->second.maintenance_until)»", "false"))
mutant("held-replica-runs", "A replica that was stopped with systemctl is started again.",
       ("node_copies.cpp", "«group->held_replica == self_»", "false"))
mutant("fault-keeps-moving-its-group", "A fault that has followed the group causes further failovers.",
       ("reconciler_holds.cpp", "«!(stays_with_its_fault(spec) || stays_by_default)»", "true"))
mutant("reboot-starts-a-disabled-unit", "A unit that was disabled on its owner starts on the peer.",
       (RULES, "Hold::Phase::interrupted || «entry.second.disabled_on»", "std::optional<NodeIndex>()"))
mutant("systemd-restarts-for-ever", "A service that systemd restarts without success never fails over.",
       ("reconciler_holds.cpp", "bool const is_free = «has_served(now, local)»", "true"))
mutant("full-filesystem-moves-its-group", "The failures on a full filesystem cause failovers.",
       ("reconciler_holds.cpp", "return «lacks_space(local)» ||", "false"))
mutant("shared-fault-excuses-the-group", "While a share lacks its directory, a failing server never fails over.",
       ("hold_state.hpp", "Intervention::none && «!has_shared_fault()»", "true"))
mutant("address-outlasts-its-shares-in-a-move", "Clients meet the address after their share has gone.",
       ("reconciler.cpp", "return !(«dependent.wanted && dependent.founded» ?", "true"))
mutant("hold-keeps-an-outdated-owner", "A held unit keeps its group offline beside the only current copy.",
       ("planner.cpp", "&& «!is_stopped_for_outdated_copy(g, seen)»", "true"))
