#include "config/nfs_server.hpp"

#include "config/client_address.hpp"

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

}  // namespace
}  // namespace clusterd
