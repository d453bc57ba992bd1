// While a known server on this node fails its clients, adds what the job "clues" finds to status.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/starts/start_duties.hpp"
#include "config/attributes.hpp"
#include "config/known_servers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration clues_pace = std::chrono::seconds(8);

bool fails_its_clients(Status const& status, GroupStatus const& group, ResourceStatus const& resource) {
    return resource.report.health == Health::failed || resource.report.health == Health::degraded ||
           std::ranges::any_of(status.typed_warnings, [&](Finding const& warning) {
               return warning.group == group.name && warning.cause == Cause::http_status_changed &&
                      warning.resource == resource.name;
           });
}

class CluesDuty final : public Duty {
public:
    CluesDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        units_.clear();
        for (GroupSpec const& group : config_->spec.groups)
            for (ResourceSpec const& resource : group.resources)
                if (std::string const unit = Attributes(resource.attributes).text("unit");
                    !unit.empty() && known_server(unit) != nullptr)
                    units_[resource.name] = unit;
        look_later();
    }

private:
    void look_later() {
        timer_ = context_.loop.at(context_.loop.now().mono + clues_pace, [this] { look(); });
    }

    void look() {
        if (units_.empty()) return post_.report({});
        look_later();
        if (job_) return;
        Status const status = context_.status();
        for (GroupStatus const& group : status.groups)
            for (ResourceStatus const& resource : group.resources)
                if (group.owner == context_.self && units_.contains(resource.name) && fails_its_clients(status, group, resource))
                    return examine(group.name, resource.name);
        post_.report({});
    }

    void examine(std::string const& group, std::string const& resource) {
        job_ = context_.jobs.run(
            "clues", units_.at(resource), std::chrono::minutes(1), [this, group, resource](Result<std::string> const& clues) {
                auto const finished = std::move(job_);
                if (!clues || clues->empty() || units_.empty()) return post_.report({});
                std::string const message = fmt::format("A possible cause for {} on {}: {}.", resource,
                                                        name_of(context_.node.spec(), context_.self), *clues);
                post_.report({Finding{.cause = Cause::resource_message, .message = message, .group = group, .resource = resource}});
            });
    }

    DutyContext context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::map<std::string, std::string> units_;  // By resource.
    Loop::HandlePtr timer_;
    std::unique_ptr<Job> job_;
};

}  // namespace

std::unique_ptr<Duty> make_clues_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<CluesDuty>(context, post);
}

}  // namespace clusterd
