// Two nodes look at the quorum disk that is to come, each with a real file.
#include "clusterd/programs/worker/votes/next_disk.hpp"
#include "tests/unit/link/test_loop.hpp"
#include "tests/unit/quorum/support.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct Node {
    Node(test::TestLoop& loop, NodeIndex self, std::string lock_dir, std::string name, std::string peer)
        : next(loop, std::move(name), std::move(peer),
               {.open = [this, &loop, self, lock_dir](QuorumPlace const& place) {
                    return std::make_unique<QuorumDisk>(QuorumDisk::Options{.path = place.path, .cluster = "shop", .self = self, .key = test::key_of(1), .lock_dir = lock_dir, .parse_config = test::parse,
                                                                            .on_event = [this](Event e) { if (!next.take(e)) events.push_back(std::move(e)); }, .only_look = true},
                                                        loop);
                },
                .tell = [this](std::string const& line) { if (other) other->take(line); },
                .told = [this] { ++told; }}) {}
    NextDisk next;
    NextDisk* other = nullptr;
    int told = 0;
    std::vector<Event> events;  // that are the core's
};

struct TwoNodes : ::testing::Test {
    test::TempDir dir;
    test::TestLoop loop;
    Node a{loop, NodeIndex::a, made("a"), "alpha", "beta"}, b{loop, NodeIndex::b, made("b"), "beta", "alpha"};
    QuorumPlace const place{dir / "new", {}};

    void SetUp() override { a.other = &b.next, b.other = &a.next; }
    std::string made(char const* name) {
        std::filesystem::create_directory(dir / name);
        return dir / name;
    }
    std::vector<QuorumSeen> look() {
        auto seen = a.next.look(place, true, false);
        loop.run_until([&] { return seen || (seen = a.next.look(place, false, false)); });
        return seen.value_or(std::vector<QuorumSeen>{});
    }
};

TEST_F(TwoNodes, WhatBothReadIsAtHandWhenItCounts) {
    StoreId const disk = test::make_disk(place.path, "shop").disk;
    EXPECT_EQ(look(), (std::vector<QuorumSeen>{{"alpha", place.path, disk, ""}, {"beta", place.path, disk, ""}}));
    EXPECT_GT(a.told, 0);
    for (Node* node : {&a, &b}) {
        EXPECT_FALSE(node->next.give({dir / "another", {}}));
        auto const given = node->next.give(place);
        ASSERT_TRUE(given);
        EXPECT_FALSE(node->next.give(place)) << "it is somebody else's now";
        EXPECT_THAT(node->events, IsEmpty());
        given->cycle(1, test::slot_of(1, 1));
        given->read(2);
        ASSERT_TRUE(loop.run_until([&] { return node->events.size() == 2; }));
        EXPECT_THAT(std::get<event::CycleDone>(node->events[0]).error, HasSubstr("records have been read")) << "who asks may mean the disk of before";
        EXPECT_EQ(std::get<event::DiskReadDone>(node->events[1]).disk, disk);
    }
}

TEST_F(TwoNodes, WhatCantBeReadIsSaidAndLookedAtAnewWhenAskedAgain) {
    auto const without = look();
    ASSERT_EQ(without.size(), 2u);
    EXPECT_THAT(without[1].error, HasSubstr("No such file"));
    EXPECT_FALSE(a.next.give(place));
    StoreId const disk = test::make_disk(place.path, "shop").disk;
    auto const with = look();
    ASSERT_EQ(with.size(), 2u);
    EXPECT_EQ(with[1].disk, disk) << with[1].error;
}

TEST_F(TwoNodes, OneThatSaysNothingIsNamed) {
    a.other = nullptr;
    test::make_disk(place.path, "shop");
    EXPECT_FALSE(a.next.look(place, true, false));
    ASSERT_TRUE(loop.run_until([&] { return a.told > 0; }));
    EXPECT_FALSE(a.next.look(place, false, false));
    auto const seen = a.next.look(place, false, true);
    ASSERT_TRUE(seen);
    EXPECT_NE(seen->front().disk, 0u);
    EXPECT_THAT(seen->back().error, HasSubstr("did not report"));
}

TEST_F(TwoNodes, OneQuestionAtATime) {
    QuorumPlace const another{dir / "another", {}};
    EXPECT_FALSE(a.next.look(place, true, false));
    EXPECT_FALSE(b.next.look(another, true, false)) << "alpha is busy with the other one";
    ASSERT_TRUE(loop.run_until([&] { return a.next.look(place, false, false).has_value(); })) << "beta has an operator, too, and says so";
    EXPECT_THAT(a.next.look(place, false, false)->back().error, HasSubstr("Try again"));
    ASSERT_TRUE(loop.run_until([&] { return b.next.look(another, false, false).has_value(); }));
    EXPECT_THAT(b.next.look(another, false, false)->back().error, HasSubstr("Try again"));
    EXPECT_FALSE(b.next.look(place, true, false));
    EXPECT_FALSE(a.next.look(place, true, false)) << "both ask the same";
    ASSERT_TRUE(loop.run_until([&] { return a.next.look(place, false, false) && b.next.look(place, false, false); }));
    EXPECT_THAT(b.next.look(place, false, false)->back().error, HasSubstr("No such file"));
    EXPECT_FALSE(a.next.look(another, true, false));
    EXPECT_THAT(a.next.look(place, false, false)->front().error, HasSubstr("Try again")) << "who waited for the first";
}

TEST_F(TwoNodes, OtherLinesAndEventsAreNobodysHere) {
    EXPECT_FALSE(a.next.take(std::string("ready?")));
    EXPECT_TRUE(a.next.take(std::string("quorum-disk? {}")));
    EXPECT_TRUE(a.next.take(std::string("quorum-disk nonsense")));
    EXPECT_FALSE(a.next.take(Event(event::DiskReadDone{.id = 1})));
    EXPECT_FALSE(a.next.take(Event(event::Tick{})));
    EXPECT_THAT(b.events, IsEmpty());
}

}  // namespace
}  // namespace clusterd
