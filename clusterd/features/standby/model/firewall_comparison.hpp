// Chooses the hosts with which two firewalls are tried, and compares the results (docs/internals/firewalls.md). Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"

namespace clusterd::firewalls {

using procedures::FirewallOutline;
using procedures::ServedPort;
using procedures::Texts;

// The TCP port that a share, a print queue or a database has by its configuration, or 0.
int port_of_type(ResourceSpec const& resource);

// Adds what the resource offers to other machines. A database that the cluster keeps closed offers nothing.
void add_resource(procedures::DescribeFirewall& action, std::string const& group, ResourceSpec const& resource);

// The ports are those of `first`. Every range of addresses that either firewall could treat differently gets one host.
procedures::TryFirewall plan_trial(FirewallOutline const& first, FirewallOutline const& second, Texts virtual_addresses);

// Each text is an example of such a host, or empty if there is none.
struct PortAccess {
    ServedPort port = {};
    std::string admitted = {}, refused = {};  // By the first node.
    std::string only_by_first = {}, only_by_second = {};
    std::string through_new_address = {};  // The first node would admit it only at a virtual address that it does not know yet.
};

// `first` and `second` are the nodes' replies to the trial.
std::vector<PortAccess> compare_access(procedures::TryFirewall const& trial, FirewallOutline const& of_first, Texts const& first,
                                       Texts const& second);

// Such as "TCP port 8080".
std::string port_words(ServedPort const& port);
// The step that closes the port on the node `open`.
std::string advice_to_close(std::string const& open, std::string const& closed, std::string const& listing);

}  // namespace clusterd::firewalls
