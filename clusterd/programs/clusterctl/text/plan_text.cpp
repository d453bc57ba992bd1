#include "clusterd/programs/clusterctl/text/plan_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

std::string count(std::size_t n, std::string_view one) { return fmt::format("{} {}{}", n, one, n == 1 ? "" : "s"); }

std::string how_long(PlanAnswer const& a, std::size_t i, ForecastGroup const& g) {
    if (g.back_after <= Duration{0} && a.measured == 0) return "briefly offline; the duration has not been measured yet";
    std::string text = "offline for about " + for_people(to_ms(g.back_after));
    if (a.shortest[i] != a.longest[i]) text += fmt::format(" ({} to {})", for_people(to_ms(a.shortest[i])), for_people(to_ms(a.longest[i])));
    return text;
}

Table::Row group_row(PlanAnswer const& a, std::size_t i, std::set<std::string> const& doubted) {
    ForecastGroup const& g = a.typical.groups[i];
    std::string const where = g.from == g.to ? "on " + g.to : g.from + " -> " + g.to;
    if (!g.interrupted) return {{g.name, Tone::strong}, {where}, {g.was_online ? "keeps running" : "unchanged", g.was_online ? Tone::good : Tone::plain}};
    if (g.was_online && !g.is_online) return {{g.name, Tone::strong}, {where}, {"WOULD NOT BE ONLINE", Tone::bad}};
    if (!g.is_online) return {{g.name, Tone::strong}, {where}, {"still not online", Tone::warn}};
    if (doubted.contains(g.name)) return {{g.name, Tone::strong}, {where}, {"MAY FAIL TO START", Tone::bad}};
    return {{g.name, Tone::strong}, {where}, {how_long(a, i, g), Tone::warn}};
}

std::string what(ForecastStep const& s) {
    switch (s.kind) {
        case ForecastStep::Kind::start: return "starts " + s.resource;
        case ForecastStep::Kind::stop: return "stops " + s.resource;
        case ForecastStep::Kind::kill: return "kills " + s.resource;
        case ForecastStep::Kind::owner: return fmt::format("becomes the owner of group {}{}", s.group, s.why.empty() ? "" : " (" + s.why + ")");
    }
    return {};
}

// `timed`: something was measured; else a step at 0 is one whose time isn't known.
std::string steps_text(Forecast const& f, bool timed, Paint const& paint) {
    if (f.steps.empty()) return "No resource would be stopped or started.\n";
    Table table({10, 20, 0});
    table.add({{"AFTER", Tone::faint}, {"NODE", Tone::faint}, {"ACTION", Tone::faint}});
    for (auto const& s : f.steps) table.add({{timed || s.at > Duration{0} ? for_people(to_ms(s.at)) : "-"}, {s.node}, {what(s), s.kind == ForecastStep::Kind::owner ? Tone::strong : Tone::plain}});
    return table.text(paint);
}

}  // namespace

std::string plan_text(PlanAnswer const& a, std::string const& question, Paint const& paint, std::set<std::string> const& doubted) {
    std::string out = paint(Tone::strong, fmt::format("If {} now:", question)) + "\n\n";
    Table groups({24, 24, 0});
    for (std::size_t i = 0; i < a.typical.groups.size(); ++i) groups.add(group_row(a, i, doubted));
    Paint wide = paint;  // in a pipe nothing is cut
    if (!paint.terminal) wide.width = 1000;
    out += groups.text(wide) + "\n" + steps_text(a.typical, a.measured > 0, wide);
    auto const line = [&](std::string const& text) { out += wrapped(text, paint.width, 0) + "\n"; };
    out += "\n";
    if (!a.typical.steps.empty()) line(a.measured > 0 ? fmt::format("The times are based on {} recorded in this cluster.", count(a.measured, "timeline")) : "The times are unknown, because no move or failover has been measured yet.");
    if (!a.unmeasured.empty()) line(fmt::format("The times exclude these steps, which are not measured yet: {}.", fmt::join(a.unmeasured, ", ")));
    for (auto const& r : a.typical.remarks) line("Note: " + r + ".");
    if (a.used_up) {
        out += "\n" + paint(Tone::strong, "If the resource had already reached its restart limit:") + "\n\n";
        out += a.used_up->refused.empty() ? steps_text(*a.used_up, a.measured > 0, wide) : wrapped(a.used_up->refused, paint.width, 0) + "\n";
        for (auto const& r : a.used_up->remarks)
            if (std::ranges::count(a.typical.remarks, r) == 0) line("Note: " + r + ".");
    }
    return out;
}

}  // namespace clusterd::tool
