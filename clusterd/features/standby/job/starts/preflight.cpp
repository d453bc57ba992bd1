// Applies the standby's inspection to the resources of a configuration that is not active yet.
#include "clusterd/adapters/hosts/resource_context.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/standby/job/starts/address_holders.hpp"
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/platform/guard/guard_events.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "config/credential_files.hpp"
#include "config/parse.hpp"
#include "resources/common/readiness.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/driver.hpp"

#include <unistd.h>
#include <algorithm>
#include <set>

namespace clusterd {
namespace {

constexpr Duration longest_preflight = std::chrono::seconds(10);

// An inspection makes no call to the guard.
class UnconnectedGuard final : public GuardClient {};

class PreflightInspection {
public:
    PreflightInspection(PreflightRequest const& request, std::string node) : request_(request), node_(std::move(node)) {}

    PreflightOfNode run() {
        auto parsed = parse_config(request_.proposed, "the new configuration", Standing::counts);
        auto const self = parsed.spec ? find_node(*parsed.spec, node_) : std::nullopt;
        if (!parsed.spec || !self) return {.error = "the node cannot read the new configuration"};
        Config const config{{}, request_.proposed, std::move(*parsed.spec)};
        find_what_is_occupied();
        std::set<std::string> const wanted(request_.resources.begin(), request_.resources.end());
        for (GroupSpec const& group : config.spec.groups) {
            InspectionRequests const requests(config.spec, group, no_peer_);
            for (ResourceSpec const& resource : group.resources)
                if (wanted.contains(resource.name) && resource.possible[at(*self)]) check(resource, requests.of(resource, false));
        }
        result_.address_holders = find_address_holders(addresses_);
        for (CredentialFile const& file : credential_files(config.spec, parsed.telling))
            if (access(file.path.c_str(), F_OK) != 0) result_.absent_secrets.push_back(file.path);
        return result_;
    }

private:
    std::vector<Finding> lacks_here(ResourceSpec resource, InspectionRequest request) {
        request.may_be_enabled = request_.disables_units.value_or(false);
        choose_values_of_node(resource, node_);
        DriverContext const context{.guard = guard_, .events = events_, .changed = {}};
        return inspect_resource(resource, request, &context).lacks;
    }

    // What the inspection holds against a resource that runs here, such as its port or its mount, is the resource's own doing.
    void find_what_is_occupied() {
        if (request_.running.empty()) return;
        auto const active = parse_config(request_.active, "the active configuration", Standing::counts).spec;
        if (!active) return;
        for (auto const& [name, node] : request_.running) {
            Found const found = node == node_ && boot_now() < deadline_ ? find_by_name(*active, name) : Found{};
            if (found.resource == nullptr) continue;
            running_.insert(name);
            InspectionRequest const request = InspectionRequests(*active, *found.group, no_peer_).of(*found.resource, false);
            for (Finding const& lack : lacks_here(*found.resource, request)) occupied_.insert(lack.message);
        }
    }

    // The cluster stops a unit that is running already before it starts the unit.
    bool may_hold_its_ports(ResourceSpec const& resource) const {
        if (running_.contains(resource.name)) return true;
        if (!resource.attributes.contains("unit")) return false;
        auto const systemd = SystemdManager::connect(deadline_);
        if (!systemd) return false;
        auto const state = (*systemd)->state(resource.attributes.at("unit"));
        return state && state->runs();
    }

    void check(ResourceSpec const& resource, InspectionRequest const& request) {
        if (resource.traits.floating_address) choose_values_of_node(addresses_.emplace_back(resource), node_);
        if (boot_now() >= deadline_) {
            result_.error = "not all resources could be checked within 10 s";
            return;
        }
        result_.checked.push_back(resource.name);
        Inspection own_ports;
        if (may_hold_its_ports(resource)) inspect_ports(resource, request, own_ports);
        std::vector<Finding> told = own_ports.lacks;
        for (Finding const& lack : lacks_here(resource, request)) {
            auto const repeats = [&lack](Finding const& earlier) { return lack.message.ends_with(earlier.message); };
            if (occupied_.contains(lack.message) || std::ranges::any_of(told, repeats)) continue;
            told.push_back(lack);
            result_.problems.emplace_back(lack).resource = resource.name;
        }
    }

    PreflightRequest const& request_;
    std::string node_;
    Instant deadline_ = boot_now() + longest_preflight;
    std::optional<Readiness> no_peer_;
    UnconnectedGuard guard_;
    GuardEvents events_;
    std::set<std::string> running_, occupied_;
    std::vector<ResourceSpec> addresses_;
    PreflightOfNode result_;
};

}  // namespace

void run_preflight_job(JobChannel& channel) {
    auto const request = parse_start_check<PreflightRequest>(channel.receive());
    std::string const node = channel.receive();
    channel.send(start_check_json(request ? PreflightInspection(*request, node).run() : PreflightOfNode{.error = request.error()}));
}

}  // namespace clusterd
