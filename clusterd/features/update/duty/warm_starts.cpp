#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/features/update/duty/nonlocal_bind.hpp"
#include "clusterd/features/update/model/proof.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::ops {
namespace {

// Many programs count as online before they have read their configuration. The owner keeps serving during this time.
constexpr Duration warm_start_must_last = std::chrono::seconds(1);

class WarmStarts final : public Duty {
public:
    explicit WarmStarts(DutyContext context) : context_(std::move(context)), bind_(context_.paths.run_dir) {}

    void follow() override {
        std::vector<std::string> overtaken;
        for (auto const& [name, start] : starts_)
            if (!can_be_cancelled(name)) overtaken.push_back(name);
        for (std::string const& name : overtaken) release(name);
        std::erase_if(binding_, [this](std::string const& name) { return arriving_group_of(name) == nullptr; });
        if (binding_.empty()) bind_.restore();
    }

    void before(Effect const& effect) override {
        if (std::holds_alternative<effect::EmergencyStop>(effect))
            while (!starts_.empty()) forget(starts_.begin()->first);
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        if (action == nullptr || action->kind != ActionKind::start || arriving_group_of(action->resource) == nullptr) return;
        binding_.insert(action->resource);
        bind_.allow();
        forget(action->resource);
        if (can_be_cancelled(action->resource)) starts_[action->resource] = {action->action};
    }

    void intercept(EventOffer& offer) override {
        auto const* const changed = std::get_if<event::ResourceChanged>(&offer.event());
        auto const found = changed != nullptr ? starts_.find(changed->resource) : starts_.end();
        if (found == starts_.end()) return;
        Start& start = found->second;
        if (changed->action != (start.news.empty() ? start.action : 0)) return;
        WithheldEvent const news = offer.withhold(warm_start_must_last, [this, name = changed->resource] { release(name); });
        if (changed->state == ResourceState::online) return start.news.push_back(news);
        // The program has not lasted, so its end becomes the result of its start.
        event::ResourceChanged result = *changed;
        result.action = start.action;
        forget(result.resource);
        news.release_as(result);
    }

private:
    struct Start {
        std::uint64_t action = 0;
        std::vector<WithheldEvent> news = {};  // The first is the result of the action.
    };

    void release(std::string const& resource) {
        if (auto const entry = starts_.extract(resource))
            for (WithheldEvent const& each : entry.mapped().news) each.release();
    }

    void forget(std::string const& resource) {
        if (auto const entry = starts_.extract(resource))
            for (WithheldEvent const& each : entry.mapped().news) each.settle();
    }

    // Null unless the resource is a warm program whose group is moving to this node.
    GroupSpec const* arriving_group_of(std::string const& resource) {
        if (std::exchange(config_, context_.node.config()) != context_.node.config()) {
            groups_.clear();
            for (GroupSpec const& group : config_->spec.groups)
                for (ResourceSpec const& each : group.resources)
                    if (is_warm(each) && !is_clone(each) && needs_proof(each)) groups_[each.name] = &group;
        }
        auto const found = groups_.find(resource);
        DecisionPtr const decision = context_.node.decision();
        if (found == groups_.end() || !decision || !decision->groups.contains(found->second->name)) return nullptr;
        return decision->groups.at(found->second->name).draining_to == context_.self ? found->second : nullptr;
    }

    bool can_be_cancelled(std::string const& resource) {
        GroupSpec const* const group = arriving_group_of(resource);
        return group != nullptr && !optional_move_of(config_->spec, *context_.node.decision(), *group, is_optional_move).empty();
    }

    DutyContext const context_;
    NonlocalBind bind_;
    ConfigPtr config_;
    std::map<std::string, GroupSpec const*> groups_;  // By warm program. They point into config_.
    std::set<std::string> binding_;
    std::map<std::string, Start> starts_;
};

}  // namespace

std::unique_ptr<Duty> make_warm_starts_duty(DutyContext const& context, DutyPost& /*post*/) {
    return std::make_unique<WarmStarts>(context);
}

}  // namespace clusterd::ops
