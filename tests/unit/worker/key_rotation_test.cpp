// A change of the key with all that uses it: two ends with real links, channel, key files and quorum disk, which send heartbeats all the while.
#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/programs/worker/peer/key_change.hpp"
#include "tests/unit/link/pair.hpp"
#include "tests/unit/link/test_loop.hpp"
#include "tests/unit/quorum/support.hpp"

#include "clusterd/adapters/quorum/quorum.hpp"

#include <gmock/gmock.h>

#include <filesystem>

namespace clusterd {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using test::TestLoop;

struct Node {
    Node(TestLoop& l, Spec const& spec, NodeIndex me, std::string const& directory, std::string const& disk, Incarnation incarnation)
        : loop(l), self(me), key_file(directory + "/key"), keys(*load_keys(key_file)) {
        links = std::make_unique<Links>(loop, spec, self, keys.key, Links::Callbacks{[this](Heartbeat const&, int) { ++heard; }, [](Severity, Reason const&) {}});
        Replica::Callbacks c;
        c.up = [this](Incarnation) { if (change) change->peer_up(); };
        c.down = [this](std::string const&) { if (change) change->peer_down(); };
        c.message = [](SyncMessage const&) {};
        c.aux = [this](std::string const& line) { change->take(line); };
        replica = std::make_unique<Replica>(loop, spec, self, incarnation, keys.key, std::move(c));
        quorum = std::make_unique<QuorumDisk>(QuorumDisk::Options{.path = disk, .cluster = spec.cluster, .self = self, .key = keys.key, .lock_dir = directory, .parse_config = test::parse,
                                                                  .on_event = [this](Event const& e) { if (auto const* done = std::get_if<event::CycleDone>(&e)) cycles.push_back(*done); }},
                                              loop);
        change = std::make_unique<KeyChange>(loop, self, "the other", key_file, keys,
                                             KeyChange::Callbacks{.use = [this](KeyRing const& k) { keys = k; links->use_keys(k); replica->use_keys(k); },
                                                                  .use_on_disk = [this](KeyRing const& k, auto sealed) { quorum->use_keys(k, std::move(sealed)); },
                                                                  .tell = [this](std::string const& line) { if (replica->up()) replica->send_aux(line); },
                                                                  .note = [this](Severity, Reason const& reason) { notes.push_back(text_of(reason)); }});
    }
    void beat() {
        Heartbeat h;
        h.from = self;
        h.incarnation = self == NodeIndex::a ? 101 : 202;
        links->send(h);
        ++sent;
    }
    std::string cycle(std::uint64_t beat_number) {
        cycles.clear();
        quorum->cycle(beat_number, test::slot_of(self == NodeIndex::a ? 101 : 202, beat_number));
        if (!loop.run_until([this] { return !cycles.empty(); })) return "it never ended";
        return cycles.front().ok ? "" : cycles.front().error;
    }
    TestLoop& loop;
    NodeIndex self;
    std::string key_file;
    KeyRing keys;
    int sent = 0, heard = 0;
    std::vector<std::string> notes;
    std::vector<event::CycleDone> cycles;
    std::unique_ptr<Links> links;
    std::unique_ptr<Replica> replica;
    std::unique_ptr<QuorumDisk> quorum;
    std::unique_ptr<KeyChange> change;
};

struct KeyRotation : ::testing::Test {
    void SetUp() override {
        test::make_disk(disk, spec.cluster);
        for (char const* name : {"/a", "/b"}) std::filesystem::create_directory(dir.path() + name);
        ASSERT_TRUE(write_key(dir / "a/key"));
        std::filesystem::copy_file(dir / "a/key", dir / "b/key");
        start(a, NodeIndex::a), start(b, NodeIndex::b);
        ASSERT_TRUE(both_joined());
    }
    void start(std::unique_ptr<Node>& node, NodeIndex self) {
        node = std::make_unique<Node>(loop, spec, self, dir / (self == NodeIndex::a ? "a" : "b"), disk, ++incarnation);
    }
    bool both_joined() {
        return loop.run_until([&] { return a->replica->up() && b->replica->up(); });
    }
    // A heartbeat of each at every turn of the loop.
    bool run_with_heartbeats(std::function<bool()> const& done) {
        return loop.run_until([&] {
            Instant const now = loop.now().mono;
            if (now - last > 2ms) last = now, a->beat(), b->beat();
            return done();
        });
    }
    bool one_key() const { return !a->keys.two() && !b->keys.two() && a->keys.key == b->keys.key; }

    TestLoop loop;
    Spec spec = test::pair_spec(false, "shop");
    test::TempDir dir;
    std::string disk = dir / "disk";
    Incarnation incarnation = 0;
    Instant last = long_ago;
    std::unique_ptr<Node> a, b;
};

TEST_F(KeyRotation, LosesNoHeartbeatAndNothingOnTheQuorumDisk) {
    ASSERT_EQ(a->cycle(1), "");
    ASSERT_EQ(b->cycle(1), "");
    for (int turn = 0; turn < 3; ++turn) {
        Key const old = a->keys.key;
        Node& asked = turn % 2 == 0 ? *a : *b;
        ASSERT_TRUE(run_with_heartbeats([&] { return static_cast<bool>(asked.change->begin()); }));
        EXPECT_THAT(asked.change->begin().error(), HasSubstr("already"));
        ASSERT_TRUE(run_with_heartbeats([&] { return a->keys.key != old && one_key(); }));
        for (Node* n : {a.get(), b.get()}) {
            EXPECT_EQ(*load_keys(n->key_file), n->keys);
            EXPECT_FALSE(n->change->info(long_ago).changing);
        }
        KeyRing const before{old};
        EXPECT_EQ(quorum_show(disk, &before)->slots[0].state, SlotView::State::bad) << "the old key opens nothing";
        EXPECT_EQ(quorum_show(disk, &a->keys)->slots[0].state, SlotView::State::ok);
        EXPECT_EQ(quorum_show(disk, &a->keys)->slots[1].state, SlotView::State::ok);
    }
    ASSERT_TRUE(loop.run_until([&] { return a->heard == b->sent && b->heard == a->sent; })) << a->heard << " of " << b->sent << ", " << b->heard << " of " << a->sent;
    EXPECT_EQ(a->cycle(2), "");
    EXPECT_EQ(b->cycle(2), "");
}

TEST_F(KeyRotation, GoesOnAfterANodeWasAwayInItsMiddle) {
    Key const old = a->keys.key;
    ASSERT_TRUE(loop.run_until([&] { return static_cast<bool>(a->change->begin()); }));
    ASSERT_TRUE(loop.run_until([&] { return a->keys.two(); }));
    b.reset();  // wherever it was
    ASSERT_TRUE(loop.run_until([&] { return a->change->warning(long_ago).find("when the other is back") != std::string::npos; })) << a->change->warning(long_ago);
    EXPECT_FALSE(a->change->begin());
    a.reset();
    start(a, NodeIndex::a);
    start(b, NodeIndex::b);
    ASSERT_TRUE(run_with_heartbeats([&] { return a->keys.key != old && one_key(); }));
}

TEST_F(KeyRotation, ANodeWhoseFileWasSetBackIsNamed) {
    std::filesystem::copy_file(b->key_file, dir / "backup");
    test::write_bytes(disk, 0, "no disk of ours");  // so that it stays in its middle
    ASSERT_TRUE(loop.run_until([&] { return static_cast<bool>(a->change->begin()); }));
    ASSERT_TRUE(loop.run_until([&] { return a->keys.stage == KeyStage::changed && b->keys.stage == KeyStage::changed; }));
    EXPECT_THAT(a->change->info(long_ago).changing, true);
    b.reset();
    std::filesystem::copy_file(dir / "backup", dir / "b/key", std::filesystem::copy_options::overwrite_existing);
    start(b, NodeIndex::b);
    test::make_disk(disk, spec.cluster, true);
    ASSERT_TRUE(run_with_heartbeats([&] { return a->change->warning(a->links->other_key_heard()).find("node's key file was restored") != std::string::npos; }))
        << a->change->warning(a->links->other_key_heard());
    // What it says helps.
    b.reset();
    std::filesystem::copy_file(a->key_file, dir / "b/key", std::filesystem::copy_options::overwrite_existing);
    start(b, NodeIndex::b);
    ASSERT_TRUE(run_with_heartbeats([&] { return one_key(); }));
}

TEST_F(KeyRotation, IsRefusedWhileTheOtherNodeIsAway) {
    ASSERT_TRUE(loop.run_until([&] { return !a->change->info(long_ago).changing && a->replica->up(); }));
    b.reset();
    ASSERT_TRUE(loop.run_until([&] { return !a->replica->up(); }));
    EXPECT_THAT(a->change->begin().error(), HasSubstr("would exclude that node"));
}

}  // namespace
}  // namespace clusterd
