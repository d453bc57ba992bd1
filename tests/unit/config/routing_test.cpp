// Lists of addresses, virtual MAC addresses, route types and virtual servers in a configuration.
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "config/builder/depends.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/resource_types/virtual_servers.hpp"
#include "tests/unit/config/files.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

Spec routing_spec(std::string const& resources) {
    ParseResult const result = parse_config(test::group(resources), "f.xml");
    EXPECT_EQ(test::told(result), "");
    return result.spec.value_or(Spec{});
}

std::string balanced(std::string const& servers, std::string const& attributes = "address='10.0.0.100' port='80'") {
    return "<ip-address name='ip' address='10.0.0.100/24'/><virtual-server name='lb' " + attributes + ">" + servers +
           "</virtual-server>";
}

TEST(AddressLists, BecomeOneResourceForEachAddress) {
    auto const resources = routing_spec(
                               "<ip-address name='ip' address='10.0.0.1/24 10.0.0.2/24 fd00::3/64' label='eth0:a'>"
                               "<health type='ping' address='10.0.0.9'/></ip-address><dummy name='d' depends='ip'/>")
                               .groups.at(0)
                               .resources;
    ASSERT_EQ(resources.size(), 4U);
    EXPECT_EQ(resources[0].attributes.at("address"), "10.0.0.1/24");
    EXPECT_EQ(resources[0].health.size(), 1U);
    EXPECT_EQ(resources[1].attributes.at("label"), "eth0:a");
    EXPECT_TRUE(resources[1].health.empty());
    EXPECT_FALSE(resources[2].attributes.contains("label"));
    EXPECT_THAT(names_in(resources[2].depends), testing::ElementsAre("ip"));
    EXPECT_THAT(names_in(resources[3].depends), testing::ElementsAre("ip", "ip-10.0.0.2", "ip-fd00__3"));
}

TEST(AddressLists, KeepTheOtherAddressesOnlineWhenOneIsAddedOrRemoved) {
    auto const with = [](std::string const& list) { return routing_spec("<ip-address name='ip' address='" + list + "'/>"); };
    EXPECT_THAT(compare(with("10.0.0.1/24"), with("10.0.0.1/24 10.0.0.2/24")).makes_way(), testing::IsEmpty());
    EXPECT_THAT(compare(with("10.0.0.1/24 10.0.0.2/24 10.0.0.3/24"), with("10.0.0.1/24 10.0.0.3/24")).makes_way(),
                testing::ElementsAre("ip-10.0.0.2"));
}

TEST(AddressLists, GiveEachNodeItsOwnAddressAndDnsRecord) {
    auto const resources = routing_spec(
                               "<ip-address name='ip' address='beta=198.51.100.10/24 alpha=192.0.2.10/24'/>"
                               "<network-name name='n' dns-name='a.example' server='10.0.0.9' key-file='/k' depends='ip'/>")
                               .groups.at(0)
                               .resources;
    ASSERT_EQ(resources.size(), 2U);
    EXPECT_EQ(addresses_on(resources[0].attributes.at("address"), "beta"), "198.51.100.10/24");
    EXPECT_EQ(addresses_on(resources[1].attributes.at("address"), "alpha"), "192.0.2.10");
    EXPECT_TRUE(uses_network(resources[0], {"south", "", {"198.51.100.1"}}));
    EXPECT_FALSE(uses_network(resources[0], {"other", "", {"10.0.0.1"}}));
}

TEST(VirtualServers, StayOnlineWhenOnlyRealServersChange) {
    Spec const before = routing_spec(balanced("<real-server address='10.0.1.1' check='tcp'/>"));
    std::string const servers = "<real-server address='10.0.1.1' check='http'/><real-server address='10.0.1.2'/>";
    EXPECT_THAT(compare(before, routing_spec(balanced(servers))).adjusted, testing::ElementsAre("lb"));
    EXPECT_THAT(compare(before, routing_spec(balanced(servers, "address='10.0.0.100' port='81'"))).replaced,
                testing::ElementsAre("lb"));
}

TEST(VirtualServers, TurnARealServersAttributesIntoACheck) {
    Spec const spec = routing_spec(
        balanced("<real-server address='fd00::1' port='80' check='https' tls-verify='no' check-port='8443' path='/up'/>"
                 "<real-server address='fd00::2' port='80' check='http' host='shop.example'/>",
                 "fwmark='7'"));
    std::vector<std::string> urls;
    for (auto const& [server, attributes] : real_servers_of(spec.groups.at(0).resources.at(1)))
        urls.push_back(real_server_check(server, attributes).value_or(HealthSpec{}).attributes.at("url"));
    EXPECT_THAT(urls, testing::ElementsAre("https://[fd00::1]:8443/up", "http://shop.example:80/"));
}

TEST(RoutingConfiguration, MistakesAreNamed) {
    std::string const server = "<real-server address='10.0.1.1'/>";
    std::string many;
    for (int host = 1; host <= 65; ++host) many += "<real-server address='10.0.1." + std::to_string(host) + "'/>";
    std::vector<std::pair<std::string, std::string>> const cases{
        {"<ip-address name='a' address='10.0.0.1/24 10.0.0.2'/>", "has \"10.0.0.2\", which"},
        {"<ip-address name='a' address='10.0.0.1/24 10.0.0.1/24'/>", "10.0.0.1 is also the address of"},
        {"<ip-address name='a' address='10.0.0.1/24 192.168.50.2/24'/>", "must not be a node's own address"},
        {"<ip-address name='a' address='alpha=10.0.0.1/24'/>", "both nodes need the same number"},
        {"<ip-address name='a' address='alpha=10.0.0.1/24 gamma=10.1.0.1/24'/>", "\"gamma\" is not a node"},
        {"<ip-address name='a' address='alpha=10.0.0.1/24 beta=fd00::1/64'/>", "must both be IPv4"},
        {"<ip-address name='a' address='10.0.0.1/24 10.0.0.2/24'/><dummy name='a-10.0.0.2'/>", "already used"},
        {"<ip-address name='a' address='fd00::1/64' label='eth0:a'/>", "only IPv4 addresses have labels"},
        {"<ip-address name='a' address='10.0.0.1/24' interface='enp0s31f6' label=':frontend'/>", "at most 15 characters"},
        {"<ip-address name='a' address='10.0.0.1/24' virtual-mac='00:00:5e:00:01:33'/>", "'interface'"},
        {"<ip-address name='a' address='10.0.0.1/24' interface='e' virtual-mac='01:00:5e:00:01:33'/>", "multicast"},
        {"<ip-address name='a' address='10.0.0.1/24' interface='e' virtual-mac='00-00-5e-00-01-33'/>", "isn't a MAC address"},
        {"<ip-address name='a' address='10.0.0.1/24' interface='e' virtual-mac='00:00:5e:00:01:33'/></group><group name='h'>"
         "<ip-address name='b' address='10.0.0.2/24' interface='e' virtual-mac='00:00:5E:00:01:33'/>",
         "already used by group \"g\""},
        {"<route name='r' destination='10.1.0.0/16' type='blackhole' gateway='10.0.0.1'/>", "has no next hop; remove"},
        {"<route name='r' destination='10.1.0.0/16' gateway='10.0.0.1 10.0.0.2' weights='1'/>", "each of the 2 gateways"},
        {"<route name='r' destination='10.1.0.0/16' gateway='10.0.0.1 fd00::2'/>", "must both be IPv4"},
        {"<dummy name='d'>" + server + "</dummy>", "it belongs in <virtual-server>"},
        {balanced(""), "no server to forward to"},
        {balanced(server + server), "the real server 10.0.1.1:80"},
        {balanced(many), "too many real servers"},
        {balanced("<real-server address='fd00::1'/>"), "not an IPv4 address"},
        {balanced("<real-server address='10.0.1.1' path='/up'/>"), "no effect with check=\"none\""},
        {balanced("<real-server address='10.0.1.1' check='dns'/>"), "needs the attribute 'dns-name'"},
        {balanced(server, "address='10.0.0.100'"), "add the attributes 'address' and 'port'"},
        {balanced(server, "address='10.0.0.100' port='80' sorry-server='10.0.1.9'"), "isn't an address with a port"},
        {balanced(server, "address='10.0.0.100' port='80' sorry-server='10.0.1.1:80'"), "also a real server"},
        {balanced(server, "address='10.0.0.101' port='80'"), "nothing stops a node that hangs"}};
    for (auto const& [resources, message] : cases)
        EXPECT_THAT(test::told(parse_config(test::group(resources), "f.xml")), testing::HasSubstr(message)) << resources;
}

}  // namespace
}  // namespace clusterd
