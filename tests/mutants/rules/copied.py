"""Mutants of the rules for copied directories, and for a replicated resource beside a copy or a mirror."""
from rules.listing import mutant

mutant("copied-directory-has-no-mark", "The standby's copy of a directory cannot be marked as outdated.",
       ("mirrors.cpp", "if («resource.traits.copied») return &resource.name;", "false"))
mutant("outdated-files-beside-current-database", "A group whose database is current starts on outdated files.",
       ("mirrors.cpp", "storage = «old_storage(group, decision, n)») return storage;",
        "replicated_resource(group) ? nullptr : old_storage(group, decision, n)"))
mutant("no-mark-during-a-move", "The owner cannot mark the target's copy when the last copy of a move fails.",
       ("commands.cpp", "(d->second.draining_to && «!may_stay(view_, *g, d->second)»))", "true"))
mutant("cancelled-drain-is-done", "A drain reports success although a failed last copy has kept a group on the node.",
       ("operations.cpp", "d.owner == node && («was_cancelled» ||", "false"))
mutant("new-name-loses-the-mark", "An outdated copy counts as current after its resource is renamed.",
       ("reconfiguration.cpp", "«carry_marks_to_new_names(decision.config->spec, after, decision);»", ";"))
mutant("given-back-to-outdated-files", "A short replica is marked although the old primary's node lacks the group's files.",
       ("copy_rules.cpp", "if («old_storage(group_, decision_, previous) != nullptr») return;", "false"))
mutant("loss-accepted-in-vain", "A loss is accepted automatically on a node whose outdated files keep the group offline.",
       ("copy_rules.cpp", "if («old_storage(group_, decision_, chosen) != nullptr») return;", "false"))
mutant("divided-data-has-no-way-out", "The operator cannot give up a current database on a node that lacks the group's files.",
       ("copy_commands.cpp", "view_.member(other(node)) && «!runs_only_here»)", "true"))
