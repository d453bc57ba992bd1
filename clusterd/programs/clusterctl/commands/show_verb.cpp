// `clusterctl show timing|config` asks the daemon; `show types|type NAME|agents|defaults` prints config's table and needs none.
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/show.hpp"
#include "config/text/values.hpp"
#include "config/with_defaults.hpp"

#include <fmt/format.h>

#include <cstdio>

namespace clusterd::tool {
namespace {

// ---- the table --------------------------------------------------------------------------------------------------------------

JsonObject type_json(TypeInfo const& type, std::string_view kind) {
    JsonArray attributes;
    for (auto const& a : type.attributes) {
        attributes.push_back(JsonObject{{"name", a.name}, {"allowed", allowed_text(a)}, {"required", a.required},
                                        {"default", json_or_null(a.default_value)}, {"description", a.description}});
    }
    return {{"name", type.name}, {"kind", kind}, {"description", type.description}, {"needs_root", type.needs_root}, {"attributes", attributes}};
}

std::string list_json(std::vector<TypeInfo> const& types, std::string_view kind) {
    return json_array(types, [kind](TypeInfo const& type) { return type_json(type, kind); }).text() + "\n";
}

std::string defaults_json() {
    JsonArray rows;
    for (auto const& row : defaults()) {
        rows.push_back(JsonObject{{"element", row.element}, {"attribute", row.attribute}, {"allowed", row.allowed}, {"required", row.required},
                                  {"default", json_or_null(row.default_value)}});
    }
    return JsonValue(rows).text() + "\n";
}

int print(std::string const& text) {
    std::fputs(text.c_str(), stdout);
    return exit_done;
}

int one_type(Options const& options, std::string const& name) {
    auto const text = show_type(name);
    if (!text) throw Stop{exit_failed, unknown_type(name)};
    if (!options.json) return print(*text);
    JsonArray found;
    if (auto const* const type = find_type(name)) found.push_back(type_json(*type, "resource"));
    if (auto const* const agent = find_agent(name)) found.push_back(type_json(*agent, "agent"));
    return print(JsonValue(found).text() + "\n");
}

// ---- the daemon's -----------------------------------------------------------------------------------------------------------

std::string shown(Duration d) {
    if (d.count() < 0) return "-";
    return d < std::chrono::milliseconds(10) ? fmt::format("{:.2f} ms", static_cast<double>(d.count()) / 1e6)
                                             : for_people(to_ms(d));
}

std::string timing_text(TimingInfo const& info, Paint const& paint) {
    Timing const& t = info.timing;
    Table values;
    values.add({{"profile"}, {t.profile}, {}});
    values.add(
        {{"heartbeat", Tone::plain}, {format_duration(t.heartbeat)}, {"H: the interval between heartbeats on each link", Tone::faint}});
    values.add({{"suspect"}, {format_duration(t.suspect)}, {"wait for a renewal before suspecting the other node", Tone::faint}});
    values.add({{"permit"}, {format_duration(t.permit)}, {"P: how long a permit (lease) lasts", Tone::faint}});
    values.add({{"kill"}, {format_duration(t.kill)}, {"K: time from the emergency stop until the permit expires", Tone::faint}});
    std::string out = values.text(paint) + "\n";
    Table measured;
    measured.add({{"MEASURED", Tone::faint}, {"P99", Tone::faint}, {"WORST", Tone::faint}});
    measured.add({{"quorum disk or witness, one write and read (cycle)"}, {shown(info.cycle_p99)}, {shown(info.cycle_max)}});
    measured.add({{"local disk, one fsync (F)"}, {shown(info.fsync_p99)}, {shown(info.fsync_max)}});
    out += measured.text(paint) + "\n";
    Table nodes;
    nodes.add({{"NODE", Tone::faint}, {"SCHEDULING DELAY", Tone::faint}, {"QUORUM DISK OR WITNESS LATENCY", Tone::faint}});
    for (auto const& n : info.nodes)
        nodes.add({{n.name}, {shown(n.scheduling_delay), n.scheduling_delay >= t.suspect / 2 ? Tone::warn : Tone::plain}, {shown(n.disk_latency)}});
    if (!info.nodes.empty()) out += nodes.text(paint) + "\n";
    out += "Shortest time left on a permit at renewal: " +
           (info.worst_margin_ms < 0 ? "no permit has been renewed yet" : for_people(info.worst_margin_ms)) + "\n\n";
    for (auto const& r : timing_rules(info)) {
        out +=
            fmt::format("{:<9} {:<34} {:>9} < {:<7} {}\n", r.name, r.formula, shown(r.sum), shown(t.permit),
                        r.met ? paint(Tone::good, "met") : paint(r.name == "required" ? Tone::bad : Tone::warn, "NOT MET"));
    }
    if (info.cycle_p99.count() < 0) out += "No cycle has been measured yet, so the sums above use 0 as the time of a cycle (one write and read).\n";
    return out;
}

int timing(Options const& options) {
    Daemon daemon(options.socket);
    std::string const json = daemon.get("/v1/timing");
    if (options.json) return print(json + "\n");
    auto const info = parse_timing(json);
    if (!info) throw Stop{exit_failed, info.error()};
    std::string text = timing_text(*info, stdout_paint());
    if (auto const status = parse_status(daemon.get("/v1/status")); status && !status->watchdog_device.empty())
        text += fmt::format("\nThe watchdog resets this machine {} after the last keepalive from clusterd. A permit to run resources lasts {}.\n", for_people(status->watchdog_ms), format_duration(info->timing.permit));
    return print(text);
}

int print_config(Options const& options, std::string const& xml) {
    if (options.json) return print(message_json("config", xml) + "\n");
    print_exactly(xml);
    return exit_done;
}

int config(Options const& options, std::optional<std::uint64_t> revision) {
    Daemon daemon(options.socket);
    return print_config(options, daemon.get(revision ? fmt::format("/v1/config/revisions/{}", *revision) : "/v1/config"));
}

int config_history(Options const& options) {
    Daemon daemon(options.socket);
    auto const list = parse_revisions(daemon.get("/v1/config/revisions"));
    if (!list) throw Stop{exit_failed, list.error()};
    if (options.json) {
        for (auto const& r : *list) std::printf("%s\n", revision_json(r, false).c_str());
        return exit_done;
    }
    Table table({9, 20, 20, 13, 0});
    table.add({{"REVISION", Tone::faint}, {"WHEN", Tone::faint}, {"WHO", Tone::faint}, {"HASH", Tone::faint}, {"WHY", Tone::faint}});
    for (auto const& r : *list)
        table.add({{std::to_string(r.revision)}, {r.time_ms == 0 ? "first start" : local_date_time(r.time_ms).substr(0, 19)}, {r.user.empty() ? "-" : r.user}, {r.hash.substr(0, 12)}, {r.reason}});
    Paint paint = stdout_paint();
    if (!paint.terminal) paint.width = 1000;
    return print(table.text(paint));
}

}  // namespace

void add_show(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const show = app.add_subcommand("show", "Show the active configuration, the timing, or the reference of resource types, health agents and defaults");
    show.require_subcommand();
    auto const add = [&](char const* name, char const* help, Chosen action) {
        auto const sub = show.add_subcommand(name, help);
        sub.callback([&chosen, action] { chosen = action; });
        return sub;
    };
    add("timing", "Show the timing settings, the measured latencies, and whether the permit to run resources lasts long enough for these latencies", [&options] { return timing(options); });
    auto const history = std::make_shared<bool>(false);
    auto const revision = std::make_shared<std::optional<std::uint64_t>>();
    auto const file = std::make_shared<std::string>();
    auto const shown_config = add("config", "Print the active configuration as XML, or print a configuration file with the default values added", [&options, history, revision, file] {
        if (!file->empty()) return print_config(options, with_defaults(checked_file(*file, MachineChecks::skipped).xml));
        return *history ? config_history(options) : config(options, *revision);
    });
    auto const file_argument = shown_config.add_option("FILE", *file, "Print this configuration file with the default values added; works without a running clusterd; use - for standard input");
    shown_config.add_flag("--history", *history, "List the revisions that were active on this node, with the time, user and reason of each revision").excludes(file_argument);
    shown_config.add_option("--revision", *revision, "Print revision N of the configuration; --history lists the revisions").type_name("N").excludes(file_argument);
    add("types", "List the resource types",
        [&options] { return print(options.json ? list_json(resource_types(), "resource") : show_types()); });
    add("agents", "List the health agents", [&options] { return print(options.json ? list_json(agents(), "agent") : show_agents()); });
    add("defaults", "List every configuration attribute with the default value",
        [&options] { return print(options.json ? defaults_json() : show_defaults()); });
    auto const name = std::make_shared<std::string>();
    add("type", "Describe one resource type or health agent", [&options, name] { return one_type(options, *name); })
        .add_option("TYPE", *name, "A resource type or health agent")
        .required();
}

}  // namespace clusterd::tool
