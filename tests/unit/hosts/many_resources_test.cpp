// Hosts describes a large configuration to the agent hosts over several turns of the loop.
#include "tests/unit/hosts/world.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <variant>

namespace clusterd {
namespace {

class ManyResources : public World {
protected:
    static constexpr std::uint64_t count = 1200;  // This is more than two turns.

    ~ManyResources() override { hosts.reset(); }

    void add_resources() {
        for (std::uint64_t i = 1; i <= count; ++i) resource("r" + std::to_string(i));
    }

    // A host responds with "unknown" for a resource that has not been described to it.
    void expect_all_probes_to_find_offline() {
        for (std::uint64_t i = 1; i <= count; ++i) act(i, ActionKind::probe, "r" + std::to_string(i), 120'000);
        ASSERT_TRUE(until([this] { return events.size() >= count; }, 120'000));
        for (Event const& each : events) {
            auto const& result = std::get<event::ResourceChanged>(each);
            ASSERT_EQ(result.state, ResourceState::offline) << result.message;
        }
    }

    HostGuard guard;
};

TEST_F(ManyResources, ActionsThatWaitForANewHostFollowTheirResources) {
    add_resources();
    begin(guard);
    expect_all_probes_to_find_offline();
}

TEST_F(ManyResources, AnActionDoesNotOvertakeItsNewResource) {
    resource("first");
    begin(guard);
    ASSERT_EQ(state_after(count + 1, ActionKind::probe, "first"), ResourceState::offline);
    add_resources();
    hosts->configure(spec);
    expect_all_probes_to_find_offline();
}

}  // namespace
}  // namespace clusterd
