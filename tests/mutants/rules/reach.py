"""Mutants of the rules for a node that has lost its router."""
from rules.listing import mutant

REACH, ABILITY = "client_reach.cpp", "serving_ability.cpp"

mutant("yields-to-a-paused-peer", "An owner without its router lets a paused peer win the third vote.",
       (ABILITY, "&& «peer_is_willing» &&", "true"))
mutant("yields-to-an-outdated-peer", "An owner without its router lets a peer with outdated data win the third vote.",
       (ABILITY, "if («!possible_now(group, *decision, node.peer())») return false;", "false"))
mutant("yields-to-a-peer-without-a-router", "An owner yields to a peer that cannot notice that it is cut off too.",
       (ABILITY, "&& «peer_watches_router»);", "true"))
mutant("yields-to-a-dead-peer", "An unfit owner waits for a peer whose slot stands still.",
       ("arbitration.cpp", "if («!waits_in_vain» &&", "true"))
mutant("cut-off-by-an-unusual-silence", "A router or an address that never answers counts as lost.",
       (REACH, "is_usual = is_usual || «answers_in_a_row == answers_that_are_usual»;", "true"))
mutant("cut-off-with-the-standby", "An owner hands over although the standby has lost its router too.",
       (REACH, "if («nodes_[at(node.peer())].router.answered_at < recent») return false;", "false"))
mutant("cut-off-although-reached", "An owner hands over although the standby reaches its address.",
       (REACH, "if («!address.trail.is_lost()» ||", "false"))
mutant("cut-off-despite-clients", "An owner hands over although clients reach it.",
       (REACH, "return «address.without_clients_at >= recent»;", "true"))
mutant("cut-off-at-once", "An owner hands over before ten seconds have passed.",
       (REACH, "|| «address.suspected_since <= now - cut_off_patience»)", "address.suspected_since <= now"))
mutant("cut-off-ends-unanswered", "A group fails back to a node that is still cut off.",
       (REACH, "&& («address.is_cut_off» ||", "false"))
