"""Mutants of the rules for a resource that is added to a running group."""
from rules.listing import mutant

LISTS = "probation.cpp"
JUDGE = "reconciler_probation.cpp"

mutant("new-resource-moves-its-group", "A resource on probation makes its group fail over.",
       ("reconciler.hpp", "spec->affects_group && «!on_probation()»", "true"))
mutant("new-resource-blocks-a-failover", "A resource on probation that cannot start on the standby prevents a failover.",
       ("probation.hpp", "«!decided.on_probation.contains(resource.name)»", "true"))
mutant("probation-ends-at-the-start", "A program that exits at once has worked.",
       (JUDGE, "online_since() + «probation_time»", "Duration{0}"))
mutant("probation-ignores-checks", "A resource has worked although its check has never passed.",
       (JUDGE, "«local.health.confirms_start(local.spec->health)»", "true"))
mutant("probation-never-ends", "The decision keeps a resource on probation that has worked.",
       (LISTS, "«found->second.probation == Probation::none»", "false"))
mutant("probation-for-old-resources", "A resource that the group had before is put on probation.",
       (LISTS, "«rolls_back_ || was_.contains(name)»", "was_.contains(name)"))
mutant("probation-despite-dependents", "A group stays down although its service needs the new resource.",
       (LISTS, "«!stopped.contains(resource.name)»", "true"))
mutant("probation-excuses-a-failed-stop", "A node keeps its permit although a resource on probation cannot be killed.",
       ("reconciler_report.cpp", "«own.spec->name == g.name»", "own.spec->name == g.name && !l->on_probation()"))
