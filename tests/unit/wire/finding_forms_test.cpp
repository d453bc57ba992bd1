// The documents that carry findings are read and written as version 0.3.0 writes them.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/wire/duty_message.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::string findings_message_with(std::string const& code) {
    return R"({"kind":"findings","duty":"a","id":0,"verb":"","user":"","findings":[{"code":")" + code +
           R"(","message":"m","next":"n","group":"g","resource":"r","hinders":1}]})" + "\n";
}

TEST(FindingForms, ADutyKeepsItsForm) {
    std::string const released = findings_message_with("start-failed");
    auto const read = read_duty_message(released);
    ASSERT_TRUE(read) << read.error();
    EXPECT_EQ(read->header.findings.at(0), (Finding{Cause::start_failed, "m", "n", "g", "r", NodeIndex::b}));
    EXPECT_TRUE(duty_message(read->header, {}).starts_with(released.substr(0, released.find("}]}"))));  // Members are only added.
}

TEST(FindingForms, TheCodeOfANewerPeerKeepsItsTexts) {
    std::string const newer = findings_message_with("not-invented-yet");
    auto const read = read_duty_message(newer);
    ASSERT_TRUE(read) << read.error();
    EXPECT_EQ(read->header.findings.at(0), (Finding{Cause::other, "m", "n", "g", "r", NodeIndex::b}));
}

TEST(FindingForms, APreflightKeepsItsForm) {
    std::string const released =
        R"({"node":"a","error":"","checked":[],"problems":[{"resource":"r","what":"m","todo":""}],"absent_secrets":[]})";
    auto const read = parse_start_check<PreflightOfNode>(released);
    ASSERT_TRUE(read) << read.error();
    EXPECT_EQ(read->problems.at(0), (Finding{.message = "m", .resource = "r"}));
    EXPECT_TRUE(start_check_json(*read).starts_with(released.substr(0, released.size() - 1)));  // Members are only added.
}

}  // namespace
}  // namespace clusterd
