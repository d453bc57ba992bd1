#include "clusterd/features/tunnel/duty/tunnel_keeper.hpp"

#include "tests/unit/duties/duty_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::test {
namespace {

TEST(TunnelKeeper, OnlyAnUnansweredRepetitionOfWhatHasWorkedIsNoFailure) {
    DutyFixture node(sim::config(), {});
    std::vector<std::string> errors;
    tunnel::TunnelKeeper keeper(node.context, false, [&errors](auto const& report) { errors.push_back(report.error); });
    auto const end_job_with = [&](Result<std::string> line) {
        keeper.repeat();
        node.pass(std::chrono::seconds(1));
        ASSERT_EQ(node.jobs.waiting.size(), 1U);
        node.jobs.answer(std::move(line));
    };
    procedures::TunnelOrder order{.links = {{}}};
    keeper.want(order);
    end_job_with(procedures::pack(procedures::TunnelReport{}));
    end_job_with(Error{"busy"});
    end_job_with(procedures::pack(procedures::TunnelReport{.error = "gone"}));
    end_job_with(procedures::pack(procedures::TunnelReport{}));
    order.routed = {7789};
    keeper.want(order);
    end_job_with(Error{"late"});
    EXPECT_THAT(errors, testing::ElementsAre("", "gone", "", "late"));
}

}  // namespace
}  // namespace clusterd::test
