#include "clusterd/features/data/command/files_verb.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <thread>

namespace clusterd::tool {
namespace {

using files::SetReport;
using files::SetState;

void print_file_versions(SetReport const& report, Paint const& paint) {
    Table table;
    table.add({{"VERSION", Tone::faint}, {"TIME", Tone::faint}, {"ORIGIN", Tone::faint}, {"CHANGED", Tone::faint}});
    for (files::ShownVersion const& each : report.versions)
        table.add({{std::to_string(each.version)},
                   {local_time(parse_rfc3339(each.time).value_or(0), wall_now_ms())},
                   {printable(each.origin)},
                   {printable(each.changed)}});
    fmt::print("{}", table.text(paint));
}

void print_set_report(SetReport const& report) {
    Paint const paint = stdout_paint();
    std::string const title = printable(report.group.empty() ? report.path : fmt::format("{} ({})", report.name, report.path));
    std::string const message = escape_controls(trim(report.message), Escaping::lines);
    if (report.state == SetState::unknown || report.state == SetState::failed) {
        std::fflush(stdout);
        return fmt::print(stderr, "clusterctl: {}: {}\n", title, message);
    }
    std::string const summary = report.state == SetState::equal ? "equal on both nodes" : message;
    fmt::print("{}:{}{}\n", paint(Tone::strong, title), summary.empty() ? "" : " ", summary);
    for (files::ShownDifference const& each : report.differences) {
        fmt::print("\n{}: {}\n", paint(Tone::strong, printable(each.path)), printable(each.reason));
        for (std::string_view const line : split_lines(each.diff)) {
            Tone const tone = line.starts_with('+') ? Tone::good : line.starts_with('-') ? Tone::bad : Tone::plain;
            fmt::print("{}\n", paint(tone, escape_controls(line, Escaping::lines)));
        }
    }
    if (report.omitted > 0) fmt::print("\n{} more paths are not shown.\n", report.omitted);
    if (!report.differences.empty()) fmt::print("\n");
    if (!report.versions.empty()) print_file_versions(report, paint);
}

void confirm_file_changes() {
    std::fflush(stdout);
    if (!user_can_answer()) throw Stop{exit_refused, "nothing was changed; to make these changes, add --yes"};
    if (!user_agrees("Make these changes?")) throw Stop{exit_refused, "nothing was changed"};
}

class FilesCommand {
public:
    FilesCommand(Options const& options, std::string verb) : options_(options), daemon_(options.socket), verb_(std::move(verb)) {}

    int run(std::string const& name, files::Order order = {}, bool yes = false) {
        files::SetReports all{chosen_sets(name)};
        if (all.sets.empty() && !options_.json) fmt::print("The configuration has no <files> element.\n");
        if (all.sets.size() > 1 && order.version > 0)
            throw Stop{exit_usage, "each set of files has its own version numbers, so name one set"};
        bool is_well = true;
        for (SetReport& set : all.sets) {
            order.name = set.name;
            order.confirm.reset();
            SetReport const first = set = ask(set, order);
            if (first.state == SetState::different && verb_ != "diff") {
                if (!yes) confirm_file_changes();
                order.confirm = first.token;
                set = ask(first, order);
                set.differences = first.differences;
                set.omitted = first.omitted;
            }
            is_well = is_well && (set.state == SetState::equal || set.state == SetState::done);
        }
        if (options_.json && !options_.silent) fmt::print("{}\n", files::json_of(all));
        for (SetReport const& set : all.sets)
            if (options_.silent && set.state != SetState::equal && set.state != SetState::done)
                throw Stop{exit_failed, fmt::format("{} was not copied: {}", set.path, trim(set.message))};
        return is_well ? exit_done : exit_failed;
    }

private:
    std::vector<SetReport> chosen_sets(std::string const& name) {
        auto const all = files::from_json<files::SetReports>(ask_duty(daemon_, "files/list"));
        if (!all) throw Stop{exit_failed, all.error()};
        std::vector<SetReport> chosen;
        std::string names;
        for (SetReport const& set : all->sets) {
            if (name.empty() || name == set.name || name == set.group || plain_path(name) == set.path) chosen.push_back(set);
            names += (names.empty() ? "" : ", ") + set.name;
        }
        if (!chosen.empty() || name.empty()) return chosen;
        throw Stop{exit_refused,
                   fmt::format("there is no set of files '{}'; {}", name,
                               names.empty() ? "the configuration has no <files> element" : "the sets are: " + names)};
    }

    // Just after a new configuration or a node's start, the nodes cannot compare yet.
    SetReport ask(SetReport const& set, files::Order const& order) {
        constexpr Duration pause = std::chrono::milliseconds(100);
        for (;; std::this_thread::sleep_for(pause), patience_ -= pause) {
            auto report = files::from_json<SetReport>(ask_duty(daemon_, "files/" + verb_, files::json_of(order)));
            if (!report) throw Stop{exit_failed, report.error()};
            if (report->state == SetState::unknown && patience_ > Duration{}) continue;
            report->name = set.name;
            report->path = set.path;
            report->group = set.group;
            if (!options_.json) print_set_report(*report);
            return *report;
        }
    }

    Options const& options_;
    Daemon daemon_;
    std::string verb_;
    Duration patience_ = std::min<Duration>(options_.timeout, std::chrono::seconds(15));
};

struct FilesArguments {
    FilesPush push = {};
    bool all = false;
    int version = 0;
};

}  // namespace

int push_files(Options const& options, FilesPush const& push) {
    files::Order order{.paths = push.paths, .force = push.force};
    if (!push.from.empty()) order.from = push.from;
    return FilesCommand(options, "push").run(push.name, order, push.yes);
}

void add_files(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("files", "Compare, copy and restore the files that are kept equal on both nodes");
    verb.require_subcommand();
    auto const given = std::make_shared<FilesArguments>();
    auto const add = [&](char const* word, char const* help, Chosen const& run) {
        auto const command = verb.add_subcommand(word, help);
        command.callback([&chosen, run] { chosen = run; });
        return command;
    };
    std::string const name_help = "The name, path or group of a <files> element";
    add("diff", "Show how the nodes' files differ, and why. The exit code is 1 if they differ", [&options, given] {
        return FilesCommand(options, "diff").run(given->push.name);
    }).add_option("NAME", given->push.name, name_help + "; by default, all");
    add("log", "List the versions that this node keeps", [&options, given] {
        return FilesCommand(options, "log").run(given->push.name);
    }).add_option("NAME", given->push.name, name_help + "; by default, all");

    auto const push =
        add("push", "Copy one node's files over the other node's, which keeps the replaced version", [&options, given] {
            if (given->push.name.empty() && !given->all)
                throw Stop{exit_usage, "name the files to push, or add --all; 'clusterctl files diff' lists them"};
            return push_files(options, given->push);
        });
    auto const name = push.add_option("NAME", given->push.name, name_help);
    push.add_option("PATH", given->push.paths, "Push only these files or directories");
    push.add_flag("--all", given->all, "Push all sets of files").excludes(name);
    push.add_option("--from", given->push.from, "The node whose files are right; by default, this node").type_name("NODE");
    push.add_flag("--force", given->push.force,
                  "Also push files that fail their validation, and a tree that is emptied or unmounted");
    push.add_flag("-y,--yes", given->push.yes, "Do not ask for confirmation");

    auto const revert = add("revert", "Restore an earlier version of this node's files", [&options, given] {
        if (given->push.name.empty()) throw Stop{exit_usage, "name the files to revert; 'clusterctl files log' lists them"};
        return FilesCommand(options, "revert").run(given->push.name, {.version = given->version}, given->push.yes);
    });
    revert.add_option("NAME", given->push.name, name_help).required();
    revert.add_option("VERSION", given->version, "A number from `files log`; by default, the last version that both nodes had")
        .range(1, INT32_MAX);
    revert.add_flag("-y,--yes", given->push.yes, "Do not ask for confirmation");
}

}  // namespace clusterd::tool
