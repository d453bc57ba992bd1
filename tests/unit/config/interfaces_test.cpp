// Interfaces that are left out or given per node, link-local addresses, and an address for each site.
#include "config/text/interfaces.hpp"

#include "clusterd/core/model/names.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

std::string floating(std::string const& attributes, std::string const& name = "ip") {
    return "<ip-address name='" + name + "' " + attributes + "/>";
}

std::string with_network(std::string const& network, std::string const& address) {
    return cluster("<network name='n' " + network + "/><group name='g'>" + floating(address) + "</group>");
}

bool is_on_network(std::string const& network, std::string const& address) {
    auto const spec = parse_config(with_network(network, address), "f.xml").spec;
    EXPECT_TRUE(spec) << network << " " << address;
    return spec && uses_network(spec->groups[0].resources[0], spec->networks[0]);
}

TEST(InterfaceAttribute, IsOptionalOrNamesOneInterfaceForEachNode) {
    expect_no_problem(group(floating("address='10.0.0.9/24'")));
    expect_no_problem(group(floating("address='10.0.0.9/24' interface='beta=ens18 alpha=eth0'")));
    EXPECT_EQ(interface_on("beta=ens18 alpha=eth0", "alpha"), "eth0");
    EXPECT_EQ(interface_on("beta=ens18 alpha=eth0", "beta"), "ens18");
    EXPECT_EQ(interface_on("eth0", "beta"), "eth0");
}

TEST(InterfaceAttribute, MistakesInThePerNodeFormAreExplained) {
    auto const with = [](std::string const& value) { return group(floating("address='10.0.0.9/24' interface='" + value + "'")); };
    expect_error(with("alpha=eth0 bta=ens18"), "\"bta\" is not a node; name each node once");
    expect_error(with("alpha=eth0 alpha=ens18"), "is named twice");
    expect_warning(with("alpha=eth0"), "is read as the name of one interface");
    for (char const* value : {"eth0 ens18", "alpha:eth0 beta:ens18", "alpha= beta=ens18"})
        expect_error(with(value), "such as alpha=eth0 beta=ens18");
}

TEST(InterfaceAttribute, AnAddressUsesANetworkByInterfaceOrElseBySubnet) {
    EXPECT_TRUE(is_on_network("interface='alpha=eth0 beta=ens18'", "address='10.0.0.9/24' interface='beta=ens18 alpha=eth0'"));
    EXPECT_FALSE(is_on_network("interface='alpha=eth0 beta=eth1'", "address='10.0.0.9/24' interface='alpha=eth1 beta=eth0'"));
    EXPECT_FALSE(is_on_network("interface='eth1' ping='10.0.0.1'", "address='10.0.0.9/24' interface='eth0'"));
    EXPECT_TRUE(is_on_network("interface='eth0' ping='10.0.1.1'", "address='10.0.0.9/23'"));
    EXPECT_TRUE(is_on_network("ping='10.0.0.1 fd00::1'", "address='fd00::9/64' interface='eth0'"));
    EXPECT_FALSE(is_on_network("ping='10.0.2.1'", "address='10.0.0.9/23'"));
    expect_warning(with_network("ping='10.0.2.1'", "address='10.0.0.9/23'"), "no group fails over when this network is down");
    expect_error(with_network("", "address='10.0.0.9/23'"), "there is nothing to monitor");
}

TEST(LinkLocalAddress, NeedsAnInterfaceAndIsUniqueOnIt) {
    std::string const first = floating("address='fe80::1/64' interface='eth0'", "first");
    expect_no_problem(group(first + floating("address='fe80::1/64' interface='eth1'")));
    expect_error(group(first + floating("address='fe80::1/64' interface='alpha=eth1 beta=eth0'")),
                 "on eth0 of beta is already used");
    expect_error(group(floating("address='fe80::1/64'")), "add interface=");
    expect_error(group(floating("address='fe80::1%eth0/64'")), "name the interface in the attribute 'interface'");
}

TEST(AddressForEachSite, BothNodesArePossibleIfAnOrJoinsTheAddresses) {
    std::string const sites =
        floating("address='10.0.0.9/24' possible='alpha'", "a") + floating("address='10.1.0.9/24' possible='beta'", "b");
    std::string const route = "<route name='r' destination='10.9.0.0/16' gateway='10.0.0.1' depends='a' possible='alpha'/>";
    auto const spec = parse_config(group(sites + route + "<dummy name='app' depends='a or b'/>"), "f.xml").spec;
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->groups[0].possible, (std::array<bool, 2>{true, true}));
    for (char const* rest :
         {"", "<dummy name='app' depends='a b'/>", "<dummy name='x' depends='a or b'/><dummy name='y' depends='a'/>"})
        EXPECT_FALSE(parse_config(group(sites + rest), "f.xml").spec) << rest;
}

TEST(AddressForEachSite, AGroupThatTheFirstReleaseAcceptedKeepsItsNode) {
    std::string const addresses = floating("address='10.0.0.9/24' possible='alpha'", "a") + floating("address='10.1.0.9/24'", "b");
    auto const spec = parse_config(group(addresses + "<dummy name='app' depends='a or b'/>"), "f.xml").spec;
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->groups[0].possible, (std::array<bool, 2>{true, false}));
}

}  // namespace
}  // namespace clusterd::test
