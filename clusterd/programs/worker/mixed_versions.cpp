// See mixed_versions.hpp.
#include "clusterd/programs/worker/mixed_versions.hpp"

#include "clusterd/core/model/cause.hpp"
#include "config/first_format.hpp"

#include <fmt/format.h>

#include <utility>

namespace clusterd {

void MixedVersions::peer_connected() {
    peer_format_ = Format::first;
    hosts_[at(other(self_))] = AgentHosts::current;
    if (hosts_[at(self_)] == AgentHosts::old) peer_.send(PeerMessage::has_old_agent_hosts);
    peer_.send(PeerMessage::reads_second_format);
    peer_.send(PeerMessage::lets_go);
}

void MixedVersions::found_old_agent_hosts(NodeIndex node) {
    bool const is_news = std::exchange(hosts_[at(node)], AgentHosts::old) == AgentHosts::current;
    if (is_news && node == self_) peer_.send(PeerMessage::has_old_agent_hosts);
}

Result<Done> MixedVersions::check_readable(Spec const& spec, std::string const& xml) const {
    if (peer_.connected() && peer_format_ == Format::first)
        if (auto const addition = addition_to_first_format(xml))
            return Error{fmt::format("{0} runs an older clusterd, which cannot read {1}. Upgrade {0} first",
                                     spec.nodes[at(other(self_))].name, *addition)};
    for (std::size_t node = 0; node < hosts_.size(); ++node) {
        if (hosts_[node] == AgentHosts::current) continue;
        if (auto const addition = addition_to_first_format(xml))
            return Error{
                fmt::format("{0} still uses the resource drivers of the previous version, which may not understand {1}. "
                            "First run 'systemctl restart clusterd' on {0}",
                            spec.nodes[node].name, *addition)};
    }
    return Done{};
}

void MixedVersions::add_warnings(Status& status) const {
    for (std::size_t node = 0; node < hosts_.size(); ++node) {
        if (hosts_[node] == AgentHosts::current) continue;
        std::string const& name = status.nodes[node].name;
        status.warn(Cause::restart_needed,
                    name + " was upgraded in place, and still uses the resource drivers of the previous version.",
                    "Run 'systemctl restart clusterd' on " + name +
                        " before that node's next reboot. The restart moves the node's groups to the other node.");
    }
}

}  // namespace clusterd
