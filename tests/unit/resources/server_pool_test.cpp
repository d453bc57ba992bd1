// Which real servers a virtual server uses. tests/vm/ipvs tests the kernel's side.
#include "resources/balancer/server_pool.hpp"
#include "tests/unit/config/files.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

CheckOutcome const passed{Health::ok, ""};
CheckOutcome const refused{Health::failed, "refused"};

ServerPool two_servers(std::string const& attributes = "") {
    std::string const xml =
        "<virtual-server name='lb' fwmark='1' sorry-server='10.0.1.9:80'>"
        "<real-server address='10.0.1.1' port='80' check='tcp' weight='2' " +
        attributes + "/><real-server address='10.0.1.2' port='80' check='tcp'/></virtual-server>";
    return ServerPool(parse_config(test::group(xml), "f").spec.value_or(Spec{}).groups.at(0).resources.at(0));
}

std::string table_of(ServerPool const& pool) {
    std::string text;
    for (auto const& [server, destination] : pool.wanted().destinations)
        text += format_address(server.address) + "*" + std::to_string(destination.weight) + " ";
    return text;
}

TEST(ServerPool, AServerLeavesAfterFailuresInARowAndReturnsAtOnce) {
    ServerPool pool = two_servers();
    for (CheckOutcome const& outcome : {passed, refused, passed, refused}) EXPECT_FALSE(pool.record(0, outcome));
    EXPECT_EQ(pool.summary(), "");
    EXPECT_TRUE(pool.record(0, refused));
    EXPECT_EQ(table_of(pool), "10.0.1.2*1 ");
    EXPECT_EQ(pool.summary(), "1 of 2 real servers is down: 10.0.1.1:80 (refused)");
    EXPECT_TRUE(pool.record(0, passed));
    EXPECT_EQ(table_of(pool), "10.0.1.1*2 10.0.1.2*1 ");
}

TEST(ServerPool, TheSorryServerIsUsedOnlyWhileNoServerTakesConnections) {
    ServerPool pool = two_servers("on-failure='drain'");
    EXPECT_TRUE(pool.record(0, refused)) << "the first check decides alone";
    EXPECT_EQ(table_of(pool), "10.0.1.1*0 10.0.1.2*1 ");
    pool.record(1, {Health::unknown, "cannot be run"});
    EXPECT_EQ(table_of(pool), "10.0.1.1*0 10.0.1.9*1 ");
    pool.record(1, passed);
    EXPECT_EQ(table_of(pool), "10.0.1.1*0 10.0.1.2*1 ");
}

TEST(ServerPool, ANewDriverKeepsAFailedServerOutUntilItsCheckPasses) {
    ServerPool earlier = two_servers();
    earlier.record(0, refused);
    ServerPool pool = two_servers();
    pool.adopt(earlier.wanted());
    EXPECT_EQ(pool.wanted(), earlier.wanted());
    EXPECT_FALSE(pool.record(1, refused)) << "a server in use is not dropped after one failure";
    EXPECT_TRUE(pool.record(0, passed));
}

}  // namespace
}  // namespace clusterd
