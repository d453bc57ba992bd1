#include "clusterd/features/protect/command/test_moves.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

constexpr auto patience_with_refusals = std::chrono::seconds(60);
constexpr std::int64_t slowest_bytes_per_second = 1 << 20;

std::string obstacle_to_test(DaemonPair const& pair, std::string const& group, procedures::Machine& target) {
    Status const status = pair.nodes[0]->status();
    Spec const spec = parsed_configuration(pair.nodes[0]->configuration()).spec;
    if (find_group(spec, group) == nullptr) throw Stop{exit_failed, "another command has removed the group"};
    for (ResourceSpec const& each : find_group(spec, group)->resources) {
        bool const lacks_copy = is_data(each) && each.traits.copied &&
                                !target.perform(procedures::LookAtData{{data_path_of(each), data_home_of(each)}}).has_files;
        auto const replicated = status.replicated.find(each.name);
        bool const lacks_replica =
            replicated != status.replicated.end() && !std::ranges::all_of(replicated->second.copies, &CopyStatus::current);
        if (lacks_copy || lacks_replica || status.old_copies.contains(each.name) || status.old_copies.contains(group))
            return fmt::format("{} is receiving its copy of {}", target.name, each.name);
    }
    return {};
}

// The cluster refuses a move while it knows an obstacle, and notices the end of one only at its next look.
void move_when_allowed(DaemonPair& pair, std::string const& group, std::string const& node) {
    for (Instant const deadline = pair.now() + patience_with_refusals;; pair.sleep(std::chrono::seconds(3))) {
        auto const failure = pair.attempt([&] { pair.give({.verb = Verb::move, .target = group, .to = node}); });
        if (!failure) return;
        if (failure->code != exit_refused || pair.now() > deadline) throw Stop{*failure};
    }
}

// The cluster itself cancels a move whose start fails, so it is given some time first.
std::string obstacle_to_return(DaemonPair& pair, std::string const& name) {
    Status const status = pair.nodes[0]->status();
    auto const group = std::ranges::find(status.groups, name, &GroupStatus::name);
    if (group == status.groups.end()) throw Stop{exit_failed, "another command has removed the group"};
    if (group->draining_to) return "the group is moving";
    if (group->owner == status.self) return group->state == GroupState::online ? "" : "the group is not online";
    std::string const why = pair.obstacle_to([&] { pair.give({.verb = Verb::move, .target = name, .to = pair.nodes[0]->name}); });
    return why.empty() ? "the group is starting" : why;
}

}  // namespace

void test_by_moves(DaemonPair& pair, std::string const& group, std::int64_t data_bytes) {
    Duration const patience = pair.options.timeout + std::chrono::seconds(data_bytes / slowest_bytes_per_second);
    auto const failure = procedures::failure_from([&] {
        for (auto const& node : {pair.nodes[1], pair.nodes[0]}) {
            pair.await(patience, [&] { return obstacle_to_test(pair, group, *node); });
            pair.say("Testing a move to " + node->name);
            move_when_allowed(pair, group, node->name);
        }
    });
    if (!failure) return;
    std::string const& home = pair.nodes[0]->name;
    pair.ignore_interruptions(true);
    auto const second =
        procedures::failure_from([&] { pair.await(2 * patience_with_refusals, [&] { return obstacle_to_return(pair, group); }); });
    std::string const state = second ? fmt::format(
                                           "It may be down, because it could not be brought back to {}: {}.\n"
                                           "'clusterctl remove {} --hand-back' returns it to systemd",
                                           home, trim_end(second->message, ". \n"), group)
                                     : "It runs on " + home;
    throw Stop{failure->code,
               fmt::format("the application is in the group {0}, but its test did not pass ({1}).\n{2}. See 'clusterctl why {0}', "
                           "remove the cause, and try 'clusterctl move {0}'.",
                           group, trim_end(failure->message, ". \n"), state)};
}

}  // namespace clusterd::tool::protect
