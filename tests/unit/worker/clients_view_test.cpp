#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"

#include <gtest/gtest.h>

namespace clusterd::clients {
namespace {

class ClientsView : public testing::Test {
protected:
    using Causes = std::vector<Cause>;

    static Instant second(int number) { return Instant{0} + std::chrono::seconds(number); }

    static Port port(int number, Claim claim, bool reached) {
        return {.group = "web",
                .address = "10.0.0.100",
                .number = number,
                .claim = claim,
                .standby_address = "10.0.0.12",
                .listening = true,
                .to_floating = {reached ? Response::open : Response::none, reached}};
    }

    Causes causes(std::vector<Port> const& ports) {
        verdicts.found.clear();
        judge_ports(verdicts, ports);
        Causes all;
        for (Suspicion const& suspicion : verdicts.found) all.push_back(suspicion.finding.cause);
        return all;
    }

    Causes causes_of_status(int status) {
        Port page = port(80, Claim::check, true);
        page.owner_status = page.standby_status = status;
        return causes({page});
    }

    bool flaps(int count, Incarnation peer, int when) {
        verdicts.found.clear();
        counter.judge(verdicts, {{"eth0", count}}, peer, second(when));
        return !verdicts.found.empty();
    }

    SurveyPlan plan;
    Notes notes;
    Verdicts verdicts{plan, notes};
    FlapCounter counter;
};

TEST_F(ClientsView, AClosedSidePortMattersOnlyAfterItWasReached) {
    Port const front = port(80, Claim::check, true);
    EXPECT_EQ(causes({front, port(9000, Claim::listener, false)}), Causes{});
    EXPECT_EQ(causes({front, port(9000, Claim::listener, true)}), Causes{});
    EXPECT_EQ(causes({front, port(9000, Claim::listener, false)}), Causes{Cause::service_unreachable});
}

TEST_F(ClientsView, TheOnlyPortMustBeReachableFromItsSubnet) {
    Port only = port(9000, Claim::local_check, false);
    EXPECT_EQ(causes({only}), Causes{Cause::service_unreachable});
    only.standby_address.clear();
    EXPECT_EQ(causes({only}), Causes{});
}

TEST_F(ClientsView, AWorseStatusIsReportedWhenItLastsUntilItIsAccepted) {
    for (int const status : {503, 200, 204}) EXPECT_EQ(causes_of_status(status), Causes{});
    EXPECT_EQ(causes_of_status(403), Causes{Cause::http_status_changed});
    EXPECT_TRUE(verdicts.found.at(0).finding.requests_fail);
    Suspicions suspicions;
    for (int const when : {0, 4, 8, 12}) {
        EXPECT_TRUE(suspicions.findings().empty());
        suspicions.replace(verdicts.found, second(when));
    }
    EXPECT_TRUE(suspicions.accept("mail", notes).empty());
    auto const of_absent_peer = notes.all();
    EXPECT_EQ(suspicions.accept("web", notes).size(), 1U);
    notes.merge(of_absent_peer);
    EXPECT_EQ(causes_of_status(403), Causes{});
    EXPECT_EQ(causes_of_status(502), Causes{Cause::http_status_changed});
}

TEST_F(ClientsView, ThePeersRebootIsNotFlapping) {
    EXPECT_FALSE(flaps(10, 1, 0));
    EXPECT_FALSE(flaps(15, 0, 20));
    EXPECT_FALSE(flaps(16, 2, 40));
    EXPECT_TRUE(flaps(21, 2, 60));
    EXPECT_FALSE(flaps(21, 2, 110));
}

}  // namespace
}  // namespace clusterd::clients
