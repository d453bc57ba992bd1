// Knows which release the peer runs during an upgrade, and refuses a configuration that the peer cannot read.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "config/release.hpp"

#include <optional>
#include <string>

namespace clusterd {

class MixedVersions {
public:
    MixedVersions(NodeIndex self, PeerMessages const& peer) : self_(self), peer_(peer) {}

    // Forgets what the peer announced in its last session, and sends this node's announcements.
    void peer_connected();
    void peer_reads(Release release);
    // Every release ends its announcements with PeerMessage::lets_go. Until then, a missing announcement proves nothing.
    void peer_has_announced_all() { has_announced_all_ = true; }

    // The peer is connected, and has announced a version that is newer than 0.7.0.
    bool peer_has_one_behaviour() const { return peer_.connected() && peer_release_ >= Release::v0_8; }

    // `spec` is the active configuration, and `xml` is the valid one that is to replace it.
    Result<Done> check_readable(Spec const& spec, std::string const& xml) const;
    void add_warnings(Status& status) const;

private:
    bool peer_is_too_old() const { return peer_.connected() && has_announced_all_ && !peer_release_; }

    NodeIndex self_;
    PeerMessages const& peer_;
    std::optional<Release> peer_release_;  // The newest release that the peer has announced in this session.
    bool has_announced_all_ = false;
};

}  // namespace clusterd
