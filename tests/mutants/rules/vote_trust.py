"""When the quorum disk is trusted: test writes, a node that leaves, a disk that returns, and a disk that was restored."""
from rules.listing import mutant

ARBITRATION = "arbitration.cpp"
DISK = "disk_view.cpp"
LEAVE = "clean_leave.cpp"
VOTES = "vote_list.cpp"

mutant("no-routine-test-write", "A joined node only reads the quorum disk, and does not notice that writes fail.",
       (ARBITRATION, ".test_write = «routine» ||", "false"))
mutant("leaves-before-its-own-test", "A leaving node keeps its vote although its own test write has not succeeded.",
       (LEAVE, "if («!membership_.disk().owes_write_test()» && peer_has_tested_)", "true"))
mutant("leaves-before-the-peers-test", "A leaving node keeps its vote although the peer's test write has not succeeded.",
       (LEAVE, "&& «peer_has_tested_») return false;", "true"))
mutant("absent-disk-stays-unlisted", "A disk that is unreachable when the nodes rejoin does not get its vote back.",
       (VOTES, "return «same_disk» && on_disk", "false"))
mutant("restart-forgets-the-slots", "After a restart, a node accepts slots that are older than those that it has seen.",
       ("node.cpp", "«membership.restore_vote_memory(start.vote_memory);»", ""))
mutant("older-disk-accepted-alone", "A node accepts a restored disk without being joined.",
       (ARBITRATION, "if (role_ != Role::joined) «return {};»", "return ReadExtras{.accept_older = disk_.has_gone_back()};"))
mutant("older-disk-overwritten", "A node that has found older slots still writes its own slot and claims the disk.",
       (DISK, "ok_ = false; «stale_ = true;» //", ""))
mutant("older-disk-never-accepted", "A restored disk stays without a vote although the nodes are joined.",
       (ARBITRATION, ".accept_older = «both_current» &&", "false"))
mutant("older-disk-not-learned", "After accepting a restored disk, a node names a decision that the disk has lost.",
       ("disk_view.hpp", "|| «has_gone_back()»; }", "false"))
