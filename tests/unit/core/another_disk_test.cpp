// Another quorum disk in the place of the one in use, while the cluster runs: when its vote counts, and what refuses it.
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/membership/membership.hpp"
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

struct Exchange : Pair {
    StoreId vote(NodeIndex seen_by = a) { return c.machine(seen_by).node->decision()->stores[2]; }
    QuorumState quorum(NodeIndex n) { return c.machine(n).node->status({c.clock(n), 0, 0}).quorum.state; }
};

TEST(AnotherDisk, HasTheVoteOnceBothNodesSeeIt) {
    Exchange p;
    StoreId const first = p.vote();
    p.c.new_disk();
    p.c.go_to_new_disk(a);
    p.run(5 * s);
    EXPECT_EQ(p.vote(), first) << "beta doesn't see it yet";
    EXPECT_EQ(p.quorum(a), QuorumState::failed);
    EXPECT_EQ(p.quorum(b), QuorumState::ok);
    p.c.go_to_new_disk(b);
    p.run(5 * s);
    for (auto n : {a, b}) {
        EXPECT_EQ(p.vote(n), p.c.disk.id);
        EXPECT_EQ(p.quorum(n), QuorumState::ok);
    }
    EXPECT_TRUE(p.web_on(a));
    p.c.power_cut(a);
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(b)) << "by the new disk";
}

// In between no disk votes: with two lists that differ in more than one store, each node could win two of three.
TEST(AnotherDisk, ComesAfterADecisionWithoutAny) {
    Exchange p;
    StoreId const first = p.vote();
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    p.run(5 * s);
    std::vector<StoreId> votes;
    for (auto const& [id, made] : p.c.memory.decisions)
        if (votes.empty() || votes.back() != made.decision->stores[2]) votes.push_back(made.decision->stores[2]);
    EXPECT_THAT(votes, testing::ElementsAre(first, 0u, p.c.disk.id));
}

// Nor on top of one that a new leader only found: the other node may still have the list before it, and win by the disk of before.
TEST(AnotherDisk, IsNotListedByTheFirstDecisionOfATerm) {
    Exchange p;
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    NodeIndex const leader = p.leader();
    while (p.c.machine(leader).stored->stores[2] != 0) p.run(ms / 10);
    ASSERT_NE(p.c.machine(other(leader)).stored->stores[2], 0u);
    for (auto n : {a, b}) p.c.cut(n, true);
    p.run(5 * s);
    for (auto n : {a, b}) p.c.cut(n, false);
    p.run(5 * s);
    ASSERT_EQ(p.vote(), p.c.disk.id);
    for (auto const& [id, made] : p.c.memory.decisions) EXPECT_TRUE(id.index > 1 || made.decision->stores[2] != p.c.disk.id) << id.term;
}

// The other node was away when it got its vote, and wouldn't claim it: to give way would end what still runs.
TEST(AnotherDisk, ThatThePeerDoesNotListIsNoReasonToGiveWay) {
    Exchange p;
    ASSERT_EQ(p.leader(), a);
    p.c.conditions.fsync = {20 * ms, 20 * ms};
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    for (int i = 0; i < 50'000 && p.c.machine(a).stored->stores[2] != p.c.disk.id; ++i) p.run(ms / 10);
    p.c.power_cut(b);
    p.run(5 * s);
    p.c.power_on(b);
    for (int i = 0; i < 50'000 && p.c.machine(a).resume.role != Role::joined; ++i) p.run(ms / 10);
    p.c.conditions.store[at(a)].failing = true;
    p.dies(a, "web-server");
    p.run(30 * s);
    ASSERT_EQ(p.c.machine(b).stored->stores[2], 0u);
    ASSERT_FALSE(p.web_on(a));
    EXPECT_TRUE(p.on(a, "mail-ip"));
}

// Nobody can be asked then: what the other node brought to the join has to tell.
TEST(AnotherDisk, ThatThePeerDoesNotListIsNoReasonToGiveWayWhereOnlyHeartbeatsPass) {
    Exchange p;
    p.c.conditions.fsync = {20 * ms, 20 * ms};
    p.c.conditions.break_after = {ms, ms};
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    for (int i = 0; i < 50'000 && p.c.machine(a).stored->stores[2] != p.c.disk.id; ++i) p.run(ms / 10);
    p.c.power_cut(b);
    p.c.resource_breaks(a, "web-server");
    p.run(15 * s);
    p.c.conditions.fsync = {100 * ms, 100 * ms};
    p.c.power_on(b);
    for (int i = 0; i < 50'000 && p.c.machine(a).resume.role != Role::joined; ++i) p.run(ms / 10);
    ASSERT_EQ(p.leader(), a);
    p.run(50 * ms);  // it has heard what the other one brings, and still stores its own first decision
    p.c.conditions.only_heartbeats = true;
    p.c.disk_hangs(a, true);  // else it would go on alone, having joined in vain
    p.run(30 * s);
    ASSERT_EQ(p.c.machine(b).stored->stores[2], 0u);
    ASSERT_FALSE(p.web_on(a));
    EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
    EXPECT_TRUE(p.on(a, "mail-ip"));
}

// A new worker hasn't seen what the other node has stored: that one doesn't encourage it.
TEST(AnotherDisk, ThatThePeerDoesNotListIsNoReasonForANewWorkerToGiveWay) {
    Exchange p;
    p.c.conditions.fsync = {20 * ms, 20 * ms};
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    for (int i = 0; i < 50'000 && p.c.machine(a).stored->stores[2] != p.c.disk.id; ++i) p.run(ms / 10);
    p.c.power_cut(b);
    p.run(5 * s);
    p.c.kill_worker(a, 20 * ms);
    p.run(5 * s);
    p.c.conditions.store[at(a)].failing = true;
    p.c.power_on(b);
    p.c.resource_breaks(a, "web-server");
    p.run(30 * s);
    ASSERT_EQ(p.c.machine(b).stored->stores[2], 0u);
    ASSERT_FALSE(p.web_on(a));
    EXPECT_TRUE(p.on(a, "mail-ip"));
}

TEST(AnotherDisk, OfANodeThatIsAloneIsNoVote) {
    Exchange p;
    p.c.power_cut(b);
    p.run(5 * s);
    p.c.new_disk();
    p.c.go_to_new_disk(a);
    p.run(5 * s);
    EXPECT_FALSE(p.c.permitted(a));
    p.c.go_to_new_disk(b);
    p.c.power_on(b);
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(a)) << "both are there again, and need no disk for that";
    EXPECT_EQ(p.vote(), p.c.disk.id);
}

// Nobody has written to it yet, so it looks new; who goes on by itself must not wait for it.
TEST(AnotherDisk, ThatFailsIsNotNeededByWhoeverGoesOnByItself) {
    Exchange p;
    p.c.new_disk();
    for (auto n : {a, b}) p.c.go_to_new_disk(n);
    p.run(5 * s);
    ASSERT_EQ(p.vote(), p.c.disk.id);
    for (auto n : {a, b}) p.c.disk_fails(n, true);
    p.run(3 * s);
    p.c.leave(b);
    p.run(30 * s);
    ASSERT_EQ(p.c.machine(b).node, nullptr);
    EXPECT_TRUE(p.web_on(a));
}

TEST(AnotherDisk, IsNotTakenForTheOneBeforeUntilItIsRead) {
    Now const now{Instant{1'000'000'000}, 0, 0};
    Membership node({a, 11, 5, true}, {}, now);
    Effects out;
    node.advance(now, out);
    auto const read = std::find_if(out.begin(), out.end(), [](Effect const& e) { return std::holds_alternative<effect::DiskRead>(e); });
    ASSERT_NE(read, out.end());
    node.on_read(now, {.id = std::get<effect::DiskRead>(*read).id, .started = now.mono, .disk = 7}, out);
    ASSERT_TRUE(node.disk_usable() && node.disk_fresh() && node.disk_votes());
    node.disk_elsewhere(now);
    EXPECT_FALSE(node.disk_usable() || node.disk_fresh() || node.disk_votes());
}

ConfigPtr other_disk(Config const& from) {
    auto made = std::make_shared<Config>(from);
    made->hash[1] = 9;
    made->xml += " ";
    made->spec.quorum_disk = "/dev/other";
    return made;
}

TEST(AnotherDisk, IsAppliedByItselfAndWithBothNodesThere) {
    Exchange p;
    auto const order = [&](ConfigPtr config) {
        Command command{"", Verb::apply};
        command.config = std::move(config);
        p.order(a, command);
        return p.c.memory.commands.at(std::to_string(p.orders));
    };
    auto const& first = p.c.setup.config;
    auto with_more = std::make_shared<Config>(*other_disk(*first));
    with_more->spec.groups[1].resources.pop_back();
    EXPECT_EQ(order(with_more).outcome, Outcome::refused);
    EXPECT_EQ(order(other_disk(*first)).outcome, Outcome::done);
    EXPECT_EQ(p.c.machine(b).node->config()->spec.quorum_disk, "/dev/other");
    EXPECT_EQ(p.quorum(a), QuorumState::ok) << "the same disk by another name";
    EXPECT_TRUE(p.web_on(a));
    p.c.power_cut(b);
    p.run(5 * s);
    EXPECT_EQ(order(first).outcome, Outcome::refused);
    EXPECT_TRUE(p.web_on(a));
}

}  // namespace
