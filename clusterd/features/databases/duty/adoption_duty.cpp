#include "clusterd/features/databases/duty/adoption_duty.hpp"

#include "clusterd/core/node/node.hpp"
#include "clusterd/wire/database_step.hpp"
#include "config/attributes.hpp"

#include <list>

namespace clusterd {
namespace {

class AdoptionDuty final : public Duty {
public:
    explicit AdoptionDuty(DutyContext const& context) : context_(context) {}

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "step") return Duty::answer(request, reply);
        auto const step = parse_database_request(request.body);
        if (!step) return reply(step.failure());
        if (needs_unmanaged_server(step->step) && is_configured(step->server))
            return reply(Error{step->server.data + " belongs to a resource of the cluster"});
        auto const job = jobs_.emplace(jobs_.end());
        *job = context_.jobs.run("adoption", database_json(*step), std::chrono::minutes(9),
                                 [this, job, reply](Result<std::string> const& line) {
                                     reply(line);
                                     jobs_.erase(job);
                                 });
    }

private:
    bool is_configured(PackagedDatabase const& server) const {
        for (GroupSpec const& group : context_.node.spec().groups)
            for (ResourceSpec const& resource : group.resources) {
                Attributes const given(resource.attributes);
                bool const same_cluster = !server.cluster.empty() && given.text("cluster") == server.cluster;
                if (resource.type == server.type && (same_cluster || given.text("data") == server.data)) return true;
            }
        return false;
    }

    DutyContext const context_;
    std::list<std::unique_ptr<Job>> jobs_;
};

}  // namespace

std::unique_ptr<Duty> make_adoption_duty(DutyContext const& context, DutyPost& /*post*/) {
    return std::make_unique<AdoptionDuty>(context);
}

}  // namespace clusterd
