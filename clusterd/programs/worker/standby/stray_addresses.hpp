// Removes a floating address that appears on this node although its resource is not online here, and records an event.
//
// An address is legitimate from its start on this node until it is reported offline, and while this node owns its group and either
// wants it online or is in maintenance. Any other is a stray. An action on its resource waits for the removal, so no probe or start
// adopts it. Called by the worker on the loop's thread; the removal runs on a thread of its own.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/link/interfaces.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

class StrayAddresses {
public:
    using Address = AddressKeeper::Address;
    struct Callbacks {
        std::function<bool(Address const&)> belongs_here;  // by the decision and the permit
        std::function<void(effect::RecordEvent const&)> record;
    };
    StrayAddresses(Loop& loop, Interfaces& interfaces, std::string node, Callbacks callbacks);

    void configure(std::vector<Address> const& addresses);
    // Nothing is removed before this call. `resumed`: a previous worker may have started the addresses, so each is legitimate until
    // it is reported offline.
    void start(bool resumed);
    void review();  // after the addresses, the decision or the permit changed

    // Calls `perform` at once, or when a stray copy of the resource's address has been removed.
    void before_action(std::string const& resource, ActionKind kind, std::function<void()> perform);
    void reported(std::string const& resource, ResourceState state);

private:
    struct Watched {
        Address spec;
        bool claimed = false;      // started or taken over here, and not yet reported offline
        bool is_new = true;        // not reviewed since it was added to the configuration
        std::string taken_from{};  // the interface on which the owner had it before it was configured
        Instant removed_at = long_ago, reported_at = long_ago;
    };
    std::optional<net::AddressOnLink> find(Address const& spec) const;
    std::string interface_of(net::AddressOnLink const& present) const;
    void review(Watched& watched, bool may_wait);
    void remove(Watched& watched, net::AddressOnLink const& present);
    void removed(std::string const& resource, net::AddressOnLink const& present, Result<Done> const& result);

    Loop& loop_;
    Interfaces& interfaces_;
    std::string node_;
    Callbacks callbacks_;
    bool started_ = false;
    std::map<std::string, Watched> watched_;
    std::map<std::string, std::vector<std::function<void()>>> removing_;  // resource -> the actions that wait
    Loop::HandlePtr retry_;
    std::unique_ptr<IoThread> thread_;  // created for the first stray
};

}  // namespace clusterd
