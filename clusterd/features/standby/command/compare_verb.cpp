#include "clusterd/features/standby/command/compare_verb.hpp"

#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/features/standby/command/audit_results.hpp"
#include "clusterd/features/standby/model/machine_differences.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/fresh_readiness.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/edit/xml_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <set>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_compared_lines = 10;

struct CompareRequest {
    std::vector<std::string> acknowledged, forgotten;
    bool always = false;
};

machine::Comparison fresh_comparison(Daemon& daemon) {
    return setup::value_or_stop(machine::from_json<machine::Comparison>(ask_duty(daemon, "compare/now")));
}

std::vector<std::string> lines_only_in(machine::FileLines const& file, machine::FileLines const& other) {
    std::multiset<std::string> unmatched(other.lines.begin(), other.lines.end());
    std::vector<std::string> lines;
    for (std::string const& line : file.lines)
        if (unmatched.extract(line).empty()) lines.push_back(line);
    return lines;
}

// Returns false if the user may not see contents.
bool add_differing_lines(Options const& options, Daemon& daemon, machine::Comparison& comparison) {
    machine::Contents wanted;
    std::vector<machine::Difference*> files;
    for (machine::Difference& each : comparison.differences) {
        if (!has_content(each.kind) || files.size() == 100) continue;
        wanted.files.push_back({each.name});
        files.push_back(&each);
    }
    if (files.empty()) return true;
    if (!is_root_on_a_node(options)) return false;
    std::vector<machine::Contents> both;
    for (std::string const& node : comparison.nodes) {
        std::string const contents = ask_duty(daemon, "compare/contents", to_json(wanted), node);
        both.push_back(setup::value_or_stop(machine::from_json<machine::Contents>(contents)));
    }
    for (std::size_t index = 0; index < files.size(); ++index) {
        machine::FileLines const& first = both.at(0).files.at(index);
        machine::FileLines const& second = both.at(1).files.at(index);
        if (first.shown && second.shown) files[index]->lines = {lines_only_in(first, second), lines_only_in(second, first)};
    }
    return true;
}

std::string difference_summary(machine::Difference const& found, std::vector<std::string> const& nodes) {
    for (std::size_t node = 0; node < 2; ++node) {
        std::string const& value = found.values.at(node);
        if (found.values.at(1 - node).empty()) return "exists only on " + nodes.at(node) + (value == "present" ? "" : ": " + value);
    }
    if (!has_content(found.kind)) return fmt::format("{}: {}; {}: {}", nodes.at(0), found.values[0], nodes.at(1), found.values[1]);
    return found.lines.size() == 2 && found.lines[0] == found.lines[1] ? "the same lines are in a different order"
                                                                       : "the contents differ";
}

void print_difference(machine::Difference const& found, std::vector<std::string> const& nodes, Paint const& paint) {
    std::string const owner = found.resource.empty() ? "" : " (" + found.resource + ")";
    fmt::print("  {}{}\n    {}\n", paint(Tone::strong, printable(found.id)), owner, printable(difference_summary(found, nodes)));
    for (std::size_t node = 0; node < found.lines.size(); ++node) {
        auto const& lines = found.lines[node];
        for (std::size_t line = 0; line < std::min(lines.size(), most_compared_lines); ++line) {
            std::string text = lines[line];
            std::ranges::replace(text, '\t', ' ');
            fmt::print("    {:<{}} | {}\n", nodes[node], std::max(nodes[0].size(), nodes[1].size()), printable(text));
        }
        if (lines.size() > most_compared_lines)
            fmt::print("    --json shows all {} lines that only {} has\n", lines.size(), nodes[node]);
    }
    if (needs_attention(found)) fmt::print("    {} {}\n", paint.utf8 ? "\u2192" : ">", wrapped(found.next, paint.width, 6));
}

void print_comparison(machine::Comparison const& comparison, bool matters) {
    Paint const paint = stdout_paint();
    auto const section = [&](std::string heading, auto const& belongs) {
        for (machine::Difference const& each : comparison.differences) {
            if (!belongs(each)) continue;
            fmt::print("{}", heading);
            heading.clear();
            print_difference(each, comparison.nodes, paint);
        }
    };
    std::string const nodes = fmt::format("{}", fmt::join(comparison.nodes, " and "));
    if (!matters) fmt::print("{}\n", paint(Tone::good, "No difference between " + nodes + " needs attention."));
    section(paint(Tone::bad, "These differences between " + nodes + " affect a takeover:") + "\n", machine::needs_attention);
    section("\nOther differences:\n", [](auto const& each) { return !each.affects_takeover && !each.acknowledged; });
    section("\nAcknowledged differences:\n", [](auto const& each) { return each.acknowledged; });
    if (!comparison.not_compared.empty())
        fmt::print(
            "\n{}\n",
            wrapped(fmt::format(
                        "These kinds could not be read completely, because a tool is missing or there are too many entries: {}.",
                        fmt::join(comparison.not_compared, ", ")),
                    paint.width, 0));
    if (matters) fmt::print("\nIf a difference is intended, run: clusterctl compare --acknowledge KIND:NAME\n");
}

int show_comparison(Options const& options) {
    Daemon daemon(options.socket);
    // The readiness checks supply the differences in accounts, disks and servers' settings.
    poll_readiness(daemon, std::chrono::seconds(3), [](ReadinessPoll const& poll) { return poll.own_is_new && poll.peer_is_new; });
    machine::Comparison comparison = fresh_comparison(daemon);
    bool const sees_contents = add_differing_lines(options, daemon, comparison);
    bool const matters = std::ranges::any_of(comparison.differences, machine::needs_attention);
    std::vector<AuditFinding> const audit = fresh_audit(daemon);
    if (options.json) {
        print_json(JsonObject::encoded(to_json(comparison)).add("audit", JsonValue::encoded(audit_results_json(audit))));
    } else {
        print_comparison(comparison, matters);
        print_audit(audit);
    }
    if (!options.json && !sees_contents) fmt::print("To see the lines that differ, run this command as root on a node.\n");
    return matters ? exit_failed : exit_done;
}

// The kind may be left out.
bool names_difference(std::string const& typed, std::string const& id) {
    return typed == id || typed == id.substr(id.find(':') + 1);
}

std::string without_acknowledgement(std::string const& xml, std::string const& name) {
    editing::TextEditor editor(xml);
    editing::ElementText const root = editing::outline_of(xml);
    for (editing::ElementText const& child : root.children)
        if (child.tag == "expected-difference" && names_difference(name, child.value("in"))) editor.remove(child);
    return editor.result();
}

// Status finds these without a comparison, and they have no values.
bool is_found_by_status(std::string const& name) {
    return name.starts_with("state:") || name.starts_with("backup:/") || (name.starts_with("backup:") && name.ends_with(".timer"));
}

std::string with_acknowledged_state(std::string const& xml, std::string const& name) {
    if (name.starts_with("state:") && !name.starts_with("state:/") && !name.starts_with("state:setting:") &&
        !name.ends_with(".service"))
        throw Stop{exit_usage, "'" + name + "': expected an absolute path or a unit, such as state:/var/lib/shop"};
    // An element with values is one that `protect` has written for a single group.
    for (editing::ElementText const& child : editing::outline_of(xml).children)
        if (child.tag == "expected-difference" && child.value("in") == name && child.value("values").empty()) return xml;
    editing::TextEditor editor(xml);
    editor.append(editing::outline_of(xml), {editing::start_tag("expected-difference", {{"in", name}}, true)});
    return editor.result();
}

std::string with_expected_difference(std::string const& xml, std::string const& id, std::string const& checksum, bool always) {
    editing::Attributes attributes{{"in", id}};
    if (!always) attributes.emplace_back("values", checksum);
    std::string const rest = without_acknowledgement(xml, id);
    editing::TextEditor editor(rest);
    editor.append(editing::outline_of(rest), {editing::start_tag("expected-difference", attributes, true)});
    return editor.result();
}

std::string with_acknowledged_audit(std::string const& xml, std::vector<AuditFinding> const& audit, std::string const& name,
                                    bool always) {
    auto const found = std::ranges::find(audit, name, audit_name);
    if (found == audit.end())
        throw Stop{exit_refused, "refused: the audit has not found '" + name + "'. 'clusterctl compare' shows the names"};
    return found->acknowledged && !always ? xml : with_expected_difference(xml, name, audit_checksum(*found), always);
}

std::string with_acknowledgement(std::string const& xml, machine::Comparison const& comparison, std::string const& name,
                                 bool always) {
    if (is_found_by_status(name)) return with_acknowledged_state(xml, name);
    auto const found =
        std::ranges::find_if(comparison.differences, [&](auto const& each) { return names_difference(name, each.id); });
    if (found == comparison.differences.end())
        throw Stop{exit_refused, "refused: the machines do not differ in '" + name + "'. 'clusterctl compare' shows the names"};
    if (found->checksum.empty())
        throw Stop{exit_refused,
                   "refused: " + found->id +
                       " comes from the readiness checks, and cannot be acknowledged. See 'clusterctl check-standby'"};
    return found->acknowledged && !always ? xml : with_expected_difference(xml, found->id, found->checksum, always);
}

int change_acknowledgements(Options const& options, CompareRequest const& request) {
    Daemon daemon(options.socket);
    std::string const original = daemon.get("/v1/config");
    std::string xml = original;
    for (std::string const& name : request.forgotten) {
        if (without_acknowledgement(original, name) == original)
            throw Stop{exit_refused,
                       "refused: '" + name + "' is not acknowledged. See <expected-difference> in 'clusterctl show config'"};
        xml = without_acknowledgement(xml, name);
    }
    auto const is_of_audit = [](std::string const& name) { return name.starts_with("database:"); };
    bool const compares = std::ranges::any_of(
        request.acknowledged, [&](std::string const& name) { return !is_found_by_status(name) && !is_of_audit(name); });
    machine::Comparison const comparison = compares ? fresh_comparison(daemon) : machine::Comparison();
    bool const audits = std::ranges::any_of(request.acknowledged, is_of_audit);
    std::vector<AuditFinding> const audit = audits ? fresh_audit(daemon) : std::vector<AuditFinding>();
    for (std::string const& name : request.acknowledged)
        xml = is_of_audit(name) ? with_acknowledged_audit(xml, audit, name, request.always)
                                : with_acknowledgement(xml, comparison, name, request.always);
    // Applying the same text would confirm a configuration that is waiting for `clusterctl confirm`.
    if (xml == original) {
        fmt::print("{}\n", options.json ? outcome_json("", "done", "already acknowledged")
                                        : "This is already acknowledged. Nothing to do.");
        return exit_done;
    }
    ApplyChoices choices;
    choices.yes = true;
    int const code = apply_edit(options, original, checked_text(xml, "the new configuration", MachineChecks::skipped), choices);
    if (code == exit_done && !options.no_wait) try_duty(daemon, "compare/now");
    if (code == exit_done && !options.no_wait && (audits || std::ranges::any_of(request.forgotten, is_of_audit)))
        try_duty(daemon, "audit/now");
    return code;
}

}  // namespace

bool is_root_on_a_node(Options const& options) {
    return ::geteuid() == 0 && std::getenv("CLUSTERD_AS") == nullptr && !options.socket.starts_with("https://");
}

void add_compare(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<CompareRequest>();
    Syntax const verb = app.add_subcommand("compare",
                                           "Show how the two machines differ in packages, units, configuration files, users, "
                                           "routes, kernel settings and firewall rules");
    auto const acknowledge =
        verb.add_option("--acknowledge", request->acknowledged, "Stop reporting this difference until it changes");
    acknowledge.type_name("DIFFERENCE");
    verb.add_flag("--always", request->always, "Also acknowledge later changes of the difference").needs(acknowledge);
    verb.add_option("--forget", request->forgotten, "Remove the acknowledgement of this difference")
        .type_name("DIFFERENCE")
        .excludes(acknowledge);
    verb.callback([&options, &chosen, request] {
        bool const changes = !request->acknowledged.empty() || !request->forgotten.empty();
        chosen = [&options, request, changes] {
            return changes ? change_acknowledgements(options, *request) : show_comparison(options);
        };
    });
}

}  // namespace clusterd::tool
