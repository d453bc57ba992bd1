#include "clusterd/programs/worker/peer/mixed_versions.hpp"

#include "clusterd/core/model/cause.hpp"
#include "config/additions.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {

void MixedVersions::peer_connected() {
    peer_release_.reset();
    has_announced_all_ = false;
    peer_.send(PeerMessage::reads_seventh_format);
    peer_.send(PeerMessage::has_one_behaviour);
    peer_.send(PeerMessage::lets_go);
}

void MixedVersions::peer_reads(Release release) {
    peer_release_ = std::max(peer_release_.value_or(release), release);
}

Result<Done> MixedVersions::check_readable(Spec const& spec, std::string const& xml) const {
    // The search takes the loop's time, and there may be 10,000 resources.
    if (!peer_.connected() || peer_release_ == this_release) return Done{};
    std::optional<std::string> const addition =
        peer_is_too_old() ? "this configuration" : addition_after(peer_release_.value_or(oldest_peer), xml);
    if (!addition) return Done{};
    return Error{fmt::format("{0} runs an older clusterd, which cannot read {1}. Upgrade {0} first",
                             spec.nodes[at(other(self_))].name, *addition)};
}

void MixedVersions::add_warnings(Status& status) const {
    if (!peer_is_too_old()) return;
    std::string const& name = status.nodes[at(other(self_))].name;
    status.warn(Cause::peer_too_old,
                name + " runs a clusterd that is older than 0.7.0, which this version does not support as a peer.",
                "Upgrade clusterd on " + name + " too. Stop it there, install this version, and start it again.");
}

}  // namespace clusterd
