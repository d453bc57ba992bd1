#include "clusterd/programs/worker/api/plan_service.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/forecast.hpp"
#include "clusterd/programs/worker/history/measured.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace clusterd {
namespace {

// Much may have changed since an older plan was computed.
constexpr Duration plan_lifetime = std::chrono::seconds(30);

PlanAnswer compute_plan(ForecastInput const& input, Command const& command, Measured const& times) {
    Spec const& spec = input.config->spec;
    bool const node_lost = command.verb == Verb::fail && find_node(spec, command.target);
    WhatIf const what{node_lost ? WhatIf::Kind::node_lost : WhatIf::Kind::command, command};
    PlanAnswer answer{forecast(input, what, times.typical), {}, {}, {}, times.records, {}};
    for (auto const& group : forecast(input, what, times.least).groups) answer.shortest.push_back(group.back_after);
    for (auto const& group : forecast(input, what, times.most).groups) answer.longest.push_back(group.back_after);
    bool const moves = std::ranges::any_of(answer.typical.groups, [](auto const& group) { return group.from != group.to; });
    if (command.verb == Verb::fail && !node_lost && answer.typical.refused.empty() && !moves)
        answer.used_up = forecast(input, {WhatIf::Kind::used_up, command}, times.typical);
    std::set<std::string> unmeasured;
    for (auto const& step : answer.typical.steps)
        if (step.kind == ForecastStep::Kind::start && !times.online.contains(step.resource))
            unmeasured.insert("the start of " + step.resource);
    answer.unmeasured.assign(unmeasured.begin(), unmeasured.end());
    if (node_lost && !times.takeover && !answer.typical.steps.empty())
        answer.typical.remarks.push_back(
            "no takeover was measured yet, so this estimate uses the duration of the permit to run resources, " +
            std::to_string(to_ms(spec.timing.permit)) + " ms");
    return answer;
}

}  // namespace

PlanService::PlanService(Loop& loop, Node const& node, History const& history, std::function<void()> finished)
    : loop_(loop), node_(node), history_(history), notify_finished_(std::move(finished)) {}

std::optional<std::string> PlanService::plan(Command const& command) {
    std::string const request = command_json(command);
    if (finished_ && loop_.now().mono - finished_->at > plan_lifetime) finished_.reset();
    if (finished_ && finished_->request == request) return std::move(std::exchange(finished_, std::nullopt)->json);
    if (state_ == State::idle) compute(request, command);
    return std::nullopt;
}

void PlanService::compute(std::string const& request, Command const& command) {
    state_ = State::computing;
    if (!thread_) thread_ = std::make_unique<IoThread>("plan", loop_);
    auto const input = std::make_shared<ForecastInput>(node_.forecast_input(loop_.now()));
    Measured times = measure(history_.failovers(), node_.spec().timing.permit);
    thread_->run([this, back = thread_->back(), request, command, input, times = std::move(times)] {
        as_any_thread();
        back->post([this, request, json = plan_json(compute_plan(*input, command, times))]() mutable {
            state_ = State::idle;
            finished_ = Finished{request, std::move(json), loop_.now().mono};
            notify_finished_();
        });
    });
}

}  // namespace clusterd
