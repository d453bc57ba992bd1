// The results of a group's checks in reports and in the status document, and the frame that runs a hook.
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/host_message.hpp"
#include "clusterd/wire/report.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

GroupCheckReport failing_group_check() {
    return {CheckState::failing, true, 1'700'000'000'123, "the command exited with status 1: \"no\""};
}

TEST(GroupChecksOnTheWire, AReportWithoutChecksIsAPrefixOfOneWithChecks) {
    Report report;
    std::string const plain = encode_report(report);
    report.group_checks["web"] = {failing_group_check(), {}};
    std::string const bytes = encode_report(report);
    EXPECT_TRUE(bytes.starts_with(plain));
    EXPECT_EQ(*decode_report(bytes), report);
    for (std::size_t size = plain.size() + 1; size < bytes.size(); ++size)
        EXPECT_FALSE(decode_report(bytes.substr(0, size))) << size;
}

TEST(GroupChecksOnTheWire, TheStatusDocumentKeepsThem) {
    Status status;
    status.nodes[0].name = "alpha";
    status.nodes[1].name = "beta";
    GroupStatus& group = status.groups.emplace_back();
    group.name = "web";
    group.with = "db";
    group.checks.push_back({"pidof", "command", 7, {std::nullopt, failing_group_check()}});
    auto const read = parse_status(status_json(status));
    ASSERT_TRUE(read) << read.error();
    EXPECT_EQ(read->groups.at(0).with, "db");
    EXPECT_EQ(read->groups.at(0).checks.at(0).weight, 7);
    EXPECT_EQ(read->groups.at(0).checks.at(0).nodes, group.checks[0].nodes);
}

TEST(GroupChecksOnTheWire, AHookKeepsItsWords) {
    host::Hook const hook{7, {"/x", "two words", ""}, {"A=b"}, "nobody", std::chrono::seconds(3)};
    auto const read = std::get<host::Hook>(*host::decode(*host::encode(hook)));
    EXPECT_EQ(std::tie(read.ticket, read.argv, read.environment, read.user, read.timeout),
              std::tie(hook.ticket, hook.argv, hook.environment, hook.user, hook.timeout));
}

}  // namespace
}  // namespace clusterd
