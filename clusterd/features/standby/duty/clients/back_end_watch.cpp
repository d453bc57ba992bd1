#include "clusterd/features/standby/duty/clients/back_end_watch.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"
#include "config/profiles/protocols.hpp"

#include <fmt/format.h>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_steady_contacts =
    16;  // A service with more, such as a proxy or a mail server, goes where its users say.
constexpr Duration contact_is_steady_after = std::chrono::seconds(15), contact_ends_after = std::chrono::minutes(10);
constexpr Duration pause_of_unused_names = std::chrono::minutes(2);

std::string place_text(Place const& place) {
    return fmt::format("{} port {}", place.host, place.port);
}

std::string name_key(std::string_view what, std::string const& resource, Place const& place) {
    return fmt::format("{}: {} {}", what, resource, place.host);
}

// A proxy's back end speaks the protocol of its profile only if the proxy does, and if its port does not suggest another.
bool may_speak(Mention const& mention, std::string const& resource, Notes const& notes) {
    auto const usual = usual_dialect(mention.place.port, false);
    if (usual && usual->text() != mention.protocol) return false;
    return !mention.is_declared || std::ranges::any_of(notes.starting_with("speaks: " + resource + " "),
                                                       [&](Note const& note) { return note.value.ends_with(mention.protocol); });
}

Finding& suspect_back_end(Verdicts& verdicts, std::string const& key, Service const& service, std::string const& message,
                          std::string const& next) {
    Finding finding{Cause::back_end_unreachable, message, "", service.group, service.resource};
    finding.advise(or_accept(next, service.group));
    return verdicts.found
        .emplace_back(Suspicion{.key = key, .finding = std::move(finding), .topic = key.substr(0, key.find(':')) + service.group})
        .finding;
}

bool has_failed(Answer const& answer) {
    return answer.grade != Grade::not_asked && answer.grade != Grade::good;
}

// Returns whether the name resolves, as far as it was tried.
bool judge_name(Verdicts& verdicts, Service const& service, BackEnd const& back_end, bool has_standby) {
    if (!back_end.is_used && !back_end.mention.has_own_port) return true;
    Place const& place = back_end.mention.place;
    bool const on_owner = has_failed(back_end.owner.lookup);
    bool const on_standby = has_standby && has_failed(back_end.standby.lookup);
    bool const has_resolved =
        verdicts.notes.ever(name_key("resolved", service.resource, place), back_end.owner.lookup.grade == Grade::good);
    std::string const key = name_key("unresolved", service.resource, place);
    if (!verdicts.notes.is_open(key, has_resolved && (on_owner || on_standby))) return !on_owner && !on_standby;
    std::string const where = on_owner && on_standby ? "either node" : on_owner ? verdicts.node : verdicts.peer;
    Finding& finding = suspect_back_end(
        verdicts, key, service,
        fmt::format("{} uses the name {}, which does not resolve on {}: {}.", service.resource, place.host, where,
                    (on_owner ? back_end.owner : back_end.standby).lookup.text),
        on_owner && on_standby ? "Restore the name, or remove it from the service's configuration before its next start."
                               : fmt::format("Check /etc/resolv.conf and /etc/hosts on {}.", where));
    if (on_standby) finding.hinders = other(verdicts.self);
    return false;
}

void judge_way(Verdicts& verdicts, Service const& service, BackEnd const& back_end, std::string const& objection) {
    if (back_end.owner.connection.grade != Grade::good || back_end.standby.connection.grade == Grade::not_asked) return;
    bool const is_cut_off = has_failed(back_end.standby.connection);
    std::string const place = place_text(back_end.mention.place);
    std::string const key = fmt::format("back end closed: {} {} {}", verdicts.peer, service.resource, place);
    if (!verdicts.notes.is_open(key, is_cut_off || !objection.empty())) return;
    std::string const detour = back_end.standby.address != back_end.owner.address ? " at " + back_end.standby.address : "";
    suspect_back_end(verdicts, key, service,
                     fmt::format("{} uses {}, which serves {} but not {} ({}{}).", service.resource, place, verdicts.node,
                                 verdicts.peer, is_cut_off ? back_end.standby.connection.text : objection, detour),
                     fmt::format("Admit {0} at that back end, and check the routes and the firewall of {0}.", verdicts.peer))
        .hinders = other(verdicts.self);
}

// A back end may be down on purpose while others do its work, and an unmentioned one may have been given up.
void judge_outage(Verdicts& verdicts, Service const& service, std::vector<BackEnd> const& all) {
    BackEnd const* lost = nullptr;
    bool any_is_reached = false;
    for (BackEnd const& each : all) {
        if (each.resource != service.resource || each.owner.connection.grade == Grade::not_asked) continue;
        bool const is_reached = each.owner.connection.grade == Grade::good;
        any_is_reached = any_is_reached || is_reached;
        if (std::ranges::count(service.reading.mentions, each.mention.place.host, [](Mention const& m) { return m.place.host; }) >
                0 &&
            verdicts.notes.ever(fmt::format("back end reached: {} {}", service.resource, place_text(each.mention.place)),
                                is_reached))
            lost = &each;
    }
    std::string const key = "back ends lost: " + service.resource;
    if (!verdicts.notes.is_open(key, lost != nullptr && !any_is_reached) || lost == nullptr) return;
    suspect_back_end(verdicts, key, service,
                     fmt::format("{} uses {}, which {} can no longer reach ({}).", service.resource,
                                 place_text(lost->mention.place), verdicts.node, lost->owner.connection.text),
                     "Check that back end, and the way to it.");
}

}  // namespace

std::vector<Mention> BackEndWatch::mentions_of(Service const& service, Known const& known) {
    std::vector<Mention> all = service.reading.mentions;
    if (known.contacts.size() > most_steady_contacts) return all;
    for (auto const& [place, contact] : known.contacts)
        if (contact.rounds >= 3 && contact.last - contact.first >= contact_is_steady_after && !known.resolved.contains(place) &&
            std::ranges::count(all, place, &Mention::place) == 0)
            all.push_back({.place = place, .is_declared = true});
    return all;
}

void BackEndWatch::plan(Inquiry& inquiry, Notes const& notes, Instant now) {
    std::erase_if(known_, [&inquiry](auto const& entry) {
        return std::ranges::count(inquiry.services, entry.first, &Service::resource) == 0;
    });
    for (Service const& service : inquiry.services) {
        Known& known = known_[service.resource];
        for (Mention& mention : mentions_of(service, known)) {
            if (mention.place.port == 0) mention.place.port = known.tried[mention.place].port;
            Tried const& tried = known.tried[mention.place];
            if (now < tried.lookup_due || inquiry.back_ends.size() >= most_questions) continue;
            if (mention.protocol == "http" && (now < tried.request_pace.due || !may_speak(mention, service.resource, notes)))
                mention.protocol.clear();
            if (mention.protocol == "dns" && now < tried.request_pace.due) {
                if (tried.objection.empty()) continue;
                mention.protocol.clear();
            }
            bool const is_used = mention.is_declared || !notes.get(name_key("used", service.resource, mention.place)).empty();
            inquiry.back_ends.push_back({service.resource, mention, is_used});
        }
    }
}

void BackEndWatch::take_contacts(Known& known, Service const& service, Instant now) {
    std::erase_if(known.contacts, [now](auto const& entry) { return now - entry.second.last > contact_ends_after; });
    for (Place const& place : service.contacts) {
        if (known.contacts.size() > most_steady_contacts && !known.contacts.contains(place)) continue;
        Contact& contact = known.contacts.try_emplace(place, Contact{.first = now}).first->second;
        contact.last = now;
        contact.rounds = std::min(contact.rounds + 1, 3);
    }
}

void BackEndWatch::take_result(Known& known, BackEnd const& back_end, Verdicts& verdicts, Instant now) {
    Place const& place = back_end.mention.place;
    known.tried[{place.host}].port = place.port;
    if (back_end.owner.address != place.host) known.resolved.insert({back_end.owner.address, place.port});
    if (!back_end.mention.is_declared) verdicts.notes.ever(name_key("used", back_end.resource, place), back_end.is_used);
    Tried& tried = known.tried[place];
    bool const is_unknown =
        back_end.owner.lookup.grade != Grade::good && verdicts.notes.get(name_key("resolved", back_end.resource, place)).empty();
    bool const is_mere_link = !back_end.is_used && !back_end.mention.has_own_port && back_end.mention.place.port != 0;
    if (is_unknown || is_mere_link) tried.lookup_due = now + pause_of_unused_names;
    Answer const& answer = back_end.standby.request;
    if (answer.grade == Grade::not_asked) return;
    bool const is_worse = answer.grade < Grade::missing && back_end.owner.request.grade >= Grade::missing;
    tried.objection = is_worse ? answer.text : "";
    tried.request_pace.follow(answer.grade, is_worse, true, now);
}

void BackEndWatch::judge(Verdicts& verdicts, Inquiry const& inquiry, Instant now) {
    for (Service const& service : inquiry.services) {
        Known& known = known_[service.resource];
        take_contacts(known, service, now);
        bool const has_standby = verdicts.peer_is_standby && !verdicts.plan.owner_only.contains(service.group);
        for (BackEnd const& back_end : inquiry.back_ends) {
            if (back_end.resource != service.resource) continue;
            take_result(known, back_end, verdicts, now);
            // The standby gets the cluster's routes only with the group.
            if (judge_name(verdicts, service, back_end, has_standby) && has_standby && !verdicts.plan.manages_routes)
                judge_way(verdicts, service, back_end, known.tried[back_end.mention.place].objection);
        }
        judge_outage(verdicts, service, inquiry.back_ends);
    }
}

void BackEndWatch::hurry() {
    for (auto& [resource, known] : known_)
        for (auto& [place, tried] : known.tried) {
            tried.lookup_due = long_ago;
            if (!tried.objection.empty()) tried.request_pace.due = long_ago;
        }
}

}  // namespace clusterd::clients
