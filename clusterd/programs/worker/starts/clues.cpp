// While a service on this node fails its clients, adds what the job "clues" finds to status.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/starts/start_duties.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

constexpr Duration clues_pace = std::chrono::seconds(8), calm_clues_pace = std::chrono::seconds(20);
constexpr std::size_t most_suspects = 8;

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
                if (std::string const unit = Attributes(resource.attributes).text("unit"); !unit.empty())
                    units_[resource.name] = unit;
        task_.set_interval(units_.empty() ? Duration{0} : calm_clues_pace);
        task_.run_within(clues_pace);
    }

    void see(Event const& event) override {
        auto const* const health = std::get_if<event::HealthResult>(&event);
        if (health != nullptr && health->result != Health::ok && !units_.empty()) task_.run_within(clues_pace);
    }

private:
    struct Suspect {
        std::string group, resource, unit;
    };

    void look() {
        Status const status = context_.status();
        suspects_.clear();
        for (GroupStatus const& group : status.groups)
            for (ResourceStatus const& resource : group.resources)
                if (group.owner == context_.self && units_.contains(resource.name) && fails_its_clients(status, group, resource))
                    suspects_.push_back({group.name, resource.name, units_.at(resource.name)});
        suspects_.resize(std::min(suspects_.size(), most_suspects));
        examine(0);
    }

    // Only a unit with a profile can have clues, so the search goes on until one has.
    void examine(std::size_t index) {
        if (index == suspects_.size()) return conclude({});
        job_ = context_.jobs.run(
            "clues", suspects_[index].unit, std::chrono::minutes(1), [this, index](Result<std::string> const& clues) {
                auto const finished = std::move(job_);
                Suspect const& suspect = suspects_[index];
                if (!clues || clues->empty() || !units_.contains(suspect.resource)) return examine(index + 1);
                std::string const message = fmt::format("A possible cause for {} on {}: {}.", suspect.resource,
                                                        name_of(context_.node.spec(), context_.self), *clues);
                conclude({Finding{
                    .cause = Cause::resource_message, .message = message, .group = suspect.group, .resource = suspect.resource}});
            });
    }

    void conclude(std::vector<Finding> findings) {
        post_.report(std::move(findings));
        if (!suspects_.empty()) task_.run_within(clues_pace);
        task_.finish();
    }

    DutyContext context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::map<std::string, std::string> units_;  // By resource.
    std::vector<Suspect> suspects_;
    ScheduledTask task_{context_.scheduler, {}, [this] { look(); }};
    std::unique_ptr<Job> job_;
};

}  // namespace

std::unique_ptr<Duty> make_clues_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<CluesDuty>(context, post);
}

}  // namespace clusterd
