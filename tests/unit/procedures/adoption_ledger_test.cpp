#include "clusterd/operations/adoption_ledger.hpp"

#include "clusterd/wire/config_hash.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd::ops {
namespace {

using enum HandBackTask;

class RollbackLedger : public testing::Test {
protected:
    static constexpr char const* service = "<service name='s' unit='s.service'/>";
    static constexpr char const* database = "<redis name='s' data='/var/lib/redis'/>";

    void configure(std::string const& resources) {
        std::string const xml =
            "<cluster name='c'><node name='alpha'><link address='10.0.0.1'/></node><node name='beta'><link address='10.0.0.2'/>"
            "</node><quorum disk='/dev/q'/><group name='g'><dummy name='d'/>" +
            resources + "</group></cluster>";
        decision_.config = std::make_shared<Config>(Config{hash_config(xml), xml, parse_config(xml, "").spec.value()});
        decision_.unconfirmed = {};
        decision_.making_way.clear();
        ++decision_.origin.revision;
    }

    void decide() {
        ++decision_.id.index;
        beta_.follow(std::make_shared<Decision>(decision_));
        if (!alpha_is_up_) return;
        alpha_.follow(std::make_shared<Decision>(decision_));
        alpha_.take_from_peer(beta_.servers());
        beta_.take_from_peer(alpha_.servers());
    }

    void add(std::string const& resources, bool runs_on_alpha, bool runs_on_beta, std::string const& before = "") {
        configure(before);
        std::string const previous = decision_.config->xml;
        configure(resources);
        decision_.unconfirmed = {1, 1, previous};
        decide();
        for (auto const& [ledger, runs] : {std::pair(&alpha_, runs_on_alpha), {&beta_, runs_on_beta}}) {
            ledger->see(event::ResourceChanged{"s", 1, runs ? ResourceState::online : ResourceState::offline});
            ledger->see(event::CopyObserved{"s", {}, {.foreign_server = runs}});
            ledger->see(event::ResourceChanged{"s", 2, ResourceState::online});
        }
        decide();
    }

    void remove(std::string const& rest = "") {
        decision_.making_way = {"s"};
        decide();
        configure(rest);
        decision_.copies.clear();
        decide();
    }

    static void reboot(AdoptionLedger& ledger, std::string const& name) {
        ledger = {name, parse_adopted_servers(adoption_json(AdoptedServers{ledger.servers()}))->servers};
    }

    std::pair<HandBackTask, HandBackTask> tasks() const {
        auto const task = [](AdoptionLedger const& each) {
            return each.servers().empty() ? forget : each.task_for(each.servers()[0]);
        };
        return {task(alpha_), task(beta_)};
    }

    Decision decision_{.id = {1, 0}, .groups = {{"g", {}}}};
    AdoptionLedger alpha_{"alpha", {}}, beta_{"beta", {}};
    bool alpha_is_up_ = true;
};

TEST_F(RollbackLedger, AServiceReturnsToTheNodeWithItsData) {
    add(service, false, true);
    EXPECT_EQ(tasks(), std::pair(none, none));
    remove();
    EXPECT_EQ(tasks(), std::pair(none, start));
}

TEST_F(RollbackLedger, AServiceThatRanOnBothNodesStaysOnlyOnItsOwner) {
    add(service, true, true);
    remove();
    EXPECT_EQ(tasks(), std::pair(start, none));
}

TEST_F(RollbackLedger, AServiceThatTheClusterHasStartedStaysStopped) {
    add(service, false, false);
    remove();
    EXPECT_EQ(tasks(), std::pair(forget, forget));
}

TEST_F(RollbackLedger, ARenamedResourceIsNoAdoption) {
    add(service, true, false, "<service name='old' unit='s.service'/>");
    EXPECT_TRUE(alpha_.servers().empty());
}

TEST_F(RollbackLedger, AnotherChangeIsNoRollback) {
    add(service, true, false);
    remove("<dummy name='other'/>");
    EXPECT_EQ(tasks(), std::pair(forget, forget));
}

TEST_F(RollbackLedger, AServiceIsNeverStartedWithoutItsStorage) {
    add("<filesystem name='f' device='/dev/sdb' mount='/srv' type='ext4' protection='permit'/><service name='s' unit='s.service' "
        "depends='f'/>",
        true, false);
    EXPECT_EQ(obstacle_to_hand_back(alpha_.servers().at(0), {}), "");
    beta_.see(event::ResourceChanged{"f", 1, ResourceState::online});
    decide();
    EXPECT_NE(obstacle_to_hand_back(alpha_.servers().at(0), {}), "");
    remove();
    EXPECT_NE(tasks().first, start);
}

TEST_F(RollbackLedger, ADatabaseWithoutAChosenCopyWasNotTouched) {
    add(database, true, true);
    remove();
    EXPECT_EQ(tasks(), std::pair(forget, forget));
}

TEST_F(RollbackLedger, ANodeThatHasMissedAFailoverNeverStartsItsCopy) {
    add(database, true, false);
    decision_.copies["s"].last_primary = NodeIndex::a;
    decision_.making_way = {"s"};
    decide();
    alpha_is_up_ = false;
    alpha_.peer_lost();
    ++decision_.id.term;
    decision_.copies["s"].last_primary = NodeIndex::b;
    remove();
    alpha_.follow(std::make_shared<Decision>(decision_));
    EXPECT_EQ(tasks(), std::pair(await_peer, start));
    EXPECT_FALSE(beta_.peer_has_vacated(beta_.servers().at(0)));
    reboot(alpha_, "alpha");
    reboot(beta_, "beta");
    decide();
    EXPECT_EQ(tasks().second, await_peer);
    alpha_is_up_ = true;
    decide();
    EXPECT_EQ(tasks(), std::pair(none, start));
}

TEST_F(RollbackLedger, ANodeThatHasMissedTheConfirmationStartsNothing) {
    add(service, true, false);
    alpha_is_up_ = false;
    decision_.unconfirmed = {};
    remove();
    reboot(alpha_, "alpha");
    alpha_is_up_ = true;
    decide();
    EXPECT_EQ(tasks(), std::pair(forget, forget));
}

}  // namespace
}  // namespace clusterd::ops
