#include "clusterd/features/standby/duty/state/left_out_state.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class LeftOutNode final : public DutyPost {
public:
    void report(std::vector<Finding> /*findings*/) override {}
    bool has_peer() const override { return true; }
    void tell_peer(std::string_view payload) override { unsent_.emplace_back(payload); }
    void ask(NodeIndex /*node*/, DutyRequest /*request*/, Duration /*patience*/, DutyReply /*reply*/) override {}
    void release_starts() override {}

    void send_to(LeftOutNode& peer) {
        for (std::string const& message : std::exchange(unsent_, {})) EXPECT_TRUE(peer.state.take_from_peer(message));
    }

    LeftOutState state{*this};

private:
    std::vector<std::string> unsent_;
};

class LeftOutData : public testing::Test {
protected:
    void SetUp() override {
        alpha.state.take_survey({"shop"}, {{"shop", "/srv/shop"}});
        alpha.send_to(beta);
    }

    LeftOutNode alpha, beta;
};

TEST_F(LeftOutData, LastsUntilTheNewOwnerHasLooked) {
    for (LeftOutNode* const node : {&alpha, &beta}) node->state.await_survey();
    alpha.state.take_survey({}, {});
    alpha.send_to(beta);
    for (LeftOutNode const* const node : {&alpha, &beta}) EXPECT_THAT(node->state.of("shop"), ElementsAre("/srv/shop"));
    beta.state.take_survey({"shop"}, {});
    beta.send_to(alpha);
    for (LeftOutNode const* const node : {&alpha, &beta}) EXPECT_THAT(node->state.of("shop"), IsEmpty());
}

TEST_F(LeftOutData, ReturnsToAReloadedOwner) {
    LeftOutNode reloaded;
    for (LeftOutNode* const node : {&reloaded, &beta}) node->state.peer_connected();
    reloaded.send_to(beta);
    beta.send_to(reloaded);
    for (LeftOutNode const* const node : {&reloaded, &beta}) EXPECT_THAT(node->state.of("shop"), ElementsAre("/srv/shop"));
}

TEST_F(LeftOutData, TheOwnersSurveyOutranksThePeersMemory) {
    beta.state.peer_connected();
    alpha.state.take_survey({"shop"}, {});
    beta.send_to(alpha);
    alpha.send_to(beta);
    for (LeftOutNode const* const node : {&alpha, &beta}) EXPECT_THAT(node->state.of("shop"), IsEmpty());
    EXPECT_FALSE(alpha.state.take_from_peer("changed"));
}

}  // namespace
}  // namespace clusterd
