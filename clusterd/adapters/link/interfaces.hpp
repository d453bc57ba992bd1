// The machine's network interfaces and their addresses, kept up to date by rtnetlink. For networks.cpp and the worker.
#pragma once

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/adapters/link/address.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/platform/net/netlink_monitor.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace clusterd {

struct Interface {
    int index = 0;
    std::string name;
    bool enabled = false;  // set up by the administrator
    bool carrier = false;
    bool resolves = false;  // uses ARP and neighbour discovery
    net::Mac mac{};
    bool operator==(Interface const&) const = default;
};

class Interfaces {
public:
    // `changed` after the first complete list and after anything that may matter; `failed` where netlink can't be had or was lost.
    Interfaces(Loop& loop, std::function<void()> changed, std::function<void(std::string)> failed);
    std::optional<Interface> find(std::string const& name) const;  // also by an alternative name
    std::optional<Interface> find(int index) const;
    std::vector<net::AddressOnLink> const& addresses() const { return addresses_; }  // without their lifetimes and flags
    // Reads what the kernel has reported so far; `changed` follows from the loop. False while the list is incomplete.
    bool refresh();

private:
    void open();
    bool read_pending();
    bool take(nlmsghdr const* header);
    bool take_address(nlmsghdr const* header);

    Loop& loop_;
    std::function<void()> changed_;
    std::function<void(std::string)> failed_;
    std::optional<net::NetlinkMonitor> monitor_;
    Loop::HandlePtr watch_, retry_, notify_;
    bool links_complete_ = false, complete_ = false;
    std::vector<net::AddressOnLink> addresses_;
    std::map<int, Interface> by_index_;
};

}  // namespace clusterd
