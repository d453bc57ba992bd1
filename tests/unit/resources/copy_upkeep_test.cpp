// The exchange of settings between two drivers, and the estimate of the replay.
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_backlog.hpp"

#include "clusterd/platform/databases/postgres_own_settings.hpp"
#include "clusterd/wire/copies.hpp"
#include "resources/replication/look_pace.hpp"
#include "resources/replication/replay_meter.hpp"
#include "resources/replication/settings_exchange.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

class SettingsOfAPair : public ::testing::Test {
protected:
    static CopyState report(SettingsExchange& side, CopyRole role, CopyState const& peer) {
        CopyState state;
        state.role = role;
        state.following = role == CopyRole::replica;
        side.complete(peer.attributes, state);
        wire::Writer out;
        wire::write_copy(out, state);
        wire::Reader in(out.view());
        wire::read_copy(in, state);
        return state;
    }

    void exchange(int rounds) {
        for (; rounds > 0; --rounds) {
            now = now + std::chrono::seconds(1);
            of_primary = report(primary, CopyRole::primary, of_replica);
            replica.receive(of_primary.attributes, now, [this](SharedSettings const& given) {
                taken.push_back(given);
                return outcome;
            });
            of_replica = report(replica, CopyRole::replica, of_primary);
        }
    }

    void SetUp() override { exchange(1); }

    SettingsExchange primary, replica;
    CopyState of_primary, of_replica;
    std::vector<SharedSettings> taken;
    Result<Done> outcome = Done{};
    Instant now{0};
};

TEST_F(SettingsOfAPair, AChangeDuringTheTransferArrivesWholeAndOnce) {
    primary.offer({{"file", std::string(50'000, 'a')}});
    exchange(3);
    SharedSettings const newer{{"file", std::string(50'000, '\x80')}, {"password", std::string("a\0b", 3)}};
    primary.offer(newer);
    EXPECT_TRUE(primary.peer_is_behind(of_replica.attributes));
    exchange(20);
    EXPECT_EQ(taken, std::vector<SharedSettings>{newer});
    EXPECT_FALSE(primary.peer_is_behind(of_replica.attributes));
    EXPECT_EQ(of_primary.attributes.size(), 1U);
}

TEST_F(SettingsOfAPair, AFailureIsShownAndRepeatedButDelaysNoMove) {
    outcome = Error{"the disk is full"};
    primary.offer({{"name", "value"}});
    exchange(10);
    EXPECT_NE(of_replica.warning.find("the disk is full"), std::string::npos);
    EXPECT_FALSE(primary.peer_is_behind(of_replica.attributes));
    outcome = Done{};
    exchange(5);
    EXPECT_EQ(of_replica.warning, "");
}

TEST_F(SettingsOfAPair, AnOlderPeerIsNotAwaitedAndTooMuchIsReported) {
    primary.offer({{"name", "value"}});
    EXPECT_FALSE(primary.peer_is_behind({}));
    primary.offer({{"name", std::string(largest_shared_settings, 'a')}});
    exchange(3);
    EXPECT_TRUE(taken.empty());
    EXPECT_NE(of_primary.warning.find("1 MiB"), std::string::npos);
}

TEST(PostgresOwnSettings, AreSeparatedInAnySpelling) {
    auto const parts = divide_postgres_settings("# note\n Primary_Conninfo='x'\nwork_mem = '1MB'\nrecovery_target_time 'y'");
    EXPECT_EQ(parts.shared, "work_mem = '1MB'\n");
    EXPECT_EQ(parts.own, " Primary_Conninfo='x'\nrecovery_target_time 'y'\n");
}

TEST(ReplayMeter, IsSilentUnlessTheReplayFallsBehind) {
    constexpr std::uint64_t step = 10'000'000;
    ReplayMeter quick;
    ReplayMeter slow;
    CopyProperties of_quick;
    CopyProperties of_slow;
    for (unsigned second = 1; second <= 10; ++second) {
        Instant const now = Instant{0} + std::chrono::seconds(second);
        of_slow.clear();
        quick.observe(now, second * step, second * step - 1000, of_quick);
        slow.observe(now, 2 * step * second, step * second, of_slow);
    }
    EXPECT_TRUE(of_quick.empty());
    EXPECT_EQ(copy_number(of_slow, replay_bytes_key), 10 * step);
    EXPECT_EQ(copy_number(of_slow, replay_ms_key), 9999U);
    EXPECT_EQ(copy_number(of_slow, replay_lag_ms_key), 4000U);
    EXPECT_TRUE(of_slow.contains(copy_applying_key));

    of_slow.clear();
    slow.observe(Instant{0} + std::chrono::seconds(11), 20 * step, 10 * step, of_slow);
    EXPECT_FALSE(of_slow.contains(copy_applying_key)) << "only the promotion ends what blocks a replay";
}

TEST(LookPace, OnlyACalmServerIsReadLessOften) {
    auto const looks_in_ten_seconds = [](bool loss_is_bounded, CopyState const& state, bool view_changes,
                                         std::string const& orders = {}) {
        LookPace pace(std::chrono::seconds(loss_is_bounded ? 2 : 0));
        pace.disturb(Instant{0});
        int looks = 0;
        for (int tenth = 0; tenth < 200; ++tenth) {
            Instant const now = Instant{0} + std::chrono::milliseconds(100 * tenth);
            if (!pace.is_due(now, {.owner = view_changes && tenth % 20 < 10})) continue;
            pace.looked(now, state, {.orders = orders});
            looks += tenth >= 100 ? 1 : 0;
        }
        return looks;
    };
    CopyState primary;
    primary.role = CopyRole::primary;
    EXPECT_EQ(looks_in_ten_seconds(false, primary, false), 100) << "without a replica";
    primary.acknowledged = 1;
    EXPECT_EQ(looks_in_ten_seconds(false, primary, false), 20);
    EXPECT_EQ(looks_in_ten_seconds(true, primary, false), 100);
    EXPECT_EQ(looks_in_ten_seconds(false, primary, true), 100);
    EXPECT_EQ(looks_in_ten_seconds(true, primary, false, "none"), 100) << "the replica is not at the primary's position";
    primary.position.offset = 1;
    EXPECT_LE(looks_in_ten_seconds(false, primary, false, "none"), 4);
    EXPECT_NEAR(looks_in_ten_seconds(true, primary, false, "none"), 17, 1);
}

}  // namespace
}  // namespace clusterd
