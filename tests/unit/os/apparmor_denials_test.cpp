// What is said about the kernel's records of AppArmor's denials.
#include "clusterd/platform/os/apparmor_denials.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::os {
namespace {

std::string audit_record(std::string const& verdict, std::string const& object) {
    return R"(audit: type=1400 audit(1798603200.120:31): apparmor=")" + verdict + R"(" operation="open" profile="named" )" +
           object + R"( pid=812 comm="named" requested_mask="r")";
}

TEST(AppArmorDenials, NameTheProfileAndTheFile) {
    EXPECT_THAT(remark_on_denial(audit_record("DENIED", R"(name="/srv/dns/extra.conf")")),
                testing::HasSubstr("profile named denied access to /srv/dns/extra.conf, "));
    EXPECT_THAT(remark_on_denial(audit_record("DENIED", "name=\"/srv/\033[2J\"")), testing::HasSubstr("/srv/?[2J"));
}

TEST(AppArmorDenials, OtherRecordsGiveNoRemark) {
    EXPECT_EQ(remark_on_denial(audit_record("ALLOWED", R"(name="/srv/dns/extra.conf")")), "");
    EXPECT_EQ(remark_on_denial(audit_record("DENIED", R"(capability=12 capname="net_admin")")), "");
    EXPECT_EQ(remark_on_denial(audit_record("DENIED", "name=2F6120622F63")), "");
    EXPECT_EQ(remark_on_denial(audit_record("DENIED", "name=\"/" + std::string(500, 'a') + "\"")), "");
    EXPECT_EQ(remark_on_denial(R"(AVC apparmor="DENIED" profile="named" name="/cut)"), "");
}

}  // namespace
}  // namespace clusterd::os
