// Faults that a move cannot cure, and shares that fail by themselves, on two simulated nodes.
#include "clusterd/core/model/hold.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::shared_fault_tests {
namespace {

// The address waits for two shares and a server, which all rest on web-data.
ConfigPtr file_server_config() {
    auto made = std::make_shared<Config>(*config());
    std::vector<ResourceSpec>& resources = made->spec.groups[0].resources;
    resources[2].depends = {Dependency::Kind::name, "web-data", {}};
    resources[0].depends = {Dependency::Kind::all, {}, {{Dependency::Kind::name, "web-server", {}}}};
    for (char const* const name : {"docs", "scans"}) {
        ResourceSpec share = resources[2];
        share.name = name;
        share.traits.only_delays_address = true;
        resources.push_back(share);
        resources[0].depends.children.push_back({Dependency::Kind::name, name, {}});
    }
    return made;
}

struct FileServerPair : Pair {
    FileServerPair() : Pair(file_server_config()) {}

    ResourceReport report(std::string const& name) {
        auto const all = web_resources(b);
        return std::ranges::find(all, name, &ResourceStatus::name)->report;
    }

    void runs_out_of_space(std::string const& name) {
        c.observe(a, event::ResourceChanged{
                         .resource = name, .state = ResourceState::failed, .message = "ENOSPC", .names_lack_of_space = true});
        run(3 * s);
    }

    bool is_stopping(std::string const& name) {
        auto const all = web_resources(a);
        return std::ranges::find(all, name, &ResourceStatus::name)->report.state == ResourceState::offline_pending;
    }
};

TEST(SharedFaults, AFullFilesystemKeepsItsGroupUntilItHasRoom) {
    FileServerPair pair;
    pair.c.intervene(a, "web-data", Intervention::full);
    pair.run(s);
    for (int crash = 0; crash < 20; ++crash) pair.runs_out_of_space("web-server");
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(a));
    EXPECT_EQ(pair.report("web-data").state, ResourceState::online);
    pair.c.intervene(a, "web-data", Intervention::none);
    for (int crash = 0; crash < 4; ++crash) pair.runs_out_of_space("web-server");
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(b));
}

TEST(SharedFaults, AFullFilesystemDoesNotExcuseOtherErrors) {
    FileServerPair pair;
    pair.c.intervene(a, "web-data", Intervention::full);
    for (int crash = 0; crash < 4; ++crash) pair.dies(a, "web-server");
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(b));
}

TEST(SharedFaults, AFullFilesystemDoesNotExcuseItsOwnFailures) {
    FileServerPair pair;
    for (int crash = 0; crash < 4; ++crash) {
        pair.c.intervene(a, "web-data", Intervention::full);
        pair.dies(a, "web-data");
    }
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(b));
}

TEST(SharedFaults, AnUnusableShareIsShownAndExcusesNothingElse) {
    FileServerPair pair;
    pair.c.intervene(a, "scans", Intervention::unusable);
    pair.run(120 * s);
    EXPECT_TRUE(pair.web_on(a));
    EXPECT_TRUE(pair.report("scans").shared_fault);
    EXPECT_EQ(pair.report("scans").health, Health::failed);
    for (int crash = 0; crash < 4; ++crash) pair.dies(a, "web-server");
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(b));
    EXPECT_FALSE(pair.report("scans").shared_fault);
}

TEST(SharedFaults, TheAddressStaysWithoutAShare) {
    FileServerPair pair;
    std::int64_t const since = pair.report("web-ip").since_wall_ms;
    pair.dies(a, "docs");
    EXPECT_TRUE(pair.on(a, "docs"));
    EXPECT_EQ(pair.order(a, Verb::offline, "scans"), Outcome::done);
    EXPECT_TRUE(pair.web_on(a));
    EXPECT_EQ(pair.report("web-ip").since_wall_ms, since);
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::done);
    EXPECT_TRUE(pair.web_on(b));
    EXPECT_EQ(pair.order(a, Verb::offline, "web-data"), Outcome::done);
    EXPECT_FALSE(pair.on(b, "web-ip"));
}

TEST(SharedFaults, InAMoveClientsNeverMeetTheAddressWithoutItsShares) {
    FileServerPair pair;
    pair.order(a, {.verb = Verb::move, .target = "web", .to = "beta"}, 0);
    for (int step = 0; step < 20000; ++step) {
        pair.run(ms / 10);
        ASSERT_FALSE(pair.is_stopping("web-ip") && (pair.is_stopping("docs") || pair.is_stopping("scans"))) << step;
        for (NodeIndex const node : {a, b})
            ASSERT_TRUE(!pair.on(node, "web-ip") || (pair.on(node, "docs") && pair.on(node, "scans"))) << step;
    }
    EXPECT_TRUE(pair.web_on(b));
}

}  // namespace
}  // namespace clusterd::sim::shared_fault_tests
