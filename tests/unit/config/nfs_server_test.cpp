#include "config/nfs_server.hpp"

#include "config/builder/depends.hpp"
#include "config/client_address.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

GroupSpec checked_group_with(std::string type, std::map<std::string, std::string> attributes) {
    GroupSpec group;
    group.resources.resize(2);
    group.resources[0].type = "ip-address";
    group.resources[0].attributes = {{"address", "10.0.0.100/24"}};
    group.resources[1].type = std::move(type);
    group.resources[1].attributes = std::move(attributes);
    HealthSpec& check = group.resources[1].health.emplace_back();
    check.type = "tcp";
    check.attributes = {{"address", "10.0.0.100"}, {"port", "2049"}};
    return group;
}

TEST(NfsServer, GracePeriodIsMeasuredInsteadOfConnections) {
    for (auto const& [group, unit] :
         {std::pair(checked_group_with("service", {{"unit", "nfs-kernel-server.service"}}), kernel_nfs_unit),
          std::pair(checked_group_with("service", {{"unit", "nfs-ganesha.service"}}), ganesha_unit),
          std::pair(checked_group_with("file-share", {{"grace", "yes"}}), ganesha_unit)}) {
        EXPECT_EQ(nfs_server_with_grace(group), unit);
        EXPECT_FALSE(client_address(group));
    }
}

TEST(NfsServer, ServerThatKeepsRunningHasNoGracePeriod) {
    for (GroupSpec const& group : {checked_group_with("service", {{"unit", "nfs-server.service"}, {"runs", "both"}}),
                                   checked_group_with("file-share", {{"grace", "no"}})}) {
        EXPECT_EQ(nfs_server_with_grace(group), "");
        EXPECT_TRUE(client_address(group));
    }
}

std::vector<std::string> before_nfs_server(std::string const& addresses) {
    ParseResult const parsed = parse_config(R"(<cluster name="c" version="1">
        <node name="a"><link address="10.0.0.1"/></node> <node name="b"><link address="10.0.0.2"/></node> <quorum disk="/dev/q"/>
        <group name="files">
          <service name="nfs" unit="nfs-server.service"/> <service name="smbd" unit="smbd.service"/> <dummy name="team" depends="smbd"/>
          <dummy name="export" depends="nfs"/>)" +
                                                addresses + "</group></cluster>",
                                            "test");
    if (!parsed.spec) return {parsed.problems.at(0).message};
    return names_in(parsed.spec->groups.at(0).resources.at(0).depends);
}

TEST(NfsServer, StartsAfterEverythingElseThatItsAddressesNeed) {
    using Names = std::vector<std::string>;
    auto const address = [](char last, std::string const& depends) {
        return std::string("<ip-address name=\"ip") + last + "\" address=\"10.0.0.10" + last + "/24\" depends=\"" + depends +
               "\"/>";
    };
    EXPECT_EQ(before_nfs_server(address('0', "smbd team nfs export")), (Names{"smbd", "team"}));
    EXPECT_EQ(before_nfs_server(address('0', "smbd team nfs") + address('1', "smbd export")), Names{"smbd"});
    EXPECT_EQ(before_nfs_server(address('0', "nfs (smbd or team)")), Names{});
    EXPECT_EQ(before_nfs_server(address('0', "smbd") + address('1', "nfs")), Names{});
}

}  // namespace
}  // namespace clusterd
