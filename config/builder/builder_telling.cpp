// See builder.hpp: the elements by which a cluster tells others how it is, <metrics> and <alert>.
#include "config/builder/builder.hpp"
#include "config/text/values.hpp"
#include "config/text/mail_address.hpp"

#include <algorithm>

namespace clusterd {

namespace {

constexpr std::size_t most_alerts = 16;

MailSpec mail_of(ElementAttributes const& given, ProblemList& problems) {
    auto const object = [&](std::string const& name, std::string const& rule) { problems.error(given.line(name), given.what() + ": attribute '" + name + "' " + rule); };
    if (!given.written("mail")) {
        for (char const* const name : {"from", "smtp", "user", "password-file", "ca-file"})
            if (given.written(name)) object(name, "applies only together with 'mail'");
        return {};
    }
    MailSpec mail{given.text("mail"), given.text("from"), given.text("smtp"), given.text("user"), given.text("password-file"), given.text("ca-file")};
    std::ranges::replace(mail.to, ',', ' ');
    if (auto const to = split_blanks(mail.to); to.empty() || !std::ranges::all_of(to, is_mail_address))
        object("mail", "must list plain addresses, such as \"ops@example.com root@localhost\"");
    if (given.written("from") && !is_mail_address(mail.from)) object("from", "must be one plain address, such as \"clusterd@example.com\"");
    bool const has_scheme = mail.server.starts_with("smtp://") || mail.server.starts_with("smtps://");
    if (!has_scheme || !has_only_letters_digits_and(std::string_view(mail.server).substr(mail.server.find("//") + 2), ".-_:[]/"))
        object("smtp", "must have the form smtp://HOST[:PORT] or smtps://HOST[:PORT]; a login belongs in 'user' and 'password-file'");
    if (mail.user.empty() && !mail.password_file.empty()) object("password-file", "needs the attribute 'user'");
    if (!mail.user.empty() && mail.password_file.empty()) object("user", "needs the attribute 'password-file'");
    return mail;
}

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
    if (count("command", "webhook", "webhook-file", "mail") != 1)
        problems_.error(e.GetLineNum(), given.what() + ": set exactly one of the attributes 'command', 'webhook', 'webhook-file' and 'mail'");
    if (given.written("header-file") && count("command", "mail") > 0)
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
                            .timeout = given.duration("timeout"),
                            .mail = mail_of(given, problems_)});
}

}  // namespace clusterd
