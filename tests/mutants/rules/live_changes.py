"""Mutants of the rules for changing the timing, the links and the third vote (docs/internals/live-changes.md)."""
from rules.listing import mutant

STEPS = "live_steps.cpp"
TRANSITION = "transition.cpp"
CHANGE = "reconfiguration.cpp"

# ---- all three -----------------------------------------------------------------------------------------------------------------

mutant("live-change-begins-alone", "A node that is alone begins to change the timing, the links or the third vote.",
       (STEPS, "if («!node_.joined()») return reasons::live_change_needs_peer", "false"))
mutant("live-change-ends-alone", "A node that is alone takes the last steps of a change.",
       (STEPS, "return «node_.joined()» && node_.replication.base() &&", "true"))

# ---- the timing ----------------------------------------------------------------------------------------------------------------

mutant("timing-switched-in-one-step", "The permits change before both nodes have stored the longer wait.",
       (CHANGE, "«LiveSteps::announce(stepped, command.config->spec, draft);»",
        "LiveSteps::announce(stepped, command.config->spec, draft); "
        "if (stepped.timing && stopping.empty()) { put_configuration(command, view.now.wall_ms, draft); "
        "return {Progress::decided}; }"))
mutant("wait-ignores-the-new-permit", "While the timing changes, the nodes wait only for the old permit.",
       (STEPS, "wait = «std::max(present.longest_permit(), next.timing.permit)»;", "present.longest_permit()"))
mutant("wait-ignores-the-old-permit", "While the timing changes, the nodes wait only for the new permit.",
       (STEPS, "wait = std::max(«present.longest_permit()», next.timing.permit);", "next.timing.permit"))
mutant("wait-shortened-at-once", "The wait is shortened before the old permits have expired.",
       (STEPS, "if («old_permits_expired») transition.wait", "true"))
mutant("stored-wait-unused", "A node does not use the wait that it has stored.",
       (TRANSITION, "timing.wait = «transition.wait»;", "Duration{0}"))
mutant("kill-grows-before-the-permit", "A node uses the longer `kill` while it still holds a short permit.",
       (TRANSITION, "timing.kill = «limited_to(timing.kill, transition.kill)»;", "timing.kill"))
mutant("heartbeats-keep-their-pace", "A node sends slow heartbeats while its peer uses a short `suspect`.",
       (TRANSITION, "timing.heartbeat = «limited_to(timing.heartbeat, transition.heartbeat)»;", "timing.heartbeat"))
mutant("permit-of-the-file-is-kept", "A node with an empty store keeps a permit of the length in its own file.",
       ("node_adoption.cpp", "«membership.limit_permit_to_last_grant(out);»", ";"))
mutant("takeover-by-an-outdated-wait", "A node with an old state directory waits only for the short permit that it has stored.",
       ("leader.cpp", "«timing_in_force(base.get(), node_.spec()).longest_permit() <= waited»;", "true"))
mutant("undoing-restores-a-long-permit", "A node that undoes a change of the disk returns to a permit longer than the peer's wait.",
       (CHANGE, "!draft.transition.vote_suspended && «peer_waits»)", "true"))

# ---- the links -----------------------------------------------------------------------------------------------------------------

mutant("links-switched-untested", "The nodes switch to links that do not work.",
       (STEPS, "if («settings.links && !any_link_works(next)») return", "false"))
mutant("old-links-closed-untested", "The old links are closed although no new link works any more.",
       (STEPS, "if («any_link_works(base.config->spec)») transition", "true"))

# ---- the third vote ------------------------------------------------------------------------------------------------------------

mutant("vote-changed-while-the-disk-is-listed", "The new third vote is configured while the old disk still has its vote.",
       (STEPS, "vote_suspended && «base->stores[at(Voter::quorum_disk)] == 0»;", "true"))
mutant("suspended-tiebreaker-is-used", "A node uses a tiebreaker while the third vote is suspended.",
       (TRANSITION, "return «stored->transition.vote_suspended» ?", "false"))
mutant("disk-withdrawn-while-alone", "A node that is alone takes the vote from the disk that gives it its permit.",
       ("vote_list.cpp", "return «node.joined()» ? 0 : listed;", "true"))
