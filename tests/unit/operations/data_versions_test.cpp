#include "clusterd/features/update/model/data_versions.hpp"

#include <gtest/gtest.h>

#include <array>

namespace clusterd::ops::data_version_tests {
namespace {

// A package's script migrates data only from the version that it replaces.
struct TwoMachines {
    TwoMachines() { settle(); }

    void upgrade(std::size_t node) {
        if (node == owner && data == versions[node]) ++data;
        ++versions[node];
        times[node] = ++now;
        settle();
    }
    void move() {
        owner = 1 - owner;
        settle();
    }
    void settle() {
        ++now;
        for (std::size_t const node : {0U, 1U}) {
            std::string const version = std::to_string(versions[node]);
            known[node].follow_group("shop", node == owner, now);
            known[node].take_installed({{"shop", "shopd", version, version, times[node]}});
        }
        for (std::size_t const node : {0U, 1U})
            known[node].merge(parse_versions<DataVersions>(versions_json(known[1 - node]))->marks);
    }

    std::vector<Finding> findings(std::set<std::string> const& failed_on_peer = {}) const {
        std::vector<VersionOrder> orders = known[owner].questions();
        for (VersionOrder& each : orders) each.is_older = std::stoi(each.installed) < std::stoi(each.of_data);
        return known[owner].findings("beta", true, orders, failed_on_peer);
    }

    std::array<DataVersions, 2> known;
    std::array<int, 2> versions{1, 1}, times{};
    std::size_t owner = 0;
    int data = 1, now = 0;
};

TEST(DataVersions, EveryOrderOfUpgradesAndMovesWarnsExactlyIfTheDataHasAnotherVersion) {
    for (std::size_t order = 0; order < 729; ++order) {
        TwoMachines pair;
        for (std::size_t step = 0, rest = order; step < 6; ++step, rest /= 3) {
            rest % 3 == 2 ? pair.move() : pair.upgrade(rest % 3);
            ASSERT_EQ(pair.findings().empty(), pair.data == pair.versions[pair.owner]) << order;
            ASSERT_EQ(pair.known[1 - pair.owner].marks.at(0).version, std::to_string(pair.data)) << order;
        }
    }
}

TEST(DataVersions, NewerDataIsNotMigratedBackwards) {
    TwoMachines pair;
    pair.upgrade(0);
    pair.move();
    EXPECT_TRUE(pair.findings().at(0).next.starts_with("Move the group"));
    EXPECT_TRUE(pair.known[1].findings("beta", true, {}, {}).empty()) << "There is no advice before the package manager's answer.";
}

TEST(DataVersions, AVersionWithWhichTheGroupHasFailedIsNotAdvised) {
    TwoMachines pair;
    pair.upgrade(0);
    pair.move();
    EXPECT_NE(pair.findings({"shop"}).at(0).next.find("do not install that version on beta"), std::string::npos);
    EXPECT_TRUE(pair.findings({"mail"}).at(0).next.starts_with("Move the group"));
    pair.upgrade(1);
    pair.move();
    pair.upgrade(1);
    pair.move();
    EXPECT_TRUE(pair.findings({"shop"}).at(0).next.starts_with("Run ")) << "Older data still needs its migration.";
}

TEST(DataVersions, ASurveyOfAnOlderWorkerHasNoQuestions) {
    auto const survey = parse_versions<VersionSurvey>(R"({"applications":"","installed":[],"database":"","stamp":0})");
    ASSERT_TRUE(survey);
    EXPECT_FALSE(survey->orders);
}

}  // namespace
}  // namespace clusterd::ops::data_version_tests
