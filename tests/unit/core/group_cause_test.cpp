#include "clusterd/core/placement/group_cause.hpp"

#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

// Every form that release 794f5ee stores, and the two that were added after it: a blocked resource and an uncounted failure.
std::vector<std::pair<std::string, GroupCause>> stored_causes() {
    using enum GroupCause::Kind;
    return {
        {"first start", {first_start}},
        {"alpha is gone", {node_lost, "alpha"}},
        {"alpha is gone, and the copy of r0 on beta lacks what was written there since the two were apart",
         {newest_replica_lost, "alpha", "r0", "", "beta"}},
        {"beta can't take it any more", {target_unavailable, "beta"}},
        {"alpha is being stopped", {node_stopping, "alpha"}},
        {"alpha can't stop something and gives up", {node_stepping_down, "alpha"}},
        {"the copy of r0 on alpha is old", {replica_outdated, "alpha", "r0"}},
        {"not possible on alpha", {not_possible, "alpha"}},
        {"failback: alpha is preferred and back", {failback_to_preferred, "alpha"}},
        {"failback: alpha is back, and the group is to be kept apart", {failback_to_keep_apart, "alpha"}},
        {"web-server failed on alpha (failover 1 of 12)", {resource_failed_counted, "alpha", "web-server", "", "", 1, 12}},
        {"moved by an operator", {moved}},
        {"moved by root", {moved_by_user, "", "root"}},
        {"alpha is paused and drained", {node_drained, "alpha"}},
        {"alpha is resumed: the group goes back", {node_resumed, "alpha"}},
        {"web-ip is blocked on alpha (eth0 (front) has no carrier)",
         {resource_blocked, "alpha", "web-ip", "eth0 (front) has no carrier"}},
        {"web-server failed on alpha", {resource_failed, "alpha", "web-server"}},
    };
}

TEST(GroupCauses, AreStoredAndReadInTheFormOfTheFirstRelease) {
    for (auto const& [stored, cause] : stored_causes()) {
        EXPECT_EQ(encode_cause(cause), stored);
        EXPECT_EQ(decode_cause(stored), cause) << stored;
    }
}

TEST(GroupCauses, EveryKindHasAReasonOfItsOwn) {
    std::set<ReasonCode> codes;
    for (auto const& [stored, cause] : stored_causes()) {
        EXPECT_TRUE(reason_for(cause)) << stored;
        EXPECT_EQ(describe_cause(stored), text_of(reason_for(cause)));
        codes.insert(reason_for(cause).code);
    }
    EXPECT_EQ(codes.size(), static_cast<std::size_t>(GroupCause::Kind::node_resumed));
}

TEST(GroupCauses, FreeTextAndOddNamesDoNotLookLikeAnotherCause) {
    using enum GroupCause::Kind;
    for (GroupCause const& cause :
         {GroupCause{moved_by_user, "", "web failed on alpha"}, GroupCause{moved_by_user, "", "is gone"},
          GroupCause{node_lost, "moved"}, GroupCause{resource_blocked, "alpha", "ip", "db failed on beta (failover 1 of 2)"},
          GroupCause{resource_blocked, "alpha", "ip", ""}, GroupCause{replica_outdated, "on", "r0 on %n"}})
        EXPECT_EQ(decode_cause(encode_cause(cause)), cause) << encode_cause(cause);
}

TEST(GroupCauses, AnUnknownCauseIsKeptAndShownAsItIs) {
    for (std::string const stored : {"", "alpha was promoted", "web failed on alpha (failover x of 2)"}) {
        EXPECT_EQ(decode_cause(stored).kind, GroupCause::Kind::unknown);
        EXPECT_EQ(encode_cause(decode_cause(stored)), stored);
        EXPECT_EQ(describe_cause(stored), stored);
    }
}

TEST(GroupCauses, AFailureIsOfOneResourceOnOneNode) {
    EXPECT_TRUE(decode_cause("db failed on alpha (failover 2 of 2)").is_failure_of("db", "alpha"));
    EXPECT_TRUE(decode_cause("db failed on alpha").is_failure_of("db", "alpha"));
    EXPECT_FALSE(decode_cause("db failed on alpha2").is_failure_of("db", "alpha"));
    EXPECT_FALSE(decode_cause("db is blocked on alpha (no carrier)").is_failure_of("db", "alpha"));
}

}  // namespace
}  // namespace clusterd
