#include "clusterd/features/standby/model/suspect_packages.hpp"

#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/features/standby/model/machine_differences.hpp"

#include <gtest/gtest.h>

namespace clusterd::machine::suspect_tests {
namespace {

constexpr std::int64_t day_ms = 86'400'000, failure_ms = 100 * day_ms;

// The group has failed on alpha, which has version 2, and runs on beta.
struct AfterFailover {
    std::optional<Finding> warning(std::optional<std::int64_t> on_alpha, std::optional<std::int64_t> on_beta) {
        auto const survey = [this](char const* version, std::optional<std::int64_t> time) {
            Survey made{.acknowledged = acknowledged};
            made.facts.push_back({FactKind::package, "shopd", version, Need::equal, version, false, user, "server", time});
            return *from_json<Survey>(to_json(made));
        };
        Spec spec;
        spec.nodes[0].name = "alpha";
        spec.nodes[1].name = "beta";
        Decision decision;
        decision.groups[user].owner = NodeIndex::b;
        Survey const alpha = survey("2", on_alpha), beta = survey("1", on_beta);
        comparison = compare_surveys(alpha, beta, spec, decision);
        return warn_of_suspect_packages({.group = "shop", .node = NodeIndex::a, .wall_ms = failure_ms}, alpha, beta, comparison);
    }

    std::string user = "shop";
    std::vector<Acknowledgement> acknowledged;
    Comparison comparison;
};

TEST(SuspectPackages, AnUpgradeBeforeTheFailureIsNamed) {
    AfterFailover pair;
    auto const warning = pair.warning(failure_ms - day_ms, day_ms);
    ASSERT_TRUE(warning);
    EXPECT_EQ(warning->message, "shop failed on alpha after that node got shopd 2 (instead of 1).");
    EXPECT_TRUE(warning->next.starts_with("Do not repeat that upgrade on beta"));
    EXPECT_TRUE(pair.comparison.differences.at(0).next.starts_with("shop failed on alpha with version 2"));
}

TEST(SuspectPackages, OtherDifferencesKeepTheirAdvice) {
    AfterFailover pair;
    EXPECT_FALSE(pair.warning(failure_ms + 1, day_ms)) << "It came after the failure.";
    EXPECT_FALSE(pair.warning(failure_ms - 8 * day_ms, day_ms)) << "It has worked for a week.";
    EXPECT_FALSE(pair.warning(failure_ms - day_ms, failure_ms - 1)) << "The serving node has changed.";
    EXPECT_FALSE(pair.warning(failure_ms - day_ms, std::nullopt)) << "The peer has an older clusterd.";
    EXPECT_TRUE(pair.comparison.differences.at(0).next.starts_with("Install the same version"));
    pair.user = "mail";
    EXPECT_FALSE(pair.warning(failure_ms - day_ms, day_ms)) << "It is another group's server.";
    pair.user = "shop";
    pair.acknowledged.push_back({.in = "package:shopd", .values = ""});
    EXPECT_FALSE(pair.warning(failure_ms - day_ms, day_ms));
}

TEST(SuspectPackages, OnlyAFailureOnThatNodeCounts) {
    GroupDecision placed;
    placed.cause = encode_cause({.kind = GroupCause::Kind::resource_failed, .node = "alpha", .subject = "server"});
    EXPECT_TRUE(has_failed_on(placed, "alpha"));
    EXPECT_FALSE(has_failed_on(placed, "beta"));
    placed.cause = encode_cause({.kind = GroupCause::Kind::node_lost, .node = "alpha"});
    EXPECT_FALSE(has_failed_on(placed, "alpha"));
}

}  // namespace
}  // namespace clusterd::machine::suspect_tests
