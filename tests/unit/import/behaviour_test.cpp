// An import without a `differs` finding behaves like the original. tests/migration/seeded asks the peers themselves.
#include "tests/unit/import/import_testing.hpp"

namespace clusterd::importing::behaviour_test {
namespace {

using testing::HasSubstr;
using testing::Not;

Imported from_crm(std::string const& text) {
    return value_of(import_pacemaker({"in", "primitive a Dummy\n" + text}, two_nodes()));
}

Imported from_keepalived(std::string const& text, std::string const& users = "root:x", FilePermissions file = {true, true}) {
    auto const read = [&](std::string const& path) { return Result<std::string>(path == "/etc/passwd" ? users : ""); };
    return value_of(import_keepalived({{"in", text}}, two_nodes(), {{}, read, [&](std::string const&) { return file; }}));
}

std::string vrrp(std::string const& lines, std::string const& number = "1") {
    return "vrrp_instance i" + number + " {\ninterface eth0\nvirtual_ipaddress { 10.0.0." + number + " }\n" + lines + "\n}\n";
}

TEST(ImportBehaviour, WhatKeepalivedIgnoresDoesNotBecomeLive) {
    std::string const script = "vrrp_script s {\nscript /bin/false\nweight -20;\n}\n";
    EXPECT_THAT(from_keepalived(script + vrrp("track_script { s }")).xml, HasSubstr(R"(weight="20")"));
    EXPECT_THAT(from_keepalived(vrrp("track_script { s }") + script).xml, Not(HasSubstr("<health")));
    EXPECT_THAT(from_keepalived(vrrp("notify /bin/first\nnotify /bin/second")).xml, HasSubstr("/bin/first"));
    EXPECT_THAT(findings_of(from_keepalived(vrrp("\u00a0nopreempt"))), HasSubstr("non-breaking space"));
}

TEST(ImportBehaviour, AScriptThatKeepalivedDisablesDiffers) {
    std::string const secure = "global_defs { enable_script_security }\n" + vrrp("notify /bin/tell");
    EXPECT_THAT(findings_of(from_keepalived(secure)), HasSubstr("needs the user keepalived_script"));
    EXPECT_THAT(from_keepalived(secure, "keepalived_script:x").xml, HasSubstr(R"(user="keepalived_script")"));
    EXPECT_THAT(findings_of(from_keepalived(vrrp("notify /bin/tell"), "", {false, true})), HasSubstr("not executable"));
}

TEST(ImportBehaviour, DifferentPrioritiesInOneFileSpreadTheGroups) {
    EXPECT_THAT(from_keepalived(vrrp("priority 100") + vrrp("priority 50", "2")).xml,
                testing::ContainsRegex(R"("i1" preferred="alpha".*"i2" preferred="beta")"));
}

TEST(ImportBehaviour, ARoleIsNeverDroppedSilently) {
    for (char const* const constraint :
         {"location l m role=Master -inf: beta", "location l m rule role=Master -inf: #uname eq beta",
          "location l a role=Master 5: beta", "colocation c inf: a m"})
        EXPECT_THAT(findings_of(from_crm(std::string("primitive d ocf:linbit:drbd drbd_resource=r0\nms m d\n") + constraint)),
                    HasSubstr("in:4: differs"))
            << constraint;
}

TEST(ImportBehaviour, APingRuleKeepsItsThreshold) {
    std::string const rule = "primitive p ocf:pacemaker:ping host_list='10.0.0.1 10.0.0.2'\nlocation l a rule -inf: pingd ";
    EXPECT_THAT(from_crm(rule + "lte 0").xml, HasSubstr("-ge 1' sh 10.0.0.1 10.0.0.2"));
    EXPECT_THAT(from_crm(rule + "lt 2").xml, HasSubstr("-ge 2' sh 10.0.0.1 10.0.0.2"));
}

TEST(ImportBehaviour, AFenceDeviceKeepsItsTime) {
    std::string const device = "primitive s stonith:fence_ipmilan pcmk_host_list=alpha\nproperty stonith-timeout=200";
    EXPECT_THAT(from_crm(device).xml, HasSubstr("timeout=\"200s\">\n    <param name=\"disable_timeout\" value=\"true\"/>"));
}

TEST(ImportBehaviour, HarmlessVariantsStayNativeAndValid) {
    EXPECT_THAT(from_crm("primitive ip IPaddr2 ip=10.0.0.5 clusterip_hash=sourceip").xml, HasSubstr("<ip-address"));
    EXPECT_EQ(findings_of(from_crm("primitive fs Filesystem device=/dev/drbd0 directory=/srv fstype=xfs")), "");
}

}  // namespace
}  // namespace clusterd::importing::behaviour_test
