// Two workers' duties exchange findings and requests, and a held start never outlives its cancellation.
#include "clusterd/programs/worker/duties/duties.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

struct ScriptedDuty : Duty {
    explicit ScriptedDuty(DutyPost& own) : post(own) {}
    void answer(DutyRequest const&, DutyReply const& reply) override { replies.push_back(reply); }
    bool holds_back(effect::ResourceAction const&) override { return holding; }
    DutyPost& post;
    std::vector<DutyReply> replies;
    bool holding = true;
};

struct DutySide {
    DutySide(Loop& loop, NodeIndex self) : duties(loop, self, {"alpha", "beta"}, peer, {}) {
        duties.add("test", [this](DutyPost& post) {
            auto made = std::make_unique<ScriptedDuty>(post);
            duty = made.get();
            return made;
        });
    }
    std::vector<std::string> sent;
    PeerMessages peer{{.is_up = [] { return true; }, .send = [this](std::string_view line) { sent.emplace_back(line); }}};
    Duties duties;
    ScriptedDuty* duty = nullptr;
};

class DutiesTest : public testing::Test {
protected:
    void settle() {
        for (int round = 0; round < 4; ++round) {
            for (auto const& line : std::exchange(alpha.sent, {})) beta.duties.take(read_peer_line(line).payload);
            for (auto const& line : std::exchange(beta.sent, {})) alpha.duties.take(read_peer_line(line).payload);
            loop->post([this] { loop->stop(); });
            loop->run();
        }
    }
    void connect() {
        alpha.duties.peer_connected();
        beta.duties.peer_connected();
        settle();
    }
    void ask_beta() {
        alpha.duties.ask(NodeIndex::b, {"test", "any"}, std::chrono::hours(1),
                         [this](Result<std::string> const& result) { results.push_back(result ? *result : result.error()); });
        settle();
    }
    bool act(ActionKind kind, std::string const& name) {
        return alpha.duties.holds_back({kind, name}, [this](auto const& start) { results.push_back(start.resource); });
    }

    std::unique_ptr<AsioLoop> loop = make_loop();
    DutySide alpha{*loop, NodeIndex::a}, beta{*loop, NodeIndex::b};
    std::vector<std::string> results;
};

TEST_F(DutiesTest, ThePeerShowsFindingsWhileItIsConnected) {
    beta.duty->post.report({{.cause = Cause::other, .message = "broken", .hinders = NodeIndex::b}});
    connect();
    EXPECT_EQ(alpha.duties.with_findings({Readiness{}, Readiness{}}).peer.value_or(Readiness{}).lacks.size(), 1U);
    Status status;
    alpha.duties.complete(status);
    alpha.duties.peer_lost();
    alpha.duties.complete(status);
    EXPECT_THAT(status.warnings, testing::ElementsAre("broken"));
}

TEST_F(DutiesTest, EveryRequestEndsOnce) {
    ask_beta();
    connect();
    ask_beta();
    connect();
    ask_beta();
    beta.duty->replies.at(0)(std::string("too late"));
    beta.duty->replies.at(1)(std::string("{}"));
    beta.duty->replies.at(1)(std::string("twice"));
    settle();
    EXPECT_THAT(results, testing::ElementsAre(testing::HasSubstr("older"), testing::HasSubstr("was lost"), "{}"));
}

TEST_F(DutiesTest, AStopOrAnEmergencyCancelsAHeldStart) {
    EXPECT_TRUE(act(ActionKind::start, "cancelled"));
    alpha.duties.cancel_starts();
    EXPECT_TRUE(act(ActionKind::start, "stopped"));
    EXPECT_TRUE(act(ActionKind::start, "wanted"));
    EXPECT_FALSE(act(ActionKind::stop, "stopped"));
    alpha.duty->holding = false;
    alpha.duty->post.release_starts();
    settle();
    EXPECT_THAT(results, testing::ElementsAre("wanted"));
}

TEST_F(DutiesTest, ADatabaseServerWaitsTooButItsCallIsNeverLost) {
    EXPECT_TRUE(act(ActionKind::start_copy, "db"));
    EXPECT_THAT(results, testing::IsEmpty());
    EXPECT_FALSE(act(ActionKind::stop, "db"));
    EXPECT_THAT(results, testing::ElementsAre("db"));
}

}  // namespace
}  // namespace clusterd
