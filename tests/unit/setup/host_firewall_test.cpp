// The choice of the firewalld zone that gets setup's rules.
#include "clusterd/features/setup/machine/host_firewall.hpp"

#include <gtest/gtest.h>

namespace clusterd::procedures {

TEST(FirewalldZone, SourceComesBeforeInterface) {
    constexpr std::string_view zones =
        "public (default)\n  interfaces: eth0 eth1\nwork\n  sources: ipset:office 10.0.0.0/24 10.1.0.5 fd00::/64\n";
    for (char const* const source : {"10.0.0.12", "10.1.0.5", "fd00::12"})
        EXPECT_EQ(firewalld_zone_of(zones, source, "eth0"), "work");
    EXPECT_EQ(firewalld_zone_of(zones, "10.1.0.6", "eth1"), "public");
    EXPECT_EQ(firewalld_zone_of(zones, "10.1.0.6", "eth2"), "");
    EXPECT_EQ(firewalld_zone_of("", "10.0.0.12", "eth0"), "");
}

}  // namespace clusterd::procedures
