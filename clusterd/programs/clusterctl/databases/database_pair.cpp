#include "clusterd/programs/clusterctl/databases/database_pair.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <set>
#include <thread>

namespace clusterd::tool {
namespace {

Options options_for_database_steps(Options options) {
    options.silent = true;
    options.no_wait = false;
    return options;
}

}  // namespace

DatabaseReply read_database_reply(std::string const& node, std::string const& json) {
    auto reply = parse_database_reply(json);
    if (reply && reply->error.empty()) return std::move(*reply);
    throw Stop{exit_failed, fmt::format("on {}, {}", node, reply ? reply->error : reply.error())};
}

CheckedFile parsed_configuration(std::string xml) {
    ParseResult parsed = parse_config(xml, "the configuration", Standing::counts);
    if (!parsed.spec)
        throw Stop{exit_failed, "cannot read the configuration. Check that clusterctl and clusterd have the same version"};
    CheckedFile file;
    file.spec = std::move(*parsed.spec);
    file.telling = std::move(parsed.telling);
    file.xml = std::move(xml);
    return file;
}

DatabasePair::DatabasePair(Options const& given, ApplyChoices const& choices)
    : options(options_for_database_steps(given)), dialog(given.json, choices.yes) {
    if (choices.revision && status().origin.revision != *choices.revision)
        throw Stop{exit_refused, fmt::format("refused: the active revision is not {}. See 'clusterctl show config --history'",
                                             *choices.revision)};
}

Status DatabasePair::status() const {
    return setup::value_or_stop(parse_status(Daemon(options.socket).get("/v1/status")));
}

CheckedFile DatabasePair::configuration() const {
    return parsed_configuration(Daemon(options.socket).get("/v1/config"));
}

bool DatabasePair::manages_packaged_servers(std::string const& node) const {
    Daemon daemon(options.socket);
    return static_cast<bool>(parse_database_reply(try_duty(daemon, "adoption/step", database_json(DatabaseRequest{}), node).body));
}

DatabaseReply DatabasePair::perform(std::string const& node, DatabaseRequest const& request) const {
    Daemon daemon(options.socket);
    auto const ask = [&] { return try_duty(daemon, "adoption/step", database_json(request), node); };
    Instant const deadline = boot_now() + std::chrono::minutes(1);
    Reply answer = ask();
    // The node refuses a release until it has activated the configuration without the resource.
    while (answer.status == 409 && request.step == DatabaseStep::release && boot_now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        answer = ask();
    }
    if (!answer.ok()) throw failure_of(answer);
    DatabaseReply reply = read_database_reply(node, answer.body);
    for (std::string const& note : reply.notes) dialog.say(note, node + ": ");
    return reply;
}

DatabaseRequest DatabasePair::release_request(NodeIndex node, PackagedDatabase const& server, ResourceSpec const& resource) const {
    DatabaseRequest request{
        .step = DatabaseStep::release, .server = server, .password_file = Attributes(resource.attributes).text("password-file")};
    Spec const spec = configuration().spec;
    for (LinkSpec const& link : spec.nodes[at(node)].links) request.own_addresses.push_back(link.address);
    for (LinkSpec const& link : spec.nodes[at(other(node))].links) request.peer_addresses.push_back(link.address);
    return request;
}

void DatabasePair::list(std::vector<std::string> const& steps) const {
    dialog.print("The steps are:\n");
    int number = 0;
    for (std::string const& step : steps) dialog.say(step, fmt::format("  {}. ", ++number));
    dialog.print("\n");
}

void DatabasePair::confirm(std::vector<std::string> const& steps) const {
    list(steps);
    if (dialog.asks() && !dialog.ask_yes_or_no("Make these changes?")) throw Stop{exit_failed, "cancelled; nothing was changed"};
}

void DatabasePair::give(Command command) const {
    Daemon daemon(options.socket);
    await_outcome(daemon, options, submit(daemon, options, std::move(command)));
}

void DatabasePair::activate(std::string const& base, std::string const& xml) const {
    Command command;
    command.verb = Verb::apply;
    command.config = unread_config(xml);
    command.base = hash_config(base);
    try {
        give(std::move(command));
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted || configuration().xml != xml) throw;
    }
}

void DatabasePair::await(std::function<std::string(Status const&)> const& look) const {
    constexpr Duration between_lines = std::chrono::seconds(2);
    std::set<std::string> shown;
    for (Instant last_news = boot_now();; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
        std::string const missing = look(status());
        if (missing.empty()) return;
        if (boot_now() - last_news > between_lines && shown.insert(missing).second) {
            dialog.say(missing, "  ");
            last_news = boot_now();
        }
        if (boot_now() - last_news > options.timeout)
            throw Stop{exit_timed_out, fmt::format("there was no progress for {}: {}", options.timeout_text, missing)};
    }
}

int DatabasePair::finish(std::string const& message) const {
    if (options.json)
        fmt::print("{}\n", outcome_json("", "done", message));
    else
        dialog.say(message, "", Tone::good);
    return exit_done;
}

}  // namespace clusterd::tool
