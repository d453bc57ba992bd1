#include "clusterd/adapters/gate/udp_replies.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/resource_types/udp_ports.hpp"

#include <fmt/format.h>

namespace clusterd::clients {
namespace {

gate::UdpPorts udp_ports_by_address(Spec const& spec, std::string const& node) {
    gate::UdpPorts all;
    for (GroupSpec const& group : spec.groups) {
        std::set<int> ports;
        for (ResourceSpec const& resource : group.resources) ports.merge(udp_ports_of(resource));
        for (ResourceSpec const& resource : group.resources)
            if (!ports.empty() && resource.traits.floating_address && resource.attributes.contains("address"))
                if (auto const address = gate::parse_address(addresses_on(resource.attributes.at("address"), node)))
                    all[*address].insert(ports.begin(), ports.end());
    }
    return all;
}

class UdpDuty final : public Duty {
public:
    UdpDuty(DutyContext context, DutyPost& post)
        : context_(std::move(context)),
          post_(post),
          replies_(context_.loop, fmt::format("clusterd_{}_udp", at(context_.self)),
                   [this](std::string const& problem) { report(problem); }) {}

    void follow() override {
        if (auto const config = context_.node.config(); std::exchange(config_, config) != config)
            replies_.configure(udp_ports_by_address(config->spec, node_name()));
    }

private:
    std::string node_name() const { return name_of(context_.node.spec(), context_.self); }

    void report(std::string const& problem) {
        if (problem.empty()) return post_.report({});
        post_.report(
            {{Cause::address_gate,
              fmt::format("On {}, the rules for 'udp-ports' are missing, so clients may discard UDP replies: {}.", node_name(),
                          problem),
              "Make nftables work there. Otherwise remove the attribute, and let the server listen on the group's address, or "
              "use an option such as OpenVPN's 'multihome'."}});
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    gate::UdpReplies replies_;
};

}  // namespace

std::unique_ptr<Duty> make_udp_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<UdpDuty>(context, post);
}

}  // namespace clusterd::clients
