// `clusterctl explain`: what an event, an event kind, a diagnosis code or a reason code means, and what to do about it.
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/glossary.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/history.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

namespace clusterd::tool {
namespace {

using Glossary = std::vector<GlossaryEntry>;

bool is_event_kind(GlossaryEntry const& entry) {
    return entry.table == GlossaryEntry::Table::event_kind;
}

std::string_view label_of_table(GlossaryEntry const& entry) {
    constexpr std::array<std::string_view, 3> labels{"event kind", "diagnosis code", "reason code"};
    return labels.at(static_cast<std::size_t>(entry.table));
}

std::string journal_id_of(GlossaryEntry const& kind) {
    return message_id(find_kind(kind.name).value_or(EventKindInfo{}).kind);
}

JsonObject explanation_members(GlossaryEntry const& entry) {
    JsonObject const texts{{"title", entry.title}, {"cause", entry.explanation}, {"next", entry.next_step}};
    if (is_event_kind(entry)) return JsonObject{{"kind", entry.name}}.add_all(texts).add("message_id", journal_id_of(entry));
    char const* const key = entry.table == GlossaryEntry::Table::diagnosis ? "diagnosis" : "reason";
    return {{key, JsonObject{{"code", entry.name}}.add_all(texts)}};
}

// One object: the members of the event kind, and the objects "diagnosis" and "reason", as far as there are such entries.
JsonObject explanation_json(Glossary const& entries) {
    JsonObject object;
    for (GlossaryEntry const& entry : entries) object.add_all(explanation_members(entry));
    return object;
}

std::string labelled_line(std::string_view label, std::string_view text, Paint const& paint) {
    return fmt::format("  {:<9}{}\n", label, wrapped(text, paint.width, 11));
}

std::string explanation_text(Glossary const& entries, Paint const& paint) {
    std::string text;
    for (GlossaryEntry const& entry : entries) {
        if (!text.empty()) text += "\n";
        text += paint(Tone::strong, fmt::format("{} ({})", entry.name, label_of_table(entry))) + "\n";
        text += labelled_line(entry.table == GlossaryEntry::Table::reason ? "Message:" : "Summary:", entry.title, paint);
        text += labelled_line("Why:", entry.explanation, paint);
        text += labelled_line("To do:", entry.next_step, paint);
        if (is_event_kind(entry)) text += "  Journal: journalctl MESSAGE_ID=" + journal_id_of(entry) + "\n";
    }
    return text;
}

int list_glossary(Options const& options, bool all) {
    Table table({all ? 48 : 26, 0});
    for (GlossaryEntry const& entry : glossary()) {
        if (!all && !is_event_kind(entry)) continue;
        if (options.json) print_json(explanation_members(entry));
        Table::Row row{{entry.name, Tone::strong}, {entry.title}};
        if (all) row.insert(row.begin() + 1, {std::string(label_of_table(entry))});
        table.add(std::move(row));
    }
    Paint paint = stdout_paint();
    if (!paint.terminal) paint.width = 1000;
    if (!options.json) std::fputs(table.text(paint).c_str(), stdout);
    return exit_done;
}

// Empty if the name is from a newer version.
Glossary entries_in_table(std::string const& name, GlossaryEntry::Table table) {
    Glossary entries = glossary_entries_named(name);
    std::erase_if(entries, [table](GlossaryEntry const& entry) { return entry.table != table; });
    return entries;
}

EventRecord recent_event(Options const& options, std::string const& id) {
    Daemon daemon(options.socket);
    auto const events = fetch_events(daemon, "", most_events, 0);
    auto const found = std::find_if(events.rbegin(), events.rend(), [&id](EventRecord const& event) { return event.id == id; });
    if (found != events.rend()) return *found;
    throw Stop{exit_failed, fmt::format("'{}' is not the ID of one of the last {} events. 'clusterctl events --json' shows the IDs",
                                        id, most_events)};
}

int explain_event(Options const& options, EventRecord const& event) {
    Glossary const kind = entries_in_table(event.kind, GlossaryEntry::Table::event_kind);
    Glossary const reason = entries_in_table(event.code, GlossaryEntry::Table::reason);
    if (options.json) {
        JsonObject object{{"event", JsonValue::encoded(event_json(event))}};
        object.add("kind", kind.empty() ? JsonValue() : explanation_json(kind));
        print_json(reason.empty() ? object.add("reason", JsonValue()) : object.add_all(explanation_members(reason.front())));
        return exit_done;
    }
    Paint const paint = stdout_paint();
    std::string const subject = event.resource.empty() ? event.group : event.resource;
    std::string const line = fmt::format("{}: {}{}", event.node, subject.empty() ? "" : subject + ": ", event.message);
    std::string text =
        fmt::format("{}  {}  {}\n", event.id, local_date_time(event.time_ms).substr(0, 19), wrapped(line, paint.width, 4));
    if (!event.evidence.empty()) text += labelled_line("Facts:", event.evidence, paint);
    auto const explained = [&paint](Glossary const& entries, std::string const& name) {
        if (!entries.empty()) return "\n" + explanation_text(entries, paint);
        return fmt::format("\n'{}' is from a newer version of clusterd, so this clusterctl has no explanation for that name.\n",
                           printable(name));
    };
    if (!event.code.empty()) text += explained(reason, event.code);
    text += explained(kind, event.kind);
    std::fputs(text.c_str(), stdout);
    return exit_done;
}

// Only an event's ID needs the daemon. The tables are part of this program.
int explain_name(Options const& options, std::string const& name) {
    Glossary const entries = glossary_entries_named(name);
    if (entries.empty()) return explain_event(options, recent_event(options, name));
    std::fputs((options.json ? explanation_json(entries).text() + "\n" : explanation_text(entries, stdout_paint())).c_str(),
               stdout);
    return exit_done;
}

}  // namespace

void add_explain(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const name = std::make_shared<std::string>();
    auto const all = std::make_shared<bool>(false);
    auto const verb = app.add_subcommand(
        "explain", "Explain an event or a code, and show the next step. Without an argument, list the event kinds");
    auto const argument =
        verb.add_option("EVENT-ID|KIND|CODE", *name,
                        "An event's ID (see `clusterctl events --json`), an event kind, a diagnosis code or a reason code");
    verb.add_flag("--all", *all, "List the diagnosis codes and reason codes too").excludes(argument);
    verb.callback([&options, &chosen, name, all] {
        chosen = [&options, name, all] { return name->empty() ? list_glossary(options, *all) : explain_name(options, *name); };
    });
}

}  // namespace clusterd::tool
