// See builder.hpp: the elements by which a cluster tells others how it is, <metrics> and <alert>.
#include "config/builder/builder.hpp"

#include <algorithm>

namespace clusterd {

namespace {

constexpr std::size_t most_alerts = 16;

}  // namespace

void SpecBuilder::expected_difference(Element const& e) {
    ElementAttributes const given(e, {&element("expected-difference").attributes}, problems_);
    children(e, {});
    telling_.expected.push_back({given.text("in"), given.text("values")});
}

void SpecBuilder::metrics(Element const& e) {
    if (!once(e, metrics_line_)) return;
    ElementAttributes const given(e, {&element("metrics").attributes}, problems_);
    children(e, {});
    telling_.metrics.address = given.text("address");
    telling_.metrics.port = static_cast<std::uint16_t>(given.integer("port"));
}

void SpecBuilder::alert(Element const& e) {
    ElementAttributes const given(e, {&element("alert").attributes}, problems_);
    children(e, {});
    auto const count = [&](auto const&... names) { return (int{given.written(names)} + ...); };
    if (count("command", "webhook", "webhook-file") != 1)
        problems_.error(e.GetLineNum(), given.what() + ": set exactly one of the attributes 'command', 'webhook' and 'webhook-file'");
    if (given.written("header-file") && given.written("command"))
        problems_.error(given.line("header-file"), given.what() + ": attribute 'header-file' applies only to webhooks; a command can read secrets from its own files");
    if (telling_.alerts.size() == most_alerts) problems_.error(e.GetLineNum(), given.what() + ": too many alerts; the limit is " + std::to_string(most_alerts));
    auto const& severities = element("alert").attributes;
    auto const row = std::find_if(severities.begin(), severities.end(), [](Attribute const& a) { return a.name == "severity"; });
    auto const from = std::find(row->choices.begin(), row->choices.end(), given.text("severity"));
    telling_.alerts.push_back({.command = given.text("command"),
                            .webhook = given.text("webhook"),
                            .webhook_file = given.text("webhook-file"),
                            .header_file = given.text("header-file"),
                            .severity = static_cast<Severity>(from - row->choices.begin()),
                            .timeout = given.duration("timeout")});
}

}  // namespace clusterd
