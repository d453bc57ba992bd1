// The quorum disk that is to come (`clusterctl quorum replace`): both nodes open and read it before the configuration names it. So one that a node
// doesn't reach never costs the third vote, and the one that both read is at hand the moment it counts.
//
// The worker makes one, and passes on what disks and peer say. Decides nothing that the core knows of; writes nothing on the disk (at a witness this node's own
// object once more, as it is: could it write there?).
#pragma once

#include "clusterd/adapters/quorum/quorum.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/wire/quorum_look.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

class NextDisk {
public:
    struct Callbacks {
        std::function<std::unique_ptr<QuorumDisk>(QuorumPlace const&)> open;  // its events come back to take()
        std::function<void(std::string)> tell;                                // a line for the peer; lost where it can't be reached
        std::function<void()> told;                                           // look() may have more to say
    };
    NextDisk(Loop& loop, std::string node, std::string peer, Callbacks callbacks);
    ~NextDisk();

    // An operator asks: `first`, and again after told(). nullopt until both nodes have answered; `last`: who hasn't yet is said to be silent.
    std::optional<std::vector<QuorumSeen>> look(QuorumPlace const& place, bool first, bool last);
    bool take(std::string const& line);   // from the peer
    bool take(Event const& event);        // from a disk. Both: false where it isn't about this
    // The disk there, where it was read: the caller's from now on, and with it its events. Null: it isn't at hand.
    std::unique_ptr<QuorumDisk> give(QuorumPlace const& place);

private:
    bool looking() const { return asked_ && !(own_ && theirs_); }
    void refuse(QuorumPlace const& place);  // the peer's question
    void open(QuorumPlace const& place);
    void close();
    void drop();

    Loop& loop_;
    std::string node_, peer_;
    Callbacks callbacks_;
    std::unique_ptr<QuorumDisk> disk_;
    QuorumPlace place_;               // of disk_
    std::optional<QuorumSeen> own_, theirs_;
    std::optional<QuorumPlace> asked_;  // last, by an operator here
    bool peer_asks_ = false;
    Loop::HandlePtr unusable_, forget_;
};

}  // namespace clusterd
