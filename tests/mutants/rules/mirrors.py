"""Mutants of the rules that heal a mirror, and that limit what a standby may cost."""
from rules.listing import mutant

COURSE, WATCH = "mirror_course.cpp", "mark_watch.cpp"

mutant("resumed-under-an-old-mark", "Suspended writes continue under a mark whose withdrawal may be on its way.",
       (COURSE, "|| «facts.peers_mark == mark_at_suspension_»)", "false"))
mutant("resumed-without-a-mark", "Suspended writes continue because the mark was withdrawn.",
       (COURSE, "if («facts.peers_mark.empty()» || facts.peers_mark ==", "false"))
mutant("released-to-living-users", "A former owner's writes continue while a program could still acknowledge them.",
       (COURSE, "&& «facts.users_are_killed»)", "!facts.is_committed"))
mutant("proof-after-writing-alone", "A half that has written without its peer records that it has nothing of its own.",
       (COURSE, "&& «facts.peers_mark.empty()» ? MirrorAct::release_with_proof", "true"))
mutant("proof-without-a-mirror", "A half records that it has nothing of its own, although its peer had lost its disk.",
       (COURSE, "{«was_mirrored_» && facts.peers_mark.empty()", "true"))
mutant("writes-alone-without-a-mark", "A primary acknowledges writes alone while its mark cannot be committed.",
       (COURSE, "if («writes_alone» &&", "false"))
mutant("discarded-without-proof", "A half's changes are discarded although some may have been acknowledged.",
       (COURSE, "&& «sight.has_proof» &&", "true"))
mutant("discarded-without-a-mark", "A half's changes are discarded although the cluster counts it as current.",
       (COURSE, "&& «facts.is_marked» && !facts.is_owner", "true"))
mutant("discarded-by-an-uncommitted-mark", "A mark that was only found in the store lets a half be discarded.",
       (COURSE, "if («!facts.is_committed» || (sight.is_primary", "false"))
mutant("withdrawn-by-an-old-look", "A mark is withdrawn because the halves were mirrored before it.",
       (COURSE, "if («std::exchange(mark_before_look_, facts.peers_mark) != facts.peers_mark»)", "false"))
mutant("split-by-a-guess", "A connection that fails for any reason counts as a split brain.",
       (COURSE, "reported_splits_ += «sight.reports_split» ?", "true"),
       (COURSE, "(sight.stands_alone && «sight.reports_split»)", "true"))
mutant("administrators-suspension-lifted", "The keeper resumes writes that an administrator has suspended.",
       (COURSE, "sight.is_suspended && «!sight.is_suspended_by_user»;", "true"))
mutant("cut-off-without-evidence", "A standby is disconnected for a short wait, although its link works.",
       (COURSE, "is_cut_off = «facts.link_is_silent» &&", "true"))
mutant("mark-waits-for-the-peer", "An owner stays joined to a peer that cannot commit its mark.",
       (WATCH, "if («waited >= joint_mark_patience» &&", "false"))
mutant("leaves-with-a-hung-store", "An owner that cannot store anything leaves its peer.",
       (WATCH, "&& «replication_.unstored_since() == forever»)", "true"))
mutant("leaves-for-an-untested-vote", "An owner leaves its peer for a third vote that cannot store anything.",
       (WATCH, "if («!third_vote_stores») return;", "false"))
mutant("slow-replica-blamed-untested", "A replica is given up although the owner's storage is slow too.",
       ("synchrony.cpp", "|| «!s.storage_is_quick») return;", "false"))
