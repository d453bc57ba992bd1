// The API's requests to the worker's duties. Each waits here, and then its answer does, until the caller fetches it.
#pragma once

#include "clusterd/adapters/api/access.hpp"
#include "clusterd/core/model/result.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::api {

inline constexpr Duration longest_duty_request = std::chrono::minutes(10);

struct DutyAddress {
    std::string duty, verb;
    std::string node;  // Empty for the daemon's own.
};

// `path` is DUTY/VERB or DUTY/VERB/NODE.
inline DutyAddress duty_address(std::string_view path) {
    auto const take_part = [&path] {
        std::string part(path.substr(0, path.find('/')));
        path.remove_prefix(std::min(path.size(), part.size() + 1));
        return part;
    };
    return {take_part(), take_part(), std::string(path)};
}

class DutyRequests {
public:
    struct Entry {
        Access caller;
        Instant asked_at;  // When the caller last asked for it.
        std::optional<Result<std::string>> answer = {};
    };

    // Null if too many are open. Each role has its own limit, so that readers cannot shut root out.
    std::shared_ptr<Entry> open(std::string const& id, Access caller, Instant now) {
        std::erase_if(open_, [now](auto const& entry) { return entry.second->answer && now - entry.second->asked_at > kept_for; });
        if (std::ranges::count_if(open_, [caller](auto const& entry) { return entry.second->caller == caller; }) >= most) return {};
        return open_[id] = std::make_shared<Entry>(Entry{caller, now});
    }

    std::shared_ptr<Entry> find(std::string const& id, Access caller, Instant now) {
        auto const found = open_.find(id);
        if (found == open_.end() || caller < found->second->caller) return {};
        auto entry = found->second;
        entry->asked_at = now;
        if (entry->answer) open_.erase(found);
        return entry;
    }

private:
    static constexpr int most = 16;
    static constexpr Duration kept_for = std::chrono::minutes(1);
    std::map<std::string, std::shared_ptr<Entry>> open_;
};

}  // namespace clusterd::api
