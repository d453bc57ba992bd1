"""Mutants of the rules for fence devices and a gateway as the third vote (docs/internals/protocol.md)."""
from rules.listing import mutant

RIGHTS = "tiebreaker.cpp"
RULES = "tiebreak.cpp"
PROBES = "gateway_view.cpp"
REUNION = "reunion.cpp"
WATCH = "tiebreak_watch.cpp"

mutant("tie-broken-without-fencing", "A node becomes alone without a confirmation that its peer is off.",
       (RULES, "Kind::gateway) return «tiebreaker_.peer_off()»;",
        "tiebreaker_.current() && now.mono - out_of_contact_since() > P()"))
mutant("booted-node-fences", "A node that has not joined since it started fences its peer.",
       (RULES, "&& undecided && «tiebreaker_.current()» && !abstains_;", "true"))
mutant("fencing-outlives-a-join", "A confirmation still counts after the peer has rejoined.",
       ("membership.cpp", "«tiebreaker_.note_joined();»", ";"))
mutant("fencing-from-before-a-join-counts", "A confirmation counts although the nodes were joined after the request.",
       ("membership.cpp", "may_fence_to_break_tie() && «seeking_since_ == asked_as_alone_since»)", "true"),
       ("node.cpp", "if («!fencing.done(now, e, spec(), out)») return; membership.peer_is_off",
        "!fencing.done(now, e, spec(), out) && !(e.ok && membership.may_fence_to_break_tie())"))
mutant("leaver-keeps-its-tiebreaker", "A node may fence its peer although the peer may have become the only vote.",
       (RIGHTS, "if («facts.gives_up_vote && role != Role::alone») memory_.gave_up_in", "false"))
mutant("no-head-start-in-a-fence-race", "The node with fewer groups fences as early as its peer.",
       (WATCH, "return «goes_second» ? FencingPlace::second", "false"))
mutant("useless-node-fences", "A node that could run no group fences its peer.",
       (WATCH, "view.breaks_tie = «shares_.gains_by_fencing» &&", "true"))
mutant("wrong-confirmation-ignored", "A node keeps its groups although it hears that its peer has continued alone.",
       (RULES, "if («!tiebreaker_.current() || heartbeat.role != Role::alone» ||", "true"))
mutant("permit-without-the-gateway", "A node renews its permit although the gateway does not answer.",
       (RULES, "renew_permit(now, «gateway_.answered()» + P(), out);", "now.mono"))
mutant("gateway-takeover-by-time", "On the gateway vote, a node takes over as soon as the permits that it granted have expired.",
       ("membership.cpp", "if («tiebreaker_.kind() != Tiebreaker::Kind::none») return forever;", "false"))
mutant("silence-not-waited-out", "A node takes over after the first probe that nobody answers.",
       (PROBES, "if («round.sent - since >= timing.permit_with_drift()»)", "true"))
mutant("silence-counts-while-cut-off", "Probes count although the node did not reach the gateway when it sent them.",
       (PROBES, "if («answered_ >= round.sent»)", "true"))
mutant("shared-data-fails-over-on-the-gateway", "A group with shared or replicated data fails over on the gateway vote.",
       ("third_vote.cpp", "return «!uses_shared_data(group)» &&", "true"))
mutant("group-without-address-fails-over", "A group without an address fails over on the gateway vote.",
       ("third_vote.cpp", "&& «std::ranges::any_of(group.resources, is_probed_address)»;", "true"))
mutant("restart-without-a-probe", "A node whose permit had ended restarts its groups although the peer answers for them.",
       (RULES, "if («!facts.own_addresses_free» ||", "false"))
mutant("booted-node-starts-its-data", "A node that boots without its peer starts a group with data on the gateway vote.",
       (RULES, "(«facts.owns_fixed_group» && !tiebreaker_.current())", "false"))
mutant("decides-apart-during-a-change", "A node decides on the gateway vote although its peer may have another configuration.",
       (RULES, "|| «facts.changes_config») return false;", "false"))
mutant("command-for-the-peers-group", "On the gateway vote, a node changes a group that belongs to its peer.",
       (WATCH, "if («other_copies || after.groups.at(group.name) != entry->second»)", "false"))
mutant("apply-while-apart", "On the gateway vote, a node changes the configuration.",
       ("leader.cpp", "if («view.apart») return send(answer_to(request, false, reasons::gateway_vote_refuses_apply", "false"))
mutant("overlap-outlasts-the-heartbeats", "Both nodes keep a group until they have committed a decision together.",
       (RULES, "&& «loses_overlap(heartbeat)»)", "false"))
mutant("newest-decision-wins-a-reunion", "The newer of two decisions that were made apart replaces the other, with its marks.",
       (REUNION, "if («decided_for_both») return result;", "true"))
mutant("fence-order-from-an-uncommitted-decision", "The leader takes the fencing order from a decision that the follower may lack.",
       (WATCH, "if («proposed_here && fences_second(*acting, node_.self()) != goes_second»)", "false"))
mutant("killed-groups-count-as-online", "A node without a permit reports its groups as online, and displaces the new owner.",
       ("node.cpp", "Kind::gateway && «!still_serves»)", "false"))
mutant("unfit-node-keeps-its-turn", "A node that cannot serve clients fences as early as a fit one.",
       (WATCH, "if («skips») skipped_turn_after_", "false"))
mutant("recovered-node-fences-at-once", "A node that has skipped its turn fences as soon as it is fit again.",
       (WATCH, "fencing_place(), «!has_skipped_turn()»);", "!has_skipped_turn() || ability_ == ServingAbility::fit"))
mutant("unfit-turn-meets-an-unsure-leader", "An unfit node fences in the turn of a leader with an uncommitted decision.",
       ("third_vote.cpp", "Duration{0} : «both + own»;", "both"))
mutant("unfit-nodes-share-a-turn", "Two unfit nodes fence at the same time.",
       ("third_vote.cpp", "fit ? own : «2 * both»;", "both + own"))
mutant("unfit-node-claims-the-disk", "A node that has lost its carrier with the links does not let its peer win the disk.",
       ("membership.cpp", "bool const yields = «around.unfit» &&", "false"))
mutant("cut-off-node-claims-the-disk", "A node that has lost its router with the links does not let its peer win the disk.",
       ("node.cpp", "tiebreak.weigh_ability(networks) || («is_router_silent» &&", "false"))
mutant("deaf-peers-claim-ignored", "A node keeps a group that its deaf peer is about to start.",
       (RULES, "if («around.tiebreak.runs_contested_group» &&", "false"))
mutant("takeover-without-a-claim", "A node claims a group only when it has taken the group over.",
       (WATCH, "(«will_start» && falls_silent(group))", "false"))
mutant("claim-without-a-takeover", "A node claims a group that it cannot start.",
       (WATCH, "if («group.startable» && (keeps", "true"))
mutant("contested-group-restarts", "A node that has given way starts the group again.",
       ("planner.cpp", "&& «among(view_.contested, g)»)", "false"))
mutant("takeover-from-a-deaf-peer", "A node takes over from a peer that it hears, because the peer has not echoed it.",
       (RULES, "(«deaf != nullptr» && serves(*deaf))", "false"))
mutant("one-stale-echo-means-deaf", "Both nodes give way at the first heartbeats after a partition.",
       ("deaf_peer.cpp", "return «lasting» ?", "true"))
mutant("group-without-a-claim-is-kept", "A node keeps a group without a bit among the claims, which a deaf peer has taken over.",
       (WATCH, ": «runs_too_many»;", "false"))
mutant("only-disks-are-shared-data", "A group whose OCF agent writes shared data fails over on the gateway vote.",
       ("third_vote.cpp", "«resource.traits.holds_shared_data()»", "resource.traits.uses_block_device()"))
mutant("off-believed-despite-heartbeats", "A fence device is believed although the peer still sends heartbeats.",
       ("fence_evidence.cpp", "if («latest.at <= now - suspect»)", "true"))
mutant("occasional-heartbeat-ignored", "A node takes over between two heartbeats of a peer that it hears only now and then.",
       (RULES, "(«peer_view_.heard_within(now, P_drift())» && serves(peer()))", "peer_heard(now)"))
