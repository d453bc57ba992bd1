// Compares a pair that rests with one that sends at every interval (protocol.md, "The pace of heartbeats").
#include "clusterd/core/membership/heartbeat_pace.hpp"
#include "tests/sim/scenario.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

namespace clusterd::sim::rests {
namespace {

constexpr Ns interval = 20 * ms;  // Of the profile `fast`.
constexpr std::array both_nodes{NodeIndex::a, NodeIndex::b};
enum class Pace : std::uint8_t { steady, resting };

struct IdlePair : Cluster {
    explicit IdlePair(Pace pace, Ns phase = 0, std::uint64_t seed = 1, Ns starts_apart = 7 * ms)
        : Cluster({.config = sample_config(timing_of("fast"), nullptr), .seed = seed, .carries_cues = pace == Pace::resting}) {
        conditions.delay = {ms / 10, ms / 10};
        power_on(NodeIndex::a);
        pass(starts_apart);
        power_on(NodeIndex::b);
        pass(2200 * ms + phase);
        first_term = machine(NodeIndex::a).resume.joined_term;
        EXPECT_EQ(is_resting(), pace == Pace::resting);
    }

    void pass(Ns time) { run_until(now + time); }

    bool is_resting() {
        std::uint64_t const before = memory.probes["a heartbeat announced a rest"];
        pass(4 * interval);
        return memory.probes["a heartbeat announced a rest"] >= before + 4;
    }

    bool is_in_first_term() const {
        return std::ranges::all_of(machines, [this](Machine const& each) {
            return each.resume.role == Role::joined && each.resume.joined_term == first_term;
        });
    }

    Ns time_until(std::function<bool()> const& done) {
        Ns const began = now;
        while (!done() && now < began + 2000 * ms) pass(ms / 10);
        EXPECT_TRUE(done());
        return now - began;
    }

    Ns permit_left(NodeIndex node) const { return (machine(node).permit_end - clock(node)).count(); }

    Ns least_permit_during(Ns time) {
        Ns least = never;
        for (Ns const end = now + time; now < end; pass(ms / 20))
            least = std::min({least, permit_left(NodeIndex::a), permit_left(NodeIndex::b)});
        return least;
    }

    Term first_term = 0;
};

using Disturbance = std::function<void(IdlePair&, NodeIndex, bool begins)>;

bool survives(IdlePair&& pair, Disturbance const& disturb, NodeIndex node, Ns length) {
    disturb(pair, node, true);
    pair.pass(length);
    disturb(pair, node, false);
    pair.pass(10 * interval);
    return pair.is_in_first_term();
}

// The longest disturbance after which neither node suspects its peer, whenever it begins.
Ns tolerance(Pace pace, Disturbance const& disturb) {
    Ns length = 4 * interval;
    for (NodeIndex const node : both_nodes)
        for (Ns phase = 0; phase < 2 * interval; phase += 3 * ms)
            while (length > 0 && !survives(IdlePair(pace, phase), disturb, node, length)) length -= 2 * ms;
    return length;
}

// With --gtest_output, the report has both figures.
template <class Measure>
auto resting_minus_steady(Measure measure) {
    auto const steady = measure(Pace::steady), resting = measure(Pace::resting);
    testing::Test::RecordProperty("steady", std::to_string(steady));
    testing::Test::RecordProperty("resting", std::to_string(resting));
    return resting - steady;
}

void expect_same_tolerance(Disturbance const& disturb) {
    EXPECT_GE(resting_minus_steady([&](Pace pace) { return tolerance(pace, disturb); }), 0);
}

TEST(Rests, SaveAThirdOfTheSteps) {
    auto const steps_in_a_second = [](Pace pace) {
        IdlePair pair(pace);
        std::uint64_t const before = pair.steps;
        pair.pass(1000 * ms);
        return static_cast<int>(pair.steps - before);
    };
    EXPECT_LE(resting_minus_steady(steps_in_a_second), -45);
}

TEST(Rests, BeginAlthoughHeartbeatsCross) {
    EXPECT_TRUE(IdlePair(Pace::resting, 0, 1, 0).is_resting());
}

TEST(Rests, LeaveAsMuchOfThePermit) {
    EXPECT_GE(resting_minus_steady([](Pace pace) { return IdlePair(pace).least_permit_during(500 * ms); }), -ms / 20);
}

TEST(Rests, TolerateAsLongAStall) {
    expect_same_tolerance([](IdlePair& pair, NodeIndex node, bool begins) { begins ? pair.freeze(node, false) : pair.thaw(node); });
}

TEST(Rests, TolerateAsLongAnOutageInOneDirection) {
    expect_same_tolerance([](IdlePair& pair, NodeIndex node, bool begins) { pair.cut(node, begins); });
}

TEST(Rests, TolerateAsLongAnOutage) {
    expect_same_tolerance([](IdlePair& pair, NodeIndex, bool begins) { pair.conditions.loss = begins ? 1 : 0; });
}

TEST(Rests, TolerateSuddenPacketLossAsWell) {
    auto const suspicions = [](Pace pace) {
        auto const lose = [](IdlePair& pair, NodeIndex, bool begins) { pair.conditions.loss = begins ? 0.5 : 0; };
        int count = 0;
        for (int seed = 1; seed <= 120; ++seed)
            count += survives(IdlePair(pace, seed % 40 * ms, seed), lose, NodeIndex::a, 7 * interval) ? 0 : 1;
        return count;
    };
    EXPECT_LE(resting_minus_steady(suspicions), 0);
}

TEST(Rests, DelayNoTakeover) {
    auto const slowest_takeover = [](Pace pace) {
        Ns slowest = 0;
        for (Ns phase = 0; phase < 2 * interval; phase += 4 * ms) {
            IdlePair pair(pace);
            Instant const heard = pair.machine(NodeIndex::b).resume.r_last;
            pair.time_until([&] { return pair.machine(NodeIndex::b).resume.r_last != heard; });
            pair.pass(ms + phase);
            pair.power_cut(NodeIndex::a);
            slowest = std::max(slowest, pair.time_until([&] { return pair.active(NodeIndex::b, "web-ip"); }));
        }
        return slowest;
    };
    EXPECT_LE(resting_minus_steady(slowest_takeover), ms / 5) << "the confirmation arrives one round trip after the call";
}

TEST(Rests, KeepTheRequiredTimingRule) {
    Timing const timing = timing_of("fast");
    for (NodeIndex const node : both_nodes) {
        IdlePair pair(Pace::resting);
        pair.power_cut(other(node));
        pair.time_until([&] { return pair.machine(node).resume.role == Role::seeking; });
        EXPECT_GE(pair.permit_left(node), (timing.permit - timing.suspect - timing.heartbeat).count() - ms / 10);
    }
}

TEST(Rests, EndAtTheFirstMissAndBeginAgain) {
    IdlePair pair(Pace::resting);
    pair.conditions.loss = 1;
    pair.pass(3 * interval);
    pair.conditions.loss = 0;
    pair.pass(interval);
    EXPECT_FALSE(pair.is_resting());
    pair.pass(55 * interval);
    EXPECT_TRUE(pair.is_resting());
    EXPECT_TRUE(pair.is_in_first_term());
}

TEST(Rests, DelayNoNews) {
    for (Ns phase = 0; phase < 2 * interval; phase += 4 * ms) {
        IdlePair pair(Pace::resting, phase);
        Node const &first = *pair.machine(NodeIndex::a).node, &second = *pair.machine(NodeIndex::b).node;
        DecisionId const before = second.stored_id();
        pair.command(NodeIndex::a, {"1", Verb::move, "web"});
        pair.time_until([&] { return second.stored_id() != before; });
        EXPECT_LE(pair.time_until([&] { return first.peer_newest() != before; }), interval);
    }
}

TEST(Rests, EndWhenThePeerIsDowngradedInPlace) {
    for (NodeIndex const node : both_nodes) {
        IdlePair pair(Pace::resting);
        pair.upgrade(node, interval);
        pair.setup.carries_cues = false;
        pair.pass(10 * interval);
        EXPECT_GE(pair.least_permit_during(2000 * ms), timing_of("fast").permit.count() - 2 * interval);
        EXPECT_TRUE(pair.is_in_first_term());
    }
}

TEST(Rests, AreNotAllowedWhereTheyWouldCostTime) {
    Spec spec;
    for (char const* profile : {"default", "fast", "wan"}) EXPECT_TRUE(allows_rests(spec, timing_of(profile)));
    EXPECT_FALSE(allows_rests(spec, timing_of("ultra")));
    spec.tiebreaker.kind = TiebreakerSpec::Kind::gateway;
    EXPECT_FALSE(allows_rests(spec, spec.timing));
    spec.tiebreaker = {};
    spec.fences.emplace_back();
    EXPECT_FALSE(allows_rests(spec, spec.timing));
}

}  // namespace
}  // namespace clusterd::sim::rests
