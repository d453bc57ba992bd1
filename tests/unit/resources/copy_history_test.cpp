// The stamps that reveal a copy's way back in time, and the proof before a move. The lab runs both with real servers.
#include "clusterd/core/model/copy_proof.hpp"
#include "resources/replication/copy_stamps.hpp"
#include "resources/replication/write_proof.hpp"

#include <gtest/gtest.h>

#include <unistd.h>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd {
namespace {

class StampedCopy : public testing::Test {
public:
    void SetUp() override {
        ASSERT_NE(mkdtemp(progress.directory.data()), nullptr);
        show_peer(CopyRole::replica, {});
    }
    void TearDown() override { std::filesystem::remove_all(progress.directory); }

    std::string file() const { return progress.directory + "/clusterd.stamp"; }
    void show_peer(CopyRole role, KnownStamps const& known) {
        cluster.peer.emplace().role = role;
        cluster.peer->attributes[copy_stamps_key] = known.text();
    }
    bool is_disputed(CopyRole role) {
        state.role = role;
        now = now + std::chrono::seconds(1);
        return !stamps.look(now, cluster, progress, state).empty();
    }
    KnownStamps shown() { return KnownStamps::parse(state.attributes[copy_stamps_key]); }
    KnownStamps change_data() {
        ++progress.changes;
        for (CopyStamp const before = shown().own; shown().own == before && !is_disputed(CopyRole::primary);)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        return shown();
    }

    CopyProgress progress{testing::TempDir() + "stamps-XXXXXX", geteuid()};
    CopyStamps stamps{"alpha", ""};
    CopyView cluster;
    CopyState state;
    Instant now{0};
};

TEST_F(StampedCopy, AnEarlierStampIsDisputedUntilItIsSettled) {
    KnownStamps const earlier = change_data();
    change_data();
    EXPECT_FALSE(is_disputed(CopyRole::stopped));
    std::ofstream(file()) << earlier.text();
    EXPECT_TRUE(is_disputed(CopyRole::stopped));
    EXPECT_TRUE(stamps.was_replaced_while_stopped());
    ASSERT_TRUE(stamps.settle(progress));
    EXPECT_FALSE(is_disputed(CopyRole::stopped));
}

TEST_F(StampedCopy, AStampThatWasOldFromTheStartShowsNobodysWork) {
    CopyStamp const own = change_data().own;
    show_peer(CopyRole::replica, {.peer = {own.series, own.count + 1}});
    CopyStamps after_boot{"alpha", ""};
    state.role = CopyRole::stopped;
    EXPECT_NE(after_boot.look(now, cluster, progress, state), "");
    EXPECT_FALSE(after_boot.was_replaced_while_stopped());
}

TEST_F(StampedCopy, AMissingStampOrThePeersProvesNothing) {
    CopyStamp const own = change_data().own;
    std::ofstream(file()) << KnownStamps{.own = {own.series + 2, 1}}.text();
    EXPECT_FALSE(is_disputed(CopyRole::stopped));
    std::filesystem::remove(file());
    EXPECT_FALSE(is_disputed(CopyRole::stopped));
}

TEST_F(StampedCopy, ThePeerRemembersWhatTheWholeMachineForgot) {
    CopyStamp const own = change_data().own;
    show_peer(CopyRole::replica, {.peer = own});
    EXPECT_FALSE(is_disputed(CopyRole::replica));
    show_peer(CopyRole::replica, {.peer = {own.series, own.count + 1}});
    EXPECT_TRUE(is_disputed(CopyRole::replica));
}

TEST_F(StampedCopy, AReplicaIsPreservedIfItsPrimaryHasSkippedAKnownStamp) {
    show_peer(CopyRole::primary, {.own = {7, 50}});
    EXPECT_FALSE(is_disputed(CopyRole::replica));
    show_peer(CopyRole::primary, {.own = {7, 70}, .resumed_from = 50, .resumed_at = 60});
    EXPECT_FALSE(is_disputed(CopyRole::replica));
    show_peer(CopyRole::primary, {.own = {7, 90}, .resumed_from = 69, .resumed_at = 80});
    EXPECT_TRUE(is_disputed(CopyRole::replica));
    EXPECT_TRUE(is_disputed(CopyRole::replica));
}

class ProvenMove : public testing::Test {
public:
    // Both drivers look a few times. The primary claims that the replica has confirmed everything.
    void pass(int seconds) {
        for (int look = 0; look < 4 * seconds; ++look) {
            now = now + std::chrono::milliseconds(250);
            CopyState replica;
            replica.streaming = peer_knows_proofs;
            replica.position = {"h", arrives ? end : 5};
            of_replica.complete(now, {false, primary, {}}, {.applied = replica.position.offset, .withholds_proof = compares},
                                replica);
            of_primary.before_look();
            primary = {};
            primary.role = CopyRole::primary;
            primary.position = {"h", end};
            primary.acknowledged = end;
            of_primary.complete(now, {true, replica, properties}, {.changes = end}, primary);
        }
    }
    bool delays_move() const { return primary.attributes.contains(copy_unproven_key); }

    std::future<Result<Done>> write() {
        written = {};
        if (can_write) written.set_value(Done{});
        if (can_write) ++end;
        return written.get_future();
    }

    bool arrives = true, can_write = true, peer_knows_proofs = true, compares = false;
    std::uint64_t end = 5;
    std::map<std::string, std::string> properties{{proof_wanted_key, "1"}};
    std::promise<Result<Done>> written;
    WriteProof of_primary{[this] { return write(); }};
    WriteProof of_replica{nullptr};
    CopyState primary;
    Instant now{0};
};

TEST_F(ProvenMove, EachMoveNeedsANewWrite) {
    pass(1);
    EXPECT_EQ(end, 6U);
    EXPECT_FALSE(delays_move());
    properties.clear();
    pass(1);
    EXPECT_TRUE(delays_move());
}

TEST_F(ProvenMove, AFalseConfirmationIsWithdrawn) {
    arrives = false;
    pass(20);
    EXPECT_TRUE(delays_move());
    EXPECT_FALSE(primary.acknowledged);
    arrives = true;
    pass(1);
    EXPECT_TRUE(primary.acknowledged);
}

TEST_F(ProvenMove, ItWaitsWhileTheReplicaComparesItsTables) {
    compares = true;
    pass(12);
    EXPECT_TRUE(delays_move());
    EXPECT_TRUE(primary.acknowledged);
    compares = false;
    pass(1);
    EXPECT_FALSE(delays_move());
}

TEST_F(ProvenMove, APrimaryThatCannotWriteMayLeave) {
    can_write = false;
    pass(4);
    EXPECT_FALSE(delays_move());
    EXPECT_TRUE(primary.acknowledged);
}

TEST_F(ProvenMove, AnOlderPeerIsNotAsked) {
    peer_knows_proofs = false;
    pass(1);
    EXPECT_FALSE(delays_move());
    EXPECT_EQ(end, 5U);
}

TEST_F(ProvenMove, AnIdleServerGetsOneWriteAnHour) {
    properties.clear();
    arrives = false;
    pass(3500);
    EXPECT_EQ(end, 5U);
    pass(300);
    EXPECT_EQ(end, 6U);
    EXPECT_FALSE(primary.acknowledged);
}

}  // namespace
}  // namespace clusterd
