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
            ASSERT_EQ(pair.known[pair.owner].findings("node", true).empty(), pair.data == pair.versions[pair.owner]) << order;
            ASSERT_EQ(pair.known[1 - pair.owner].marks.at(0).version, std::to_string(pair.data)) << order;
        }
    }
}

TEST(DataVersions, NewerDataIsNotMigratedBackwards) {
    TwoMachines pair;
    pair.upgrade(0);
    pair.move();
    EXPECT_TRUE(pair.known[1].findings("beta", true).at(0).next.starts_with("Move the group"));
    EXPECT_TRUE(is_older_version("2.9-1", "2.10-1") && is_older_version("3~rc1", "3") && is_older_version("9", "1:1"));
}

}  // namespace
}  // namespace clusterd::ops::data_version_tests
