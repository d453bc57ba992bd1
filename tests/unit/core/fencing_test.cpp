// When a lost node is switched off, by which device, and what an answer counts for. The takeover itself is the simulator's to try.
#include "tests/unit/core/policy_world.hpp"

#include "clusterd/core/membership/fencing.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::policy;
using ::testing::HasSubstr;

FenceSpec device(std::string name, NodeIndex node, bool always = false) {
    FenceSpec f;
    f.node = node;
    f.device.name = std::move(name);
    f.always = always;
    return f;
}

// beta is lost, and owns a group that waits for a fence.
struct Lost {
    explicit Lost(std::vector<FenceSpec> devices) : spec(spec_of({group("db", {resource("disk")})})) {
        spec.groups[0].resources[0].attributes["protection"] = "fence";
        spec.fences = std::move(devices);
        decision.groups["db"].owner = b;
        decision.groups["db"].wanted_online = true;
    }
    std::vector<std::string> asked() {
        Effects out;
        fencing.observe(at_time(now), {spec, &decision, b, alone, spec.timing.permit_with_drift(), certain, lost, leaving, nullptr, patient_until}, out);
        std::vector<std::string> names;
        for (auto const& e : out)
            if (auto const* f = std::get_if<effect::Fence>(&e)) names.push_back(f->device), id = f->id;
        return names;
    }
    bool answers(bool ok, std::string const& by) {
        Effects out;
        return fencing.done(at_time(now), {id, by, ok, "no route"}, spec, out);
    }
    Spec spec;
    Decision decision;
    Fencing fencing;
    Instant alone = at_time(0s).mono;
    Duration now = 1s;
    bool certain = false, lost = true, leaving = false;
    Instant patient_until = long_ago;
    std::uint64_t id = 0;
};

using Names = std::vector<std::string>;

TEST(Fencing, AsksOnceAndBelievesTheAnswer) {
    Lost w({device("power-alpha", a), device("power-beta", b)});
    EXPECT_EQ(w.asked(), Names{"power-beta"});
    EXPECT_EQ(w.asked(), Names{}) << "it is under way";
    EXPECT_TRUE(w.answers(true, "power-beta"));
    EXPECT_FALSE(w.answers(true, "power-beta")) << "once";
    w.certain = true;
    EXPECT_EQ(w.asked(), Names{});
}

TEST(Fencing, WhoIsHeardHasTheTimeToStopByItself) {
    Lost w({device("power-beta", b, true)});
    w.patient_until = at_time(3s).mono;
    EXPECT_EQ(w.asked(), Names{});
    w.now = 3s;
    EXPECT_EQ(w.asked(), Names{"power-beta"});
    Lost ordered({device("power-beta", b)});
    ordered.patient_until = at_time(3s).mono;
    EXPECT_EQ(ordered.asked(), Names{});
    ordered.fencing.order();
    EXPECT_EQ(ordered.asked(), Names{"power-beta"}) << "an operator isn't kept waiting";
}

TEST(Fencing, AStorageDeviceIsAskedOnlyAfterThePeersPermit) {
    FenceSpec scsi = device("scsi", b);
    scsi.device.attributes["cuts"] = "storage";
    Lost w({device("ipmi", b), scsi});
    w.now = 10ms;
    EXPECT_EQ(w.asked(), Names{"ipmi"}) << "a power device doesn't wait";
    EXPECT_FALSE(w.answers(false, "ipmi"));
    w.fencing.order();
    w.now = w.spec.timing.permit_with_drift();
    EXPECT_EQ(w.asked(), Names{}) << "not even for an operator";
    EXPECT_EQ(w.fencing.next_wakeup(), forever);
    w.now += 1ms;
    EXPECT_EQ(w.asked(), Names{"scsi"});
    EXPECT_TRUE(w.answers(true, "scsi"));
}

TEST(Fencing, IsInVainOnceEveryDeviceHasFailed) {
    Lost w({device("ipmi", b), device("outlet", b)});
    w.asked();
    EXPECT_FALSE(w.answers(false, "ipmi"));
    EXPECT_FALSE(w.fencing.in_vain());
    w.asked();
    EXPECT_FALSE(w.answers(false, "outlet"));
    EXPECT_TRUE(w.fencing.in_vain());
    w.now += 10s;
    w.asked();
    EXPECT_TRUE(w.answers(true, "ipmi"));
    EXPECT_FALSE(w.fencing.in_vain());
}

TEST(Fencing, TriesEachDeviceAndBeginsAnewAfterAWhile) {
    Lost w({device("ipmi", b), device("outlet", b)});
    EXPECT_EQ(w.asked(), Names{"ipmi"});
    EXPECT_FALSE(w.answers(false, "ipmi"));
    EXPECT_EQ(w.asked(), Names{"outlet"});
    EXPECT_FALSE(w.answers(false, "outlet"));
    EXPECT_THAT(text_of(w.fencing.problem()), HasSubstr("outlet could not power beta off: no route"));
    EXPECT_EQ(w.asked(), Names{}) << "not at once";
    w.now += 10s;
    EXPECT_EQ(w.asked(), Names{"ipmi"});
}

TEST(Fencing, ATryThatNobodyWaitsForAnyMoreWakesNobodyUp) {
    Lost w({device("ipmi", b)});
    EXPECT_EQ(w.asked(), Names{"ipmi"});
    EXPECT_FALSE(w.answers(false, "ipmi"));
    EXPECT_EQ(w.fencing.next_wakeup(), at_time(11s).mono);
    w.spec.groups.clear();  // another configuration
    w.now += 10s;
    EXPECT_EQ(w.asked(), Names{});
    EXPECT_EQ(w.fencing.next_wakeup(), forever);
    EXPECT_FALSE(w.fencing.problem());
}

TEST(Fencing, LeavesANodeAloneThatNobodyWaitsFor) {
    Lost w({device("power-beta", b)});
    w.spec.groups[0].resources[0].attributes = {};
    EXPECT_EQ(w.asked(), Names{});
    w.fencing.order();
    EXPECT_EQ(w.asked(), Names{"power-beta"}) << "an operator's word";
    Lost always({device("power-beta", b, true)});
    always.spec.groups.clear();
    EXPECT_EQ(always.asked(), Names{"power-beta"});
    Lost stopped({device("power-beta", b, true)});
    stopped.lost = false;
    EXPECT_EQ(stopped.asked(), Names{"power-beta"}) << "a group of it waits for that";
    Lost in_maintenance({device("power-beta", b, true)});
    in_maintenance.lost = false;
    in_maintenance.spec.groups.clear();
    EXPECT_EQ(in_maintenance.asked(), Names{}) << "it was stopped, not lost";
}

TEST(Fencing, SwitchesNobodyOffForAGroupThatThisNodeWouldNotStart) {
    Lost unwanted({device("power-beta", b)}), paused = unwanted, stopped = unwanted;
    unwanted.decision.groups["db"].wanted_online = false;
    EXPECT_EQ(unwanted.asked(), Names{});
    paused.decision.paused[at(a)] = true;
    EXPECT_EQ(paused.asked(), Names{});
    stopped.leaving = true;
    EXPECT_EQ(stopped.asked(), Names{}) << "both are being stopped";
    stopped.leaving = false;
    EXPECT_EQ(stopped.asked(), Names{"power-beta"});
}

TEST(Fencing, WithoutAPermitNobodysPowerIsCut) {
    Lost w({device("power-beta", b)});
    w.alone = long_ago;
    EXPECT_EQ(w.asked(), Names{});
}

TEST(Fencing, AnAnswerOfAnotherTimeAsAloneIsNone) {
    Lost w({device("power-beta", b)});
    EXPECT_EQ(w.asked(), Names{"power-beta"});
    std::uint64_t const old = w.id;
    w.alone = at_time(5s).mono;
    w.now = 6s;
    EXPECT_EQ(w.asked(), Names{"power-beta"}) << "asked anew";
    w.id = old;
    EXPECT_FALSE(w.answers(true, "power-beta"));
}

}  // namespace
