// One machine's part in the test whether the network lets the virtual address move. The machines send each other marked UDP
// packets, and watch for them on a packet socket, so their own firewalls cannot distort the result.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "config/text/values.hpp"

#include <string>

namespace clusterd::tool::setup {

// The constructor and hold() throw Stop if they fail.
class AddressTrial {
public:
    AddressTrial(std::string const& address, std::string interface);
    ~AddressTrial();
    AddressTrial(AddressTrial const&) = delete;
    AddressTrial& operator=(AddressTrial const&) = delete;

    // Adds and announces the address. If the helper is killed, the kernel removes it within 20 s.
    void hold();
    // Waits for a moment.
    bool has_seen(std::string const& mark) const;

private:
    IpAddress address_;
    std::string interface_;
    UniqueFd packets_;
    int held_on_ = 0;
};

}  // namespace clusterd::tool::setup
