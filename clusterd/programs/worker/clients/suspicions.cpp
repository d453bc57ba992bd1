// See suspicions.hpp.
#include "clusterd/programs/worker/clients/suspicions.hpp"

#include <algorithm>

namespace clusterd::clients {

std::string Notes::get(std::string const& key) const {
    auto const found = std::ranges::lower_bound(all_, key, {}, &Note::key);
    return found != all_.end() && found->key == key ? found->value : std::string();
}

void Notes::set(std::string const& key, std::string const& value) {
    if (get(key) == value) return;
    Note const note{key, value, all_.empty() ? 1 : std::ranges::max_element(all_, {}, &Note::version)->version + 1};
    auto const place = std::ranges::lower_bound(all_, key, {}, &Note::key);
    if (place != all_.end() && place->key == key)
        *place = note;
    else
        all_.insert(place, note);
}

bool Notes::ever(std::string const& key, bool is_true) {
    if (is_true) set(key, "yes");
    return !get(key).empty();
}

bool Notes::is_open(std::string const& key, bool present) {
    if (!present) set(key, "");
    return present && get(key).empty();
}

// Rounds are counted too, so that a stalled machine does not confirm what it has seen only before and after the stall.
void Suspicions::replace(std::vector<Suspicion> const& seen, Instant now) {
    std::map<std::string, Entry> next;
    for (Suspicion const& suspicion : seen) {
        auto const known = entries_.find(suspicion.key);
        Entry entry = known != entries_.end() ? known->second : Entry{.since = now};
        entry.suspicion = suspicion;
        entry.rounds = std::min(entry.rounds + 1, 3);
        entry.confirmed = suspicion.patience == Duration{0} || (entry.rounds == 3 && now - entry.since >= suspicion.patience);
        next.emplace(suspicion.key, std::move(entry));
    }
    entries_ = std::move(next);
}

void Suspicions::drop_if(std::function<bool(Finding const&)> const& is_obsolete) {
    std::erase_if(entries_, [&](auto const& entry) { return is_obsolete(entry.second.suspicion.finding); });
}

std::vector<Finding> Suspicions::findings() const {
    std::vector<Finding> found;
    for (auto const& [key, entry] : entries_)
        if (entry.confirmed) found.push_back(entry.suspicion.finding);
    return found;
}

bool Suspicions::any_since(Instant since) const {
    return std::ranges::any_of(entries_, [since](auto const& entry) { return entry.second.since >= since; });
}

std::vector<std::string> Suspicions::accept(std::string const& group, Notes& notes) {
    std::vector<std::string> messages;
    std::erase_if(entries_, [&](auto const& entry) {
        Suspicion const& suspicion = entry.second.suspicion;
        if (!entry.second.confirmed || suspicion.accepted.empty() || (!group.empty() && suspicion.finding.group != group))
            return false;
        notes.set(suspicion.key, suspicion.accepted);
        messages.push_back(suspicion.finding.message);
        return true;
    });
    return messages;
}

}  // namespace clusterd::clients
