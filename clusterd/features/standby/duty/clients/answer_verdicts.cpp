// The verdicts on the answers to questions. See verdicts.hpp.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace clusterd::clients {
namespace {

// All suspicions of one cause about a service make a single finding.
Suspicion& suspect_service(Verdicts& verdicts, std::string const& key, Cause cause, Service const& service, std::string const& what,
                           Advice const& next) {
    Finding finding{cause, fmt::format("{} on {}: {}.", service.resource, verdicts.node, what), "", service.group,
                    service.resource};
    finding.advise(or_accept(next, service.group));
    finding.requests_fail = cause != Cause::certificate_expiring;
    return verdicts.found.emplace_back(Suspicion{
        .key = key, .finding = std::move(finding), .topic = fmt::format("{} {}", service.resource, static_cast<int>(cause))});
}

void judge_answer(Verdicts& verdicts, Service const& service, Question const& question) {
    std::string const key = answer_key(question, verdicts.peer);
    Answer const usual = noted_answer(verdicts.notes.get(key));
    Answer const& answer = question.answer;
    if (rank_of(answer.grade) >= rank_of(usual.grade)) return;
    bool const is_status = question.dialect.ends_with("http") && answer.grade >= Grade::failing;
    bool const is_restricted = question.asker != Asker::owner && answer.grade == Grade::refused;
    std::string const from = question.asker == Asker::standby ? " from " + verdicts.peer : "";
    std::string_view before = usual.text;
    if (is_status && answer.grade != Grade::empty && usual.grade != Grade::empty) before.remove_prefix(before.rfind(' ') + 1);
    // A silent server usually waits for another program of its group, so its own restart would not help.
    bool const is_silent = answer.grade == Grade::silent;
    Suspicion& found = suspect_service(verdicts, key, is_status ? Cause::http_status_changed : Cause::answer_changed, service,
                                       fmt::format("{}{} gets {} {}", request_text(question), from, answer.text,
                                                   is_silent ? "within 4 s" : fmt::format("instead of {}", before)),
                                       is_restricted ? Advice("Check that the server's access rules admit all clients.")
                                                     : or_restart(fmt::format("Read the service's log on {}.", verdicts.node),
                                                                  is_silent ? service.group : service.resource));
    found.accepted = answer_note(answer);
    if (!is_silent) return;
    found.finding.fault = FaultKind::stalled;
    // Each of these rounds has waited for the answer already.
    found.rounds = 2;
    found.patience = std::chrono::seconds(6);
}

// The nodes may trust different authorities, so each has its own merit "verified".
void judge_tls_properties(Verdicts& verdicts, Service const& service, Question const& question) {
    Credentials credentials = question.credentials;
    for (auto* const list : {&credentials.merits, &credentials.flaws})
        std::ranges::replace(*list, std::string("verified"), "verified-on-" + verdicts.node);
    std::string const key = tls_properties_key(question);
    std::string ever = verdicts.notes.get(key);
    std::string present;
    for (std::string const& merit : credentials.merits) {
        present += merit + " ";
        if ((" " + ever).find(" " + merit + " ") == std::string::npos) ever += merit + " ";
    }
    verdicts.notes.set(key, ever);
    // A server also withholds TLS for reasons that have nothing to do with its certificate.
    bool const has_no_tls = std::ranges::count(credentials.flaws, "tls") > 0;
    if (std::string const loss = tls_regression_text(credentials, ever); !loss.empty())
        suspect_service(verdicts, key, Cause::answer_changed, service, request_text(question) + " " + loss,
                        has_no_tls ? fmt::format("Read the service's log on {}.", verdicts.node)
                                   : "Give the server its certificate with the full chain, and reload it.")
            .accepted = present + " ";
}

// A client that knows a site's name never sees the certificate for other names. A refused name is asked too rarely to rely on it.
bool is_unused_default(Question const& question, std::vector<Question> const& all) {
    return (question.name.empty() || question.name == sign_of_life) && std::ranges::any_of(all, [&question](Question const& other) {
               return other.port == question.port && other.name != sign_of_life && !other.name.empty() &&
                      other.answer.grade > Grade::refused;
           });
}

}  // namespace

void judge_answers(Verdicts& verdicts, Service const& service, std::vector<Question> const& answered) {
    auto const has_finding = [&](Cause cause) {
        return std::ranges::any_of(verdicts.found, [&](Suspicion const& each) {
            return each.finding.resource == service.resource && each.finding.cause == cause;
        });
    };
    bool const is_unreachable = has_finding(Cause::service_unreachable);
    bool const fails_check = has_finding(Cause::http_status_changed);
    std::size_t const earlier = verdicts.found.size();
    for (Question const& question : answered) {
        if (question.asker != Asker::owner) continue;
        if (!is_unreachable || question.answer.grade != Grade::unreachable) judge_answer(verdicts, service, question);
        if (!is_unused_default(question, answered)) judge_tls_properties(verdicts, service, question);
    }
    // Another address matters only while the owner's own answers are as usual. The verdicts on ports cover a missing connection.
    for (Asker const asker : {Asker::standby, Asker::outsider}) {
        if (is_unreachable || verdicts.found.size() > earlier) break;
        for (Question const& question : answered)
            if (question.asker == asker && question.answer.grade != Grade::unreachable) judge_answer(verdicts, service, question);
    }
    // These are accepted together with the finding about the check, which is the only one that is shown.
    for (std::size_t index = earlier; fails_check && index < verdicts.found.size(); ++index)
        if (verdicts.found[index].finding.cause == Cause::http_status_changed) verdicts.found[index].is_shown = false;
}

void judge_certificates(Verdicts& verdicts, Service const& service, std::vector<Question> const& answered, std::int64_t unix_time) {
    constexpr std::int64_t two_weeks = std::int64_t{14} * 86400;
    for (Question const& question : answered) {
        std::int64_t const until = question.credentials.valid_until;
        if (until == 0 || question.asker != Asker::owner || is_unused_default(question, answered)) continue;
        // A short-lived certificate is usually renewed when a third of its life is left.
        std::int64_t const notice = std::min(two_weeks, (until - question.credentials.valid_from) / 5);
        bool const expired = until <= unix_time;
        verdicts.notes.set("unexpired, " + tls_properties_key(question), expired ? "" : "yes");  // For trials.
        std::string const key = fmt::format("certificate: {} {} {}", service.group, until, expired ? "expired" : "expiring");
        if (!verdicts.notes.is_open(key, expired || until - unix_time < notice)) continue;
        Suspicion& found =
            suspect_service(verdicts, key, expired ? Cause::certificate_expired : Cause::certificate_expiring, service,
                            fmt::format("the certificate {}on port {} {} on {:%Y-%m-%d at %H:%M} UTC",
                                        question.name.size() > 1 ? "for " + question.name + " " : "", question.port,
                                        expired ? "expired" : "expires", fmt::gmtime(static_cast<std::time_t>(until))),
                            "Renew the certificate, and reload the server.");
        found.patience = Duration{0};
        found.finding.requests_fail = false;
    }
}

void judge_udp_ports(Verdicts& verdicts, Service const& service) {
    std::string const prefix = "speaks: " + service.resource + " ";
    for (Note const& note : verdicts.notes.starting_with(prefix)) {
        Listener old;
        std::istringstream(note.key.substr(prefix.size())) >> old.address >> old.port;
        if (!note.key.ends_with(" udp") || std::ranges::count(service.addresses, old.address) == 0) continue;
        bool const is_closed = std::ranges::none_of(service.listeners, [&old](Listener const& each) {
            return each.udp && each.port == old.port && each.address == old.address;
        });
        if (std::string const key = "closed, " + note.key; verdicts.notes.is_open(key, is_closed))
            suspect_service(verdicts, key, Cause::answer_changed, service,
                            fmt::format("it no longer listens on UDP port {} of {}", old.port, old.address),
                            fmt::format("Check the server's configuration on {}.", verdicts.node));
    }
}

}  // namespace clusterd::clients
