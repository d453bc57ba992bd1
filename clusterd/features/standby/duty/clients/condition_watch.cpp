#include "clusterd/features/standby/duty/clients/condition_watch.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace clusterd::clients {
namespace {

// A server mentions many harmless things once, when it starts or reloads.
constexpr int least_complaint_lines = 3;
constexpr Duration least_complaint_span = std::chrono::seconds(4), longest_complaint_gap = std::chrono::seconds(75);
constexpr Duration complaint_lasts = std::chrono::seconds(15), logged_error_lasts = std::chrono::seconds(60);
constexpr Duration curiosity_lasts = std::chrono::seconds(20), curiosity_rests = std::chrono::minutes(2);

std::string without_digits(std::string text) {
    std::erase_if(text, [](char each) { return each >= '0' && each <= '9'; });
    return text;
}

Suspicion& suspect_condition(Verdicts& verdicts, Service const& service, std::string const& key, std::string const& what,
                             Advice const& next) {
    Finding finding{Cause::server_warning, fmt::format("{} on {}: {}.", service.resource, verdicts.node, what), "", service.group,
                    service.resource};
    finding.advise(or_accept(next, service.group));
    finding.fault = FaultKind::logged_error;
    return verdicts.found.emplace_back(
        Suspicion{.key = key, .finding = std::move(finding), .topic = "condition " + service.resource});
}

std::string complaint_key(Service const& service, std::string const& subject) {
    return fmt::format("logs: {} {}", service.resource, subject);
}

// An acceptance ends with its trouble. Each node has troubles of its own.
void judge_troubles(Verdicts& verdicts, Service const& service, std::set<std::string> const& confirmed) {
    std::string const prefix = fmt::format("trouble on {}: {} ", verdicts.node, service.resource);
    std::set<std::string> present;
    for (Trouble const& trouble : service.condition.troubles) {
        std::string const key = prefix + trouble.subject;
        if ((trouble.is_certain || confirmed.contains(trouble.subject)) && present.insert(key).second &&
            verdicts.notes.is_open(key, true))
            suspect_condition(verdicts, service, key, trouble.text, trouble.next);
    }
    for (Note const& note : verdicts.notes.starting_with(prefix)) verdicts.notes.is_open(note.key, present.contains(note.key));
}

}  // namespace

void ConditionWatch::plan(Inquiry& inquiry) {
    std::erase_if(known_, [&inquiry](auto const& entry) {
        return std::ranges::count(inquiry.services, entry.first, &Service::resource) == 0;
    });
    for (Service& service : inquiry.services) service.condition = known_[service.resource].condition;
}

// A file that the service has lost may be unused. One complaint about it shows that it is not.
void ConditionWatch::confirm_troubles(Known& known) {
    std::set<std::string> confirmed;
    for (Trouble const& trouble : known.condition.troubles) {
        auto const names_it = [&](Complaint const& each) { return each.text.find(trouble.subject) != std::string::npos; };
        if (known.confirmed.contains(trouble.subject) || std::ranges::any_of(known.condition.complaints, names_it))
            confirmed.insert(trouble.subject);
    }
    known.confirmed = std::move(confirmed);
}

// The first wording stays, so that a message does not change with each client's address.
void ConditionWatch::take_log(Known& known, Instant now) {
    std::string const& error = known.condition.error;
    if (!error.empty() && without_digits(error) != without_digits(known.error)) known.error = error;
    if (!error.empty()) known.error_at = now;
    std::erase_if(known.complaints, [now](auto const& entry) { return now - entry.second.last > longest_complaint_gap; });
    for (Complaint const& complaint : known.condition.complaints) {
        auto const [entry, is_new] = known.complaints.try_emplace(complaint.subject, Repeated{complaint.text, 0, now, now});
        Repeated& repeated = entry->second;
        repeated.lines = std::min(repeated.lines + complaint.lines, least_complaint_lines);
        repeated.longest_gap = std::max(repeated.longest_gap, now - std::exchange(repeated.last, now));
        if (is_new && known.curious_at < now - curiosity_rests) known.curious_at = now;
    }
}

void ConditionWatch::judge(Verdicts& verdicts, Service const& service, bool is_healthy, Instant now) {
    Known& known = known_[service.resource];
    known.condition = service.condition;
    if (std::exchange(known.stamp, service.reading.stamp) != service.reading.stamp) known.complaints.clear();
    // The first round gets the logs' past. The files that the service complained of before it was watched are usual.
    if (!std::exchange(known.is_new, false)) {
        take_log(known, now);
    } else if (std::string const key = "logs read: " + service.resource; verdicts.notes.get(key).empty()) {
        verdicts.notes.set(key, "yes");
        for (Complaint const& each : service.condition.complaints)
            if (each.subject.starts_with('/') && each.lines >= least_complaint_lines)
                verdicts.notes.set(complaint_key(service, each.subject), "usual");
    }
    confirm_troubles(known);
    if (!is_healthy) return;
    judge_troubles(verdicts, service, known.confirmed);
    for (auto const& [subject, repeated] : known.complaints) {
        std::string const key = complaint_key(service, subject);
        if (repeated.lines < least_complaint_lines || repeated.last - repeated.first < least_complaint_span ||
            now - repeated.last > std::max(complaint_lasts, 2 * repeated.longest_gap) || !verdicts.notes.get(key).empty())
            continue;
        suspect_condition(verdicts, service, key, "it keeps logging this error: " + repeated.text, "Remove the cause.")
            .patience = {};
    }
}

bool ConditionWatch::is_curious(Instant now) const {
    return std::ranges::any_of(known_, [now](auto const& entry) { return entry.second.curious_at > now - curiosity_lasts; });
}

std::string ConditionWatch::cause_for(std::string const& resource, Instant now) const {
    auto const found = known_.find(resource);
    if (found == known_.end()) return {};
    Known const& known = found->second;
    auto const& troubles = known.condition.troubles;
    auto const best = std::ranges::max_element(troubles, {}, &Trouble::is_certain);
    std::string cause = best == troubles.end() ? "" : best->text;
    if (known.error_at > now - logged_error_lasts) cause += (cause.empty() ? "it has logged: " : "; it has logged: ") + known.error;
    return cause;
}

}  // namespace clusterd::clients
