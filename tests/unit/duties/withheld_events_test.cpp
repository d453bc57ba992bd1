// The duties that stand between an event and the core: each event that they withhold ends exactly once, and by its deadline.
#include "clusterd/features/update/model/data_versions.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/unit/duties/duty_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>
#include <thread>

namespace clusterd::test {
namespace {

using namespace std::chrono_literals;

// web runs on alpha, and has a unit with data. mail runs on beta, and its server is warm.
std::shared_ptr<Config> config_for_duties() {
    auto made = std::make_shared<Config>(*sim::config());
    ResourceSpec& data = made->spec.groups[0].resources[1];
    data.traits.shares_data = true;
    data.attributes["mount"] = "/srv/web";
    ResourceSpec& server = made->spec.groups[0].resources[2];
    set_type(server, "service");
    server.attributes = {{"unit", "web.service"}, {"manual-stop", "hold"}};
    made->spec.groups[1].preferred = NodeIndex::b;
    made->spec.groups[1].resources[0].attributes["warm"] = "yes";
    return made;
}

event::ResourceChanged damaged_data(std::uint64_t action) {
    return {.resource = "web-data", .action = action, .state = ResourceState::failed, .message = "", .needs_repair = true};
}

event::ResourceChanged news_of_mail(std::uint64_t action, ResourceState state) {
    return {"mail-server", action, state, ""};
}

event::CommandGiven move_of_web(std::string id, std::string to = "beta") {
    return {Command{.id = std::move(id), .verb = Verb::move, .target = "web", .to = std::move(to), .user = "root"}};
}

class InterceptingDuties : public DutyFixture {
public:
    explicit InterceptingDuties(std::set<std::string_view> const& names, ConfigPtr config = config_for_duties())
        : DutyFixture(std::move(config), names) {
        setenv("CLUSTERD_SYSTEMD_ADDRESS", "unix:path=/nonexistent", 1);
    }

    // The simulated pair stops while mail is on its way to alpha.
    void begin_warm_move() {
        pair.c.command(self, {.id = "warm", .verb = Verb::move, .target = "mail", .to = "alpha", .user = "root"});
        for (int step = 0; node().decision()->groups.at("mail").draining_to != self; ++step) {
            ASSERT_LT(step, 50'000);
            pair.run(sim::ms / 10);
        }
    }
    void start_mail(std::uint64_t action) { duties.before(effect::ResourceAction{ActionKind::start, "mail-server", action}); }

    void answer_survey(std::string const& version, std::int64_t installed_ms) {
        ASSERT_FALSE(jobs.waiting.empty());
        auto survey = ops::parse_versions<ops::VersionSurvey>(jobs.waiting.front().line);
        ASSERT_TRUE(survey);
        survey->installed = {{"web", "shop", version, version, installed_ms}};
        jobs.answer(ops::versions_json(*survey));
        pass(10ms);
    }
    std::size_t leaves() const { return passed<event::LeaveRequested>().size(); }
};

struct ForgetfulDuty : Duty {
    void intercept(EventOffer& offer) override {
        if (!std::holds_alternative<event::LeaveRequested>(offer.event())) return;
        ++offers;
        last = offer.withhold(1s);
    }
    int offers = 0;
    WithheldEvent last;
};

TEST(WithheldEvents, EachDutyMeetsAnEventOnceAndTheDeadlinePassesItOn) {
    InterceptingDuties world({});
    std::vector<ForgetfulDuty*> both;
    for (char const* const name : {"first", "second"})
        world.duties.add(name, [&both](DutyPost&) {
            auto made = std::make_unique<ForgetfulDuty>();
            both.push_back(made.get());
            return made;
        });
    world.queue.dispatch(event::LeaveRequested{});
    both[0]->last.release_as(event::LeaveRequested{true});
    both[0]->last.release();
    world.pass(990ms);
    EXPECT_EQ(world.leaves(), 0U);
    world.pass(10ms);
    both[1]->last.release();
    ASSERT_EQ(world.leaves(), 1U);
    EXPECT_TRUE(world.passed<event::LeaveRequested>()[0].machine_stops);
    EXPECT_EQ(both[0]->offers + both[1]->offers, 2);

    world.queue.dispatch(event::LeaveRequested{});
    both[0]->last.settle();
    world.pass(5s);
    EXPECT_EQ(world.leaves(), 1U);
}

TEST(WithheldEvents, TheCoreLearnsOfDamageWhenTheFilesystemIsHeldOffline) {
    InterceptingDuties world({"space"});
    world.queue.dispatch(damaged_data(7));
    auto const orders = world.passed<event::CommandGiven>();
    ASSERT_EQ(orders.size(), 1U);
    EXPECT_THAT(world.passed<event::ResourceChanged>(), testing::IsEmpty());
    EXPECT_EQ(world.pair.order(NodeIndex::a, orders[0].command), Outcome::done);
    world.follow_core();
    EXPECT_EQ(world.passed<event::ResourceChanged>().size(), 1U);
    world.pass(20s);
    EXPECT_EQ(world.events.size(), 2U);
}

TEST(WithheldEvents, AFailureThatOnlySoundsLikeDamageIsNotWithheld) {
    InterceptingDuties world({"space"});
    world.queue.dispatch(event::ResourceChanged{"web-data", 7, ResourceState::failed, "; it needs a repair: clusterctl repair x"});
    EXPECT_EQ(world.events.size(), 1U);
    EXPECT_EQ(world.passed<event::ResourceChanged>().size(), 1U);
}

TEST(WithheldEvents, AWarmStartCountsOnlyWhenItHasLasted) {
    InterceptingDuties world({"warm-starts"});
    world.begin_warm_move();
    world.start_mail(5);
    world.queue.dispatch(news_of_mail(5, ResourceState::online));
    world.pass(500ms);
    EXPECT_THAT(world.events, testing::IsEmpty());
    world.queue.dispatch(news_of_mail(0, ResourceState::failed));
    world.start_mail(6);
    world.queue.dispatch(news_of_mail(6, ResourceState::online));
    world.queue.dispatch(news_of_mail(0, ResourceState::online));
    world.pass(1s);
    std::vector<std::pair<std::uint64_t, ResourceState>> seen;
    for (auto const& each : world.passed<event::ResourceChanged>()) seen.emplace_back(each.action, each.state);
    EXPECT_EQ(seen, (decltype(seen){{5, ResourceState::failed}, {6, ResourceState::online}, {0, ResourceState::online}}));
}

TEST(WithheldEvents, AnEmergencyStopMakesAWarmStartObsolete) {
    InterceptingDuties world({"warm-starts"});
    world.begin_warm_move();
    world.start_mail(5);
    world.queue.dispatch(news_of_mail(5, ResourceState::online));
    world.duties.before(effect::EmergencyStop{});
    world.pass(5s);
    EXPECT_THAT(world.events, testing::IsEmpty());
}

TEST(WithheldEvents, AMoveWaitsForItsEvidenceUnlessItIsAbandoned) {
    InterceptingDuties world({"moves"});
    world.queue.dispatch(move_of_web("kept"));
    world.queue.dispatch(move_of_web("abandoned"));
    world.queue.dispatch(event::CommandAbandoned{"abandoned"});
    world.pass(1s);
    EXPECT_THAT(world.passed<event::CommandGiven>(), testing::IsEmpty());
    while (!world.jobs.waiting.empty()) world.jobs.answer(Error{"has exited"});
    world.pass(1s);
    ASSERT_EQ(world.passed<event::CommandGiven>().size(), 1U);
    world.pass(1min);
    ASSERT_EQ(world.passed<event::CommandGiven>().size(), 1U);
    EXPECT_EQ(world.passed<event::CommandGiven>()[0].command.id, "kept");
    EXPECT_THAT(world.told, testing::IsEmpty());
}

TEST(WithheldEvents, AMoveWhoseChecksNeverEndIsCancelledAndNotPassedOn) {
    InterceptingDuties world({"moves"});
    world.queue.dispatch(move_of_web("stuck"));
    world.loop.pass(1min);  // No answer is delivered, not even that of a timeout.
    world.pass(1s);
    EXPECT_THAT(world.events, testing::IsEmpty());
    ASSERT_EQ(world.told.size(), 1U);
    EXPECT_EQ(world.told[0].outcome, Outcome::failed);
}

TEST(WithheldEvents, ANodeLeavesAlthoughSystemdIsNeverHeardOf) {
    InterceptingDuties world({"holds"});
    world.queue.dispatch(event::LeaveRequested{});
    EXPECT_EQ(world.leaves(), 0U);
    world.loop.pass(4s);
    EXPECT_EQ(world.leaves(), 1U);
    while (world.loop.posted.waiting() == 0) std::this_thread::sleep_for(1ms);  // The late answer.
    world.pass(1s);
    EXPECT_EQ(world.leaves(), 1U);
}

TEST(DataVersionsDuty, ThePeerHearsOfAnUpgradeThatCameJustBeforeAReboot) {
    InterceptingDuties world({"data-versions"});
    world.pass(3s);
    world.answer_survey("1.0", 1);
    std::int64_t const upgraded_ms = world.loop.now().wall_ms;
    world.pass(1s);
    world.queue.dispatch(event::LeaveRequested{});
    world.pass(100ms);
    EXPECT_EQ(world.leaves(), 0U);
    world.sent_to_peer.clear();
    world.answer_survey("2.0", upgraded_ms);
    EXPECT_THAT(world.sent_to_peer, testing::Contains(testing::HasSubstr("2.0")));
    EXPECT_EQ(world.leaves(), 1U);
}

// Otherwise a failover to an upgraded standby could come first, and status would say that all is well.
TEST(DataVersionsDuty, ANewApplicationsVersionIsRecordedAtOnce) {
    auto const plain = config_for_duties(), with_data = config_for_duties();
    plain->spec.groups[0].resources[1].traits.shares_data = false;
    with_data->hash[0] = 2;
    with_data->spec.version = 2;
    InterceptingDuties world({"data-versions"}, plain);
    world.pass(5s);
    EXPECT_THAT(world.jobs.waiting, testing::IsEmpty());
    EXPECT_EQ(
        world.pair.order(NodeIndex::a, {.id = "", .verb = Verb::apply, .target = "", .to = "", .user = "", .config = with_data}),
        Outcome::done);
    world.follow_core();
    world.pass(100ms);
    EXPECT_EQ(world.jobs.waiting.size(), 1U);
}

// Gives random events to all five duties, and delays, fails or loses their jobs.
class RandomInterceptions : public InterceptingDuties {
public:
    explicit RandomInterceptions(unsigned seed)
        : InterceptingDuties({"data-versions", "moves", "warm-starts", "space", "holds"}), random_(seed) {
        begin_warm_move();
    }

    void play() {
        for (int step = 0; step < 40; ++step) {
            act();
            pass(std::chrono::milliseconds(random_() % (random_() % 4 == 0 ? 6000 : 300)));
            check();
        }
        pass(41s);
        check();
    }

private:
    struct Given {
        std::string id;
        Instant deadline;
    };

    void act() {
        std::uint64_t const number = given_.size() + 1;
        auto const give = [&](Event event, Duration longest) {
            given_.push_back({std::holds_alternative<event::LeaveRequested>(event) ? "leave" : std::to_string(number),
                              loop.now().mono + longest});
            queue.dispatch(std::move(event));
        };
        switch (random_() % 7) {
            case 0:
                return give(move_of_web(std::to_string(number)), 40s);
            case 1:
                return give(damaged_data(number), 10s);
            case 2:
                if (std::exchange(started_at_, loop.now().mono) + 1s >= loop.now().mono) return;  // The core awaits each start.
                start_mail(number);
                give(news_of_mail(number, ResourceState::online), 1s);
                if (random_() % 2 == 0) queue.dispatch(news_of_mail(0, ResourceState::failed));
                return;
            case 3:
                return give(event::LeaveRequested{}, 14s);
            case 4:
                if (!jobs.waiting.empty()) jobs.waiting.pop_front();
                return;
            default:
                if (!jobs.waiting.empty()) jobs.answer(Error{"has exited"});
        }
    }

    void check() const {
        std::multiset<std::string> ended, due, all;
        for (auto const& each : passed<event::CommandGiven>()) ended.insert(each.command.id);
        for (auto const& each : passed<event::ResourceChanged>()) ended.insert(std::to_string(each.action));
        for (std::size_t count = leaves(); count > 0; --count) ended.insert("leave");
        for (effect::CommandUpdate const& each : told)
            if (each.outcome != Outcome::running) ended.insert(each.id);
        for (Given const& each : given_) {
            all.insert(each.id);
            if (each.deadline <= loop.now().mono) due.insert(each.id);
        }
        for (std::string const& id : all) {
            EXPECT_GE(ended.count(id), due.count(id)) << id;
            EXPECT_LE(ended.count(id), all.count(id)) << id;
        }
    }

    std::mt19937 random_;
    std::vector<Given> given_;
    Instant started_at_ = long_ago;
};

TEST(WithheldEvents, EachEndsOnceAndInTimeUnderRandomDelaysAndLostJobs) {
    for (unsigned seed = 1; seed <= 30 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        RandomInterceptions(seed).play();
    }
}

}  // namespace
}  // namespace clusterd::test
