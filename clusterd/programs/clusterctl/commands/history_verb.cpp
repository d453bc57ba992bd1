// `clusterctl events` and `clusterctl failovers`: what happened, and how long each part of a failover took.
#include "clusterd/features/update/model/proof.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/history.hpp"
#include "clusterd/features/update/command/operations_verb.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <optional>

namespace clusterd::tool {

std::vector<EventRecord> fetch_events(Daemon& daemon, std::string const& after, unsigned limit, unsigned wait_ms) {
    auto events =
        parse_events(daemon.get(fmt::format("/v1/events?after={}&limit={}&wait_ms={}", Daemon::escaped(after), limit, wait_ms),
                                std::chrono::milliseconds(wait_ms) + answer_within()));
    if (!events) throw Stop{exit_failed, events.error()};
    return std::move(*events);
}

namespace {

Tone tone_of(std::string_view severity) {
    if (severity == "info") return Tone::plain;
    return severity == "warning" ? Tone::warn : Tone::bad;
}

void print_events(std::vector<EventRecord> const& events, Options const& options, Paint const& paint) {
    for (auto const& e : events) {
        if (options.json) {
            std::printf("%s\n", event_json(e).c_str());
            continue;
        }
        std::string const about = !e.resource.empty() ? e.resource : e.group;
        std::string const head =
            fmt::format("{}  {:<8}  ", local_date_time(e.time_ms).substr(0, 23), clipped(e.severity, 8, paint.utf8));
        std::string const body = fmt::format("{}: {}{}", e.node, about.empty() ? "" : about + ": ", e.message);
        // A program gets a line an event, a person what fits the window.
        std::string const rest = paint.terminal ? wrapped(body, paint.width, columns_of(head)) : printable(body);
        std::printf("%s%s\n", paint(tone_of(e.severity), head).c_str(), rest.c_str());
    }
    std::fflush(stdout);
}

// They stand as they came to this node: after a while apart the other one's older events come last. Each node's own order stays, whatever its clock did.
void by_time(std::vector<EventRecord>& list) {
    if (list.empty()) return;
    auto const others = std::stable_partition(list.begin(), list.end(), [first = list.front().node](auto const& e) { return e.node == first; });
    std::vector<EventRecord> merged;
    merged.reserve(list.size());
    for (auto x = list.begin(), y = others; x != others || y != list.end();) merged.push_back(std::move(y == list.end() || (x != others && x->time_ms <= y->time_ms) ? *x++ : *y++));
    list = std::move(merged);
}

}  // namespace

int print_told(Options const& options, std::function<bool(EventRecord const&)> const& which, std::string const& none) {
    Daemon daemon(options.socket);
    auto list = fetch_events(daemon, "", most_events, 0);
    std::erase_if(list, [&](auto const& e) { return !which(e); });
    by_time(list);
    print_events(list, options, stdout_paint());
    if (list.empty() && !options.json) std::printf("%s\n", none.c_str());
    return exit_done;
}

namespace {

// The earliest time of an event that `--since` admits.
std::int64_t earliest_event_ms(std::string const& since) {
    if (since.empty()) return 0;
    if (auto const age = parse_duration(since)) return wall_now_ms() - to_ms(*age);
    for (char const* const format : {"%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%d"}) {
        std::tm local{};
        local.tm_isdst = -1;
        char const* const rest = ::strptime(since.c_str(), format, &local);
        if (rest != nullptr && *rest == 0) return std::int64_t{std::mktime(&local)} * 1000;
    }
    throw Stop{exit_usage, "--since needs a duration such as 2h, or a local time such as '2026-03-01 14:30', but got '" + since + "'"};
}

int events(Options const& options, bool follow, unsigned limit, std::int64_t earliest_ms) {
    Daemon daemon(options.socket);
    Paint const paint = stdout_paint();
    auto list = fetch_events(daemon, "", std::max(limit, most_events), 0);
    std::string after = list.empty() ? "" : list.back().id;
    by_time(list);
    bool const was_full = list.size() >= most_events;
    if (std::erase_if(list, [earliest_ms](auto const& e) { return e.time_ms < earliest_ms; }) == 0 && was_full && earliest_ms != 0)
        std::fprintf(stderr,
                     "clusterctl: note: only the last %u events can be listed. For earlier ones, see 'journalctl -u clusterd'.\n",
                     most_events);
    if (list.size() > limit) list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(limit));
    print_events(list, options, paint);
    if (list.empty() && !follow && !options.json) std::puts(earliest_ms == 0 ? "No events are recorded." : "No events are recorded since then.");
    if (!follow) return exit_done;
    catch_interrupts();
    while (!interrupted) {
        try {
            list = fetch_events(daemon, after, most_events, 25'000);
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) break;
            if (!outlives_a_restart(stop)) throw;
            continue;
        }
        outlives_a_restart({exit_done, {}});
        print_events(list, options, paint);
        if (!list.empty()) after = list.back().id;
        if (std::ferror(stdout) != 0) return exit_failed;  // nobody reads it any more
    }
    return exit_done;
}

std::int64_t total_ms(FailoverRecord const& f) {
    std::int64_t sum = 0;
    for (auto const& p : f.phases) sum += std::max<std::int64_t>(p.ms, 0);
    return sum;
}

// One column has both the outcome and the time, so that the cause still fits on a narrow terminal.
Table::Cell outcome_cell(FailoverRecord const& f) {
    if (!f.may_have_succeeded()) return {std::string(spell(f.outcome)), Tone::bad};
    return {(f.outcome == MoveOutcome::completed ? "ok, " : "") + for_people(total_ms(f))};
}

std::string from_to(FailoverRecord const& f) {
    if (f.from.empty()) return "start on " + f.to;
    return fmt::format("{} -> {}", f.from, f.to);
}

int list_failovers(Daemon& daemon, Options const& options, Paint const& paint) {
    auto const list = parse_failovers(daemon.get("/v1/failovers"));
    if (!list) throw Stop{exit_failed, list.error()};
    if (options.json) {
        for (auto const& f : *list) std::printf("%s\n", failover_json(f).c_str());
        return exit_done;
    }
    if (list->empty()) {
        std::puts("No failovers or moves are recorded.");
        return exit_done;
    }
    Table table({0, 14, 16, 22, 11, 9, 0});  // the ID whole: `failovers ID` needs it
    table.add({{"ID", Tone::faint},
               {"WHEN", Tone::faint},
               {"GROUP", Tone::faint},
               {"FROM, TO", Tone::faint},
               {"OUTCOME", Tone::faint},
               {"CLIENTS", Tone::faint},
               {"WHY", Tone::faint}});
    auto const drills = failovers_of_drills(options);
    for (auto const& f : *list) {
        table.add({{f.id},
                   {local_date_time(f.start_wall_ms).substr(5, 14)},
                   {f.group},
                   {from_to(f)},
                   outcome_cell(f),
                   {f.client_ms < 0 ? "-" : for_people(f.client_ms)},
                   {(drills.contains(f.id) ? "drill: " : "") + f.cause + (f.problem.empty() ? "" : "; " + f.problem)}});
    }
    Paint wide = paint;
    if (!paint.terminal) wide.width = 1000;
    std::fputs(table.text(wide).c_str(), stdout);
    return exit_done;
}

// The median of what this phase took in the group's other moves and failovers; nullopt: fewer than two are known.
std::optional<std::int64_t> usual(std::vector<FailoverRecord> const& all, FailoverRecord const& f, std::string const& phase) {
    std::vector<std::int64_t> known;
    for (auto const& other : all) {
        if (other.id == f.id || other.group != f.group || !other.may_have_succeeded()) continue;
        for (auto const& p : other.phases)
            if (p.name == phase) known.push_back(p.ms);
    }
    if (known.size() < 2) return std::nullopt;
    auto const middle = known.begin() + static_cast<std::ptrdiff_t>(known.size() / 2);
    std::nth_element(known.begin(), middle, known.end());
    return *middle;
}

// One bar a phase, each beginning where the one before ended; behind the numbers what the phase usually takes.
std::string time_line(FailoverRecord const& f, std::vector<FailoverRecord> const& all, Paint const& paint) {
    std::int64_t const total = std::max<std::int64_t>(total_ms(f), 1);
    int names = 0;
    for (auto const& p : f.phases) names = std::max(names, std::min(columns_of(p.name), 28));
    bool const any_usual = std::any_of(f.phases.begin(), f.phases.end(), [&](Phase const& p) { return usual(all, f, p.name).has_value(); });
    std::int64_t const room = std::max(paint.width - names - 15 - (any_usual ? 18 : 0), 20);
    std::string out;
    std::int64_t before = 0;
    for (auto const& p : f.phases) {
        std::int64_t const ms = std::max<std::int64_t>(p.ms, 0);
        std::int64_t const from = before * room / total;
        std::int64_t const bar = std::max<std::int64_t>((before + ms) * room / total - from, ms > 0 ? 1 : 0);
        std::string line;
        for (std::int64_t i = 0; i < bar && from + i < room; ++i) line += paint.utf8 ? "\u2588" : "#";
        std::string const name = clipped(p.name, 28, paint.utf8);
        auto const often = usual(all, f, p.name);
        std::string const beside = !any_usual ? "" : fmt::format("{:<18}", often ? fmt::format("(usually {} ms)", *often) : "");
        out += fmt::format("  {}{}  {:>8}  {}{}{}", name, std::string(static_cast<std::size_t>(names - columns_of(name)), ' '),
                           fmt::format("{} ms", p.ms), beside,
                           bar > 0 ? std::string(static_cast<std::size_t>(std::min(from, room - 1)), ' ') : "",
                           paint(Tone::warn, line));
        while (out.ends_with(' ')) out.pop_back();
        out += '\n';
        before += ms;
    }
    return out;
}

int one_failover(Daemon& daemon, Options const& options, Paint const& paint, std::string const& id) {
    auto const f = parse_failover(daemon.get("/v1/failovers/" + Daemon::escaped(id)));
    if (!f) throw Stop{exit_failed, f.error()};
    if (options.json) {
        std::printf("%s\n", failover_json(*f).c_str());
        return exit_done;
    }
    auto const all = parse_failovers(daemon.get("/v1/failovers"));
    if (!all) throw Stop{exit_failed, all.error()};
    std::string const result = f->may_have_succeeded() ? " in " + for_people(total_ms(*f)) : fmt::format(", {}: {}", spell(f->outcome), f->problem);
    std::string const head = fmt::format("{}: {}, {}{}", f->id, f->group, from_to(*f), result);
    std::printf("%s\n", paint(Tone::strong, printable(head)).c_str());
    std::printf("Started at %s. Cause: %s\n\n", local_date_time(f->start_wall_ms).c_str(),
                printable(f->cause.empty() ? "(not recorded)" : f->cause).c_str());
    std::fputs(f->phases.empty() ? "  no phases are recorded\n" : time_line(*f, *all, paint).c_str(), stdout);
    if (f->client_ms >= 0) std::printf("\nClients got no response for %s.\n", for_people(f->client_ms).c_str());
    if (f->reset_connections > 0) std::printf("%s.\n", ops::resets_in_words(f->reset_connections).c_str());
    return exit_done;
}

}  // namespace

void add_history(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const ev = app.add_subcommand("events", "List the cluster's events, oldest first");
    auto const follow = std::make_shared<bool>(false);
    auto const limit = std::make_shared<unsigned>(50);
    ev.add_flag("--follow,-f", *follow, "Keep printing new events until you press Ctrl-C");
    auto const since = std::make_shared<std::string>();
    ev.add_option("--since", *since,
                  "Show the events of the last DURATION, such as 2h, or since a local time, such as '2026-03-01 14:30'")
        .type_name("WHEN");
    auto const limit_option = ev.add_option("--limit,-n", *limit, "The number of recent events to show").range(1U, most_events).capture_default_str();
    ev.callback([&options, &chosen, follow, limit, since, limit_option] {
        if (!since->empty() && !limit_option.given()) *limit = most_events;
        chosen = [&options, follow, limit, since] { return events(options, *follow, *limit, earliest_event_ms(*since)); };
    });

    auto const fo = app.add_subcommand("failovers", "List past failovers and moves, oldest first, or show the timeline of one failover or move");
    auto const id = std::make_shared<std::string>();
    fo.add_option("ID", *id, "The ID of a failover or move, as listed by `clusterctl failovers`");
    fo.callback([&options, &chosen, id] {
        chosen = [&options, id] {
            Daemon daemon(options.socket);
            Paint const paint = stdout_paint();
            return id->empty() ? list_failovers(daemon, options, paint) : one_failover(daemon, options, paint, *id);
        };
    });
}

}  // namespace clusterd::tool
