// What both directions of a cut-over use. See cutover.hpp.
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/cutover/cutover.hpp"
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"
#include "clusterd/programs/clusterctl/setup/replacement.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/parse.hpp"

namespace clusterd::tool::setup {
namespace {

// Unlike give_or_stop(), this leaves ignored signals ignored.
void carry_out(Options const& options, Command command) {
    Daemon daemon(options.socket);
    try {
        await_outcome(daemon, options, submit(daemon, options, std::move(command)));
    } catch (Stop& stop) {
        // The message about the step already has this word.
        if (stop.message.starts_with("failed: ")) stop.message.erase(0, stop.message.find(' ') + 1);
        throw;
    }
}

}  // namespace

void announce_step(Cutover& cutover, std::string const& step, std::string const& progress) {
    cutover.session.step = step;
    cutover.session.dialog.say(progress);
}

void wait_out(Duration limit, std::function<std::string()> const& obstacle) {
    Instant const start = boot_now();
    for (std::string text = obstacle(); !text.empty(); text = obstacle()) {
        Duration const waited = boot_now() - start;
        if (waited > limit) throw Stop{exit_failed, text};
        std::this_thread::sleep_for(std::min<Duration>(waited / 4, std::chrono::seconds(1)));
    }
}

std::string failure_in(Cutover const& cutover, std::function<void()> const& action) {
    try {
        action();
        return {};
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted || cutover.session.nodes[0]->is_lost() || cutover.session.nodes[1]->is_lost()) throw;
        return stop.message;
    }
}

Spec checked_spec(std::string const& xml) {
    ParseResult result = parse_config(xml, "cluster.xml");
    if (result.spec) return std::move(*result.spec);
    std::string errors;
    for (Problem const& problem : result.problems)
        if (!problem.warning) errors += "\n  " + problem.message;
    throw Stop{exit_failed, "the configuration would not be valid:" + errors};
}

std::string obstacle_to_pair(Cutover const& cutover) {
    return failure_in(cutover, [&] {
        for (auto const& node : cutover.session.nodes) {
            Status const status = read_node_status(*node);
            if (status.permit != PermitSource::joined || status.nodes[0].state != NodeState::up ||
                status.nodes[1].state != NodeState::up)
                throw Stop{exit_failed,
                           "clusterd on " + node->name + " has not joined its peer. 'journalctl -u clusterd' shows why"};
        }
    });
}

void apply_stage(Cutover const& cutover, std::string const& xml, std::string const& over) {
    Hash const active = hash_config(over.empty() ? Daemon(cutover.options.socket).get("/v1/config") : over);
    if (active == hash_config(xml)) return;
    Command command;
    command.verb = Verb::apply;
    command.config = unread_config(xml);
    command.base = active;
    carry_out(cutover.options, std::move(command));
}

void send_group(Cutover const& cutover, std::string const& group, std::string const& node) {
    Command command;
    command.verb = node.empty() ? Verb::offline : Verb::move;
    command.target = group;
    if (!node.empty()) command.to = node;
    carry_out(cutover.options, std::move(command));
}

void store_cutover_record(Cutover const& cutover) {
    for (auto const& node : cutover.session.nodes) write_on(*node, cutover_record_path, record_json(cutover.record), true);
}

std::string blocking_drop_in(std::string const& unit) {
    return "/etc/systemd/system/" + unit + ".d/replaced-by-clusterd.conf";
}

}  // namespace clusterd::tool::setup
