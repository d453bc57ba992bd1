// In a planned move, the old owner first delivers its last changes, and the new owner's resources wait for them.
#pragma once

#include "clusterd/duties/duty.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd::files {

class Handovers {
public:
    Handovers(Loop& loop, DutyPost& post) : loop_(loop), post_(post) {}

    // For the old owner. Calling the result tells the peer that the set is delivered.
    DutyReply announce(std::string const& set) {
        post_.tell_peer(begins + set);
        return [this, set, number = ++announcements_[set]](Result<std::string> const&) {
            if (number == announcements_[set]) post_.tell_peer(ends + set);
        };
    }

    void from_peer(std::string_view payload) {
        if (payload.starts_with(ends)) release(std::string(payload.substr(1)));
        if (!payload.starts_with(begins)) return;
        std::string const set(payload.substr(1));
        if (!awaited_.contains(set)) awaited_[set] = loop_.at(loop_.now().mono + longest_wait, [this, set] { release(set); });
    }

    void peer_lost() {
        if (!std::exchange(awaited_, {}).empty()) post_.release_starts();
    }

    bool holds_back(Spec const& spec, std::string const& resource) const {
        auto const is_awaited = [this](FilesSpec const& files) { return awaited_.contains(files.name); };
        return !awaited_.empty() && std::ranges::any_of(spec.groups, [&](GroupSpec const& group) {
            return std::ranges::any_of(group.files, is_awaited) &&
                   std::ranges::count(group.resources, resource, &ResourceSpec::name) > 0;
        });
    }

private:
    static constexpr char begins = 'B', ends = 'E';  // They differ from each of files::tag.
    static constexpr Duration longest_wait = std::chrono::seconds(3);

    void release(std::string const& set) {
        if (auto const ended = awaited_.extract(set)) post_.release_starts();
    }

    Loop& loop_;
    DutyPost& post_;
    std::map<std::string, std::uint64_t> announcements_;
    std::map<std::string, Loop::HandlePtr> awaited_;
};

}  // namespace clusterd::files
