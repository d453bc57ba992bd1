#include "clusterd/features/standby/duty/clients/suspicions.hpp"

#include "clusterd/features/standby/model/messages/usual_answers.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::clients {

std::string Notes::get(std::string const& key) const {
    return noted(all_, key);
}

std::vector<Note> Notes::starting_with(std::string const& prefix) const {
    auto const first = std::ranges::lower_bound(all_, prefix, {}, &Note::key);
    return {first, std::find_if(first, all_.end(), [&prefix](Note const& note) { return !note.key.starts_with(prefix); })};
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
        entry.place = next.size();
        entry.rounds = std::min(entry.rounds + 1, 3);
        entry.confirmed =
            suspicion.patience == Duration{0} || (entry.rounds >= suspicion.rounds && now - entry.since >= suspicion.patience);
        next.emplace(suspicion.key, std::move(entry));
    }
    entries_ = std::move(next);
}

void Suspicions::drop_if(std::function<bool(Finding const&)> const& is_obsolete) {
    std::erase_if(entries_, [&](auto const& entry) { return is_obsolete(entry.second.suspicion.finding); });
}

std::vector<Finding> Suspicions::findings() const {
    std::map<std::size_t, Suspicion const*> confirmed;
    std::map<std::string, int> topics;
    for (auto const& [key, entry] : entries_) {
        if (!entry.confirmed || !entry.suspicion.is_shown) continue;
        confirmed[entry.place] = &entry.suspicion;
        if (!entry.suspicion.topic.empty()) ++topics[entry.suspicion.topic];
    }
    std::vector<Finding> found;
    for (auto const& [place, suspicion] : confirmed) {
        int const count = suspicion->topic.empty() ? 1 : std::exchange(topics[suspicion->topic], 0);
        if (count > 0) found.push_back(suspicion->finding);
        if (count == 2) found.back().message += " There is 1 more such case.";
        if (count > 2) found.back().message += " There are " + std::to_string(count - 1) + " more such cases.";
    }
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
