// Defaults and warnings that depend on a fence device's agent.
#include "clusterd/core/model/fence_kind.hpp"
#include "config/resource_types/ocf_metadata.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

std::string fence_with(std::string const& attributes, std::string const& parameters = {}) {
    return cluster("<fence name='f' node='alpha' " + attributes + ">" + parameters + "</fence>");
}

FenceSpec parsed_fence(std::string const& attributes, std::string const& parameters = {}) {
    return checked(fence_with(attributes, parameters)).spec.value().fences.at(0);
}

TEST(FenceAgentDefaults, StorageAgentsAreRecognisedAndUseOff) {
    for (char const* attributes :
         {"agent='fence_scsi'", "agent='/usr/sbin/fence_mpath' action='reboot'", "agent='/a' cuts='storage'"}) {
        ResourceSpec const device = parsed_fence(attributes).device;
        EXPECT_TRUE(cuts_only_storage(device)) << attributes;
        EXPECT_EQ(device.attributes.at("action"), "off") << attributes;
    }
    EXPECT_FALSE(cuts_only_storage(parsed_fence("agent='fence_ipmilan'").device));
    EXPECT_FALSE(checked(fence_with("agent='fence_scsi' cuts='power'")).spec);
}

TEST(FenceAgentDefaults, TheTimeoutFitsTheAgent) {
    using std::chrono::seconds;
    EXPECT_EQ(parsed_fence("agent='fence_ipmilan'").timeout, seconds(30));
    EXPECT_EQ(parsed_fence("agent='fence_azure_arm'").timeout, seconds(330));
    EXPECT_EQ(parsed_fence("agent='fence_ipmilan'", "<param name='power_timeout' value='60'/>").timeout, seconds(150));
    expect_warning(fence_with("agent='fence_aws' timeout='30s'"), "the agent may wait 1min");
}

TEST(FenceAgentDefaults, AMethodThatReportsEarlyIsWarnedAbout) {
    expect_warning(fence_with("agent='fence_ilo4'", "<param name='method' value='Cycle'/>"), "before the power is off");
    expect_no_problem(fence_with("agent='fence_ilo4'", "<param name='method' value='onoff'/>"));
    expect_no_problem(fence_with("agent='fence_sbd'", "<param name='method' value='cycle'/>"));
}

TEST(FenceAgentDefaults, MistakesWithFenceScsiAreWarnedAbout) {
    std::string const key = "<param name='key' value='a1'/>";
    expect_no_problem(fence_with("agent='fence_scsi'", key));
    expect_warning(fence_with("agent='fence_scsi'"), "without Corosync");
    std::string const quorum = checked(cluster("")).spec.value().quorum_disk.value();
    expect_warning(fence_with("agent='fence_scsi'", key + "<param name='devices' value='/dev/x," + quorum + "'/>"), "quorum disk");
}

TEST(FenceAgentDefaults, AnActionThatTheAgentLacksIsWarnedAbout) {
    auto const agent =
        parse_ocf_metadata("<resource-agent><actions><action name='off'/><action name='status'/></actions></resource-agent>");
    auto const warnings = [&](std::string const& attributes) { return check_fence_against(*agent, parsed_fence(attributes)); };
    EXPECT_THAT(warnings("agent='/a'"), testing::ElementsAre(testing::HasSubstr("does not support the action reboot")));
    EXPECT_THAT(warnings("agent='/a' cuts='storage'"), testing::ElementsAre(testing::HasSubstr("could not be unfenced")));
    EXPECT_THAT(warnings("agent='/a' action='off'"), testing::IsEmpty());
}

TEST(FenceAgentDefaults, FenceScsiNeedsNoPlugBesideItsKey) {
    auto const agent = parse_ocf_metadata(
        "<resource-agent><parameters><parameter name='plug' required='1'/>"
        "<parameter name='key'/></parameters></resource-agent>");
    std::string const parameters = "<param name='key' value='a1'/><param name='option' value='off'/>";
    EXPECT_THAT(check_fence_against(*agent, parsed_fence("agent='fence_scsi'", parameters)), testing::IsEmpty());
}

}  // namespace
}  // namespace clusterd::test
