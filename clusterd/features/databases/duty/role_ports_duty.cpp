#include "clusterd/adapters/metrics/server.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/role_endpoints.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration role_port_retry = std::chrono::seconds(5);
constexpr Duration role_status_lifetime = std::chrono::milliseconds(100);  // It limits the work that clients can cause.

class RolePortsDuty final : public Duty {
public:
    RolePortsDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    void follow() override {
        if (std::exchange(followed_, context_.node.config()) == context_.node.config()) return;
        resources_.clear();
        for (GroupSpec const& group : context_.node.spec().groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.replicated && resource.attributes.contains("http-port"))
                    resources_[static_cast<std::uint16_t>(Attributes(resource.attributes).number("http-port", 0))] = resource.name;
        std::erase_if(servers_, [this](auto const& server) { return !resources_.contains(server.first); });
        open_ports();
    }

private:
    void open_ports() {
        std::vector<Finding> findings;
        for (auto const& [port, resource] : resources_) {
            if (servers_.contains(port)) continue;
            auto opened = metrics::Server::open_for_checks(
                context_.loop, port, [this, number = port](std::string const& target) { return respond(number, target); });
            if (opened)
                servers_[port] = std::move(*opened);
            else
                findings.push_back(
                    {.cause = Cause::server_warning,
                     .message = fmt::format("{} cannot listen on port {} for the load balancers of {}: {}.",
                                            name_of(context_.node.spec(), context_.self), port, resource, opened.error()),
                     .next = "Free the port, or change the attribute 'http-port'.",
                     .resource = resource});
        }
        if (!findings.empty()) retry_ = context_.loop.at(context_.loop.now().mono + role_port_retry, [this] { open_ports(); });
        post_.report(std::move(findings));
    }

    std::pair<unsigned, std::string> respond(std::uint16_t port, std::string const& target) {
        Now const now = context_.loop.now();
        if (now.mono >= status_expires_) {
            status_ = context_.node.status(now);
            status_expires_ = now.mono + role_status_lifetime;
        }
        if (now.mono >= context_.node.permit_end()) status_.permit = PermitSource::none;
        RoleResponse const response = role_response(status_, resources_.contains(port) ? resources_.at(port) : "", target);
        return {response.status, response.body};
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr followed_;
    std::map<std::uint16_t, std::string> resources_;
    Status status_;
    Instant status_expires_ = long_ago;
    Loop::HandlePtr retry_;
    std::map<std::uint16_t, std::unique_ptr<metrics::Server>> servers_;
};

}  // namespace

std::unique_ptr<Duty> make_role_ports_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<RolePortsDuty>(context, post);
}

}  // namespace clusterd
