// What `online --alone` shows and gives up.
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/programs/clusterctl/commands/survivor_plan.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "tests/unit/diagnosis/five_applications.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::survivor_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SurvivorsPlan : public ::testing::Test, protected FiveApplications {
protected:
    SurvivorsPlan() {
        status.nodes[1] = {"beta", NodeState::down};
        status.permit = PermitSource::alone;
        for (GroupStatus& group : status.groups) group.state = GroupState::offline, group.owner = NodeIndex::b;
        for (GroupSpec& group : spec.groups) group.resources[1].attributes["path"] = "/srv/" + group.name;
    }
    tool::SurvivorPlan plan() const { return tool::plan_for_survivor(status, spec, rfc3339); }
};

TEST_F(SurvivorsPlan, WithQuorumOnlyOutdatedDataIsLost) {
    EXPECT_FALSE(plan().needs_consent());
    status.old_copies["shop-data"].node = status.old_copies["wiki-data"].node = NodeIndex::a;
    status.old_copies["mail-data"].node = NodeIndex::b;
    status.groups[1].wanted_online = false;
    EXPECT_THAT(plan().marks, ElementsAre("shop-data"));
    EXPECT_THAT(plan().losses, ElementsAre(HasSubstr("shop: the copy of /srv/shop lacks all that beta has written since")));
    EXPECT_FALSE(plan().needs_peer_off());
    EXPECT_THAT(tool::groups_still_to_start(status, spec), ElementsAre("broker", "files", "mail", "shop"));
}

TEST_F(SurvivorsPlan, WithoutQuorumAnyDataMayBeLost) {
    status.permit = PermitSource::none;
    EXPECT_TRUE(plan().needs_peer_off());
    EXPECT_EQ(plan().losses.size(), 5U);
    EXPECT_FALSE(plan().peer_outlived_links);
    status.facts.peer_outlived_links = true;
    EXPECT_TRUE(plan().peer_outlived_links);
}

TEST_F(SurvivorsPlan, AHalfRebuiltCopyEndsTheStartOnlyIfNoOtherGroupCanRun) {
    auto const ending = [this] { return tool::databases_that_end_the_start(status, spec); };
    std::string const database = spec.groups[0].resources[1].name;
    status.replicated[database].copies[1].state.attributes[copy_incomplete_key] = "1";
    for (std::size_t index = 1; index < status.groups.size(); ++index) status.groups[index].wanted_online = false;
    EXPECT_THAT(ending(), ElementsAre());
    status.replicated[database].copies[0].state.attributes[copy_incomplete_key] = "1";
    EXPECT_THAT(ending(), ElementsAre(database));
    status.groups[1].wanted_online = true;
    EXPECT_THAT(ending(), ElementsAre());
}

TEST_F(SurvivorsPlan, EachSignOfThePeerCounts) {
    EXPECT_EQ(tool::peers_sign_of_life(status), "");
    for (auto const sign : {&StatusFacts::peer_writes_slot, &StatusFacts::peer_rejected}) {
        Status seen = status;
        seen.facts.*sign = true;
        EXPECT_NE(tool::peers_sign_of_life(seen), "");
    }
    status.nodes[1].links.push_back({"10.0.0.2", true, 10});
    EXPECT_EQ(tool::peers_sign_of_life(status), "its heartbeats arrive");
}

}  // namespace
}  // namespace clusterd::survivor_test
