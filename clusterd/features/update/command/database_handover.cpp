#include "clusterd/features/update/command/database_handover.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace clusterd::tool {
namespace {

std::string uncopied_in(Daemon& daemon, std::string const& group) {
    Reply const reply = try_duty(daemon, "servers/handover", json_fields::write(boost::json::object{{"resource", group}}));
    auto const text =
        json_fields::read<std::string>(reply.body, "", [](json_fields::Fields const& in) { return in.text_or_null("uncopied"); });
    return reply.ok() && text ? *text : std::string();
}

bool has_two_current_copies(Daemon& daemon, std::string const& group) {
    auto const status = parse_status(daemon.get("/v1/status"));
    return !status || std::ranges::all_of(status->replicated, [&group](auto const& entry) {
        return entry.second.group != group || (entry.second.copies[0].current && entry.second.copies[1].current);
    });
}

}  // namespace

void await_database_handover(Options const& options, std::string const& group) {
    if (options.no_wait) return;
    Daemon daemon(options.socket);
    std::string uncopied;
    try {
        uncopied = uncopied_in(daemon, group);
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted) throw;  // The move itself meets and explains any other failure.
    }
    if (uncopied.empty()) return;
    if (!options.json) fmt::print(stderr, "Waiting for the replica, which lacks {}.\n", printable(uncopied));
    auto const deadline = std::chrono::steady_clock::now() + std::min<Duration>(options.timeout, std::chrono::minutes(1));
    while (std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        uncopied = uncopied_in(daemon, group);
        if (uncopied.empty() && has_two_current_copies(daemon, group)) return;
    }
    if (!uncopied.empty())
        throw Stop{exit_refused,
                   fmt::format("refused: the replica lacks {}; see 'clusterctl status'. To move anyway, add --no-wait", uncopied)};
}

void await_handover_from(Options const& options, std::string const& node) {
    if (options.no_wait) return;
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) return;
    for (auto const& [name, database] : status->replicated) {
        auto const group = std::ranges::find(status->groups, database.group, &GroupStatus::name);
        if (group != status->groups.end() && group->owner && status->nodes[at(*group->owner)].name == node)
            await_database_handover(options, group->name);
    }
}

}  // namespace clusterd::tool
