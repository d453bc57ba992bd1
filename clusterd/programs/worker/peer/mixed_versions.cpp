#include "clusterd/programs/worker/peer/mixed_versions.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/transition.hpp"
#include "config/default_sets.hpp"
#include "config/first_format.hpp"
#include "config/fourth_format.hpp"
#include "config/second_format.hpp"
#include "config/third_format.hpp"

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

}  // namespace

void MixedVersions::peer_connected() {
    peer_format_ = Format::first;
    hosts_[at(other(self_))] = AgentHosts::current;
    if (hosts_[at(self_)] == AgentHosts::old) peer_.send(PeerMessage::has_old_agent_hosts);
    if (hosts_[at(self_)] == AgentHosts::third_format) peer_.send(PeerMessage::has_third_format_hosts);
    if (hosts_[at(self_)] == AgentHosts::fifth_format) peer_.send(PeerMessage::has_fifth_format_hosts);
    peer_.send(PeerMessage::reads_second_format);
    peer_.send(PeerMessage::reads_fourth_format);
    peer_.send(PeerMessage::reads_fifth_format);
    peer_.send(PeerMessage::reads_sixth_format);
    peer_.send(PeerMessage::has_seventh_defaults);
    peer_.send(PeerMessage::lets_go);
}

void MixedVersions::found_old_agent_hosts(NodeIndex node) {
    bool const is_news = std::exchange(hosts_[at(node)], AgentHosts::old) != AgentHosts::old;
    if (is_news && node == self_) peer_.send(PeerMessage::has_old_agent_hosts);
}

void MixedVersions::found_third_format_hosts(NodeIndex node) {
    if (hosts_[at(node)] >= AgentHosts::third_format) return;
    hosts_[at(node)] = AgentHosts::third_format;
    if (node == self_) peer_.send(PeerMessage::has_third_format_hosts);
}

void MixedVersions::found_fifth_format_hosts(NodeIndex node) {
    if (hosts_[at(node)] != AgentHosts::current) return;
    hosts_[at(node)] = AgentHosts::fifth_format;
    if (node == self_) peer_.send(PeerMessage::has_fifth_format_hosts);
}

Result<Done> MixedVersions::check_sixth_format(Spec const& spec, std::string const& addition) const {
    if (peer_.connected() && peer_format_ < Format::sixth) return peer_cannot_read(spec.nodes[at(other(self_))], addition);
    for (std::size_t node = 0; node < hosts_.size(); ++node)
        if (hosts_[node] != AgentHosts::current) return drivers_cannot_read(spec.nodes[node], addition);
    return Done{};
}

Result<Done> MixedVersions::check_seventh_format(Spec const& spec, std::string const& addition) const {
    if (peer_.connected() && peer_format_ < Format::seventh) return peer_cannot_read(spec.nodes[at(other(self_))], addition);
    return Done{};
}

Result<Done> MixedVersions::check_runnable(Spec const& next) const {
    if (next.defaults >= Defaults::v0_7)
        if (auto known = check_seventh_format(next, "defaults=\"0.7\""); !known) return known;
    auto const addition = addition_to_third_format(next);
    if (!addition) return Done{};
    if (peer_.connected() && peer_format_ < Format::fourth) return peer_cannot_read(next.nodes[at(other(self_))], *addition);
    for (std::size_t node = 0; node < hosts_.size(); ++node)
        if (hosts_[node] >= AgentHosts::third_format) return drivers_cannot_read(next.nodes[node], *addition);
    return Done{};
}

Result<Done> MixedVersions::check_readable(Spec const& spec, std::string const& xml) const {
    if (peer_.connected() && peer_format_ < Format::fifth)
        if (auto const addition = addition_to_fourth_format(xml)) return peer_cannot_read(spec.nodes[at(other(self_))], *addition);
    if (peer_.connected() && peer_format_ < Format::third)
        if (auto const addition = peer_format_ == Format::first ? addition_to_first_format(xml) : addition_to_second_format(xml))
            return peer_cannot_read(spec.nodes[at(other(self_))], *addition);
    for (std::size_t node = 0; node < hosts_.size(); ++node) {
        if (hosts_[node] != AgentHosts::old) continue;
        if (auto const addition = addition_to_first_format(xml)) return drivers_cannot_read(spec.nodes[node], *addition);
    }
    auto const addition = addition_to_fifth_format(xml);
    return addition ? check_sixth_format(spec, *addition) : Done{};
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
    if (needs_steps && peer_.connected() && peer_format_ == Format::first)
        return error_of(reasons::live_change_needs_upgrade(active.nodes[at(other(self_))].name));
    // An old driver would not take the lifetime off its address when the permit becomes too short for one.
    for (std::size_t node = 0; node < hosts_.size() && other_timing; ++node)
        if (hosts_[node] == AgentHosts::old)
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
        if (hosts_[node] != AgentHosts::old && !(node == at(self_) && has_old_drivers)) continue;
        std::string const& name = status.nodes[node].name;
        status.warn(Cause::restart_needed,
                    name + " was upgraded in place, and still uses the resource drivers of the previous version.",
                    "Run 'systemctl restart clusterd' on " + name +
                        " before that node's next reboot. The restart moves the node's groups to the other node.");
    }
}

}  // namespace clusterd
