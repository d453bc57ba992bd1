#include "clusterd/features/update/model/turn.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/features/update/model/record.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {

Command Turn::command(Verb verb, std::string const& target, std::string const& to) const {
    Command made;
    made.verb = verb;
    made.target = target;
    made.to = to;
    made.force = is_forced() && (verb == Verb::move || verb == Verb::pause);
    made.prove = verb == Verb::online && operation.ending == State::running;
    made.user = operation.order.user;
    made.reason = operation.order.reason;
    if (made.reason.empty()) made.reason = operation.kind == Kind::drill ? "drill" : title_of(operation);
    return made;
}

JobOrder Turn::package_order() const {
    return {.kind = step.kind,
            .order = operation.order,
            .token = fmt::format("{}-{}-{}", operation.id, operation.epoch, operation.step),
            .reboot = operation.needs_reboot};
}

std::optional<Verdict> Turn::package_outcome(char const* what) const {
    if (attempt.result && attempt.result->state == State::done) return std::nullopt;
    if (attempt.result)
        return TaskResult{State::failed, fmt::format("the {} failed on {}: {}", what, step.node, attempt.result->message)};
    if (elapsed() >= std::max<Duration>(limit(), std::chrono::hours(3)))
        return TaskResult{State::timed_out, "the package manager has not finished. See 'systemctl status clusterd-update-step'"};
    return Wait{operation.abort_wanted ? "the installation must finish before the update is aborted" : ""};
}

Verdict Turn::wait(std::string const& obstacle, Duration at_most) const {
    if (obstacle.empty() || elapsed() < std::min(limit(), at_most)) return Wait{obstacle};
    return TaskResult{State::timed_out, fmt::format("after {} s, {}", to_ms(elapsed()) / 1000, obstacle)};
}

Verdict Turn::outcome() const {
    if (!attempt.result) return wait(elapsed() < limit() ? "" : "the step has not finished");
    if (attempt.result->state == State::done) return Next{};
    return *attempt.result;
}

Verdict Turn::retry(Duration at_most) const {
    std::string const obstacle = attempt.result->message;
    if (view.now.mono - attempt.answered >= std::chrono::seconds(2)) attempt = {.began = attempt.began};
    return wait(obstacle, at_most);
}

bool Turn::is_calm(std::string const& obstacle, Duration time) const {
    attempt.calm_since = obstacle.empty() ? std::min(attempt.calm_since, view.now.mono) : forever;
    return obstacle.empty() && view.now.mono - attempt.calm_since >= time;
}

std::string Turn::unfinished_connections() const {
    if (operation.step + 1 != operation.steps.size() || elapsed() >= limit()) return {};
    for (GroupStatus const& group : view.status.groups)
        if (group.finishing && (operation.group.empty() || group.name == operation.group))
            return fmt::format("connections to {} are still finishing on {}", group.name,
                               view.status.nodes[at(group.finishing->node)].name);
    return {};
}

bool Turn::awaits_replica() const {
    if (elapsed() >= std::min<Duration>(std::chrono::seconds(30), limit() / 2)) return false;
    for (auto const& [name, each] : view.status.replicated)
        for (CopyStatus const& copy : each.copies)
            if ((operation.group.empty() || each.group == operation.group) && copy.state.attributes.contains(uncopied_key))
                return true;
    return false;
}

}  // namespace clusterd::ops
