#include "clusterd/programs/worker/peer/mixed_versions.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/transition.hpp"
#include "config/additions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

Error peer_cannot_read(NodeSpec const& peer, std::string const& addition) {
    return Error{fmt::format("{0} runs an older clusterd, which cannot read {1}. Upgrade {0} first", peer.name, addition)};
}

Error drivers_cannot_read(NodeSpec const& node, std::string const& addition) {
    return Error{
        fmt::format("{0} still uses the resource drivers of the previous version, which may not understand {1}. "
                    "First run 'systemctl restart clusterd' on {0}",
                    node.name, addition)};
}

// Otherwise an agent host ignores what it does not know, which does no harm.
bool drivers_must_know(Release addition, Release hosts) {
    return hosts < addition && (hosts == Release::v0_1 || addition == Release::v0_4 || addition == Release::v0_6);
}

}  // namespace

void MixedVersions::peer_connected() {
    peer_release_ = Release::v0_1;
    hosts_[at(other(self_))] = this_release;
    announce_own_hosts();
    peer_.send(PeerMessage::reads_second_format);
    peer_.send(PeerMessage::reads_fourth_format);
    peer_.send(PeerMessage::reads_fifth_format);
    peer_.send(PeerMessage::reads_sixth_format);
    peer_.send(PeerMessage::has_seventh_defaults);
    peer_.send(PeerMessage::lets_go);
}

void MixedVersions::announce_own_hosts() const {
    if (hosts_[at(self_)] == Release::v0_1) peer_.send(PeerMessage::has_old_agent_hosts);
    if (hosts_[at(self_)] == Release::v0_3) peer_.send(PeerMessage::has_third_format_hosts);
    if (hosts_[at(self_)] == Release::v0_5) peer_.send(PeerMessage::has_fifth_format_hosts);
}

void MixedVersions::found_agent_hosts(NodeIndex node, Release release) {
    if (hosts_[at(node)] <= release) return;
    hosts_[at(node)] = release;
    if (node == self_) announce_own_hosts();
}

Result<Done> MixedVersions::check_known(Spec const& spec, Release release, std::string const& addition) const {
    if (peer_.connected() && peer_release_ < release) return peer_cannot_read(spec.nodes[at(other(self_))], addition);
    for (std::size_t node = 0; node < hosts_.size(); ++node)
        if (drivers_must_know(release, hosts_[node])) return drivers_cannot_read(spec.nodes[node], addition);
    return Done{};
}

Result<Done> MixedVersions::check_readable(Spec const& spec, std::string const& xml) const {
    // The search takes the loop's time, and there may be 10,000 resources.
    if (std::min({peer_.connected() ? peer_release_ : this_release, hosts_[0], hosts_[1]}) == this_release) return Done{};
    for (auto const& [release, addition] : additions_in(xml))
        if (auto known = check_known(spec, release, addition); !known) return known;
    return Done{};
}

Result<Done> MixedVersions::check_live_change(Spec const& active, Spec const& next, bool on_trial) const {
    if (next.defaults > active.defaults && !peer_.connected())
        return Error{fmt::format("{0} is not connected, so its version may not know the new defaults. Start clusterd on {0} first",
                                 active.nodes[at(other(self_))].name)};
    bool const other_timing = active.timing != next.timing;
    bool const other_kind_of_vote =
        active.quorum_disk.has_value() != next.quorum_disk.has_value() || active.tiebreaker != next.tiebreaker;
    bool const disk_on_trial = on_trial && (active.quorum_disk != next.quorum_disk || active.witness != next.witness);
    bool const needs_steps = other_timing || other_kind_of_vote || disk_on_trial || links_of(active) != links_of(next);
    if (needs_steps && peer_.connected() && peer_release_ == Release::v0_1)
        return error_of(reasons::live_change_needs_upgrade(active.nodes[at(other(self_))].name));
    // An old driver would not take the lifetime off its address when the permit becomes too short for one.
    for (std::size_t node = 0; node < hosts_.size() && other_timing; ++node)
        if (hosts_[node] == Release::v0_1)
            return Error{fmt::format(
                "{0} still uses the resource drivers of the previous version, which cannot follow a change of the timing. "
                "First run 'systemctl restart clusterd' on {0}",
                active.nodes[node].name)};
    return Done{};
}

void MixedVersions::add_warnings(Status& status) const {
    // The database drivers of version 0.2.0 do not notice foreign data.
    bool const has_old_drivers = std::ranges::any_of(status.replicated, [this](auto const& entry) {
        CopyState const& state = entry.second.copies[at(self_)].state;
        return !entry.second.by_agent && state.role != CopyRole::unknown && !state.takes_orders;
    });
    for (std::size_t node = 0; node < hosts_.size(); ++node) {
        if (hosts_[node] != Release::v0_1 && !(node == at(self_) && has_old_drivers)) continue;
        std::string const& name = status.nodes[node].name;
        status.warn(Cause::restart_needed,
                    name + " was upgraded in place, and still uses the resource drivers of the previous version.",
                    "Run 'systemctl restart clusterd' on " + name +
                        " before that node's next reboot. The restart moves the node's groups to the other node.");
    }
}

}  // namespace clusterd
