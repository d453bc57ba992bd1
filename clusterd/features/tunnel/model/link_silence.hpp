// Finds the links that deliver no heartbeats while another link does.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace clusterd::tunnel {

class LinkSilence {
public:
    // A link that was silent is avoided until it has worked for so long, because it may be flapping.
    static constexpr Duration recovery = std::chrono::seconds(10);

    explicit LinkSilence(std::size_t links = 0) : links_(links) {}

    // Call it for each heartbeat. It returns true after a silence of all links, when each gets `patience` to deliver one too.
    bool hear(std::function<bool(int)> const& is_up, Instant now, Duration patience) {
        bool const resumes = std::exchange(now_, now) < now - patience;
        if (resumes) judged_from_ = now + patience;
        for (int link = 0; Seen & seen : links_) {
            seen.is_silent = !is_up(link++) && (seen.is_silent || now >= judged_from_);
            if (seen.is_silent) seen.avoided_until = now + recovery;
        }
        return resumes;
    }

    // A link that is recovering is used if no other is steady.
    std::vector<std::uint16_t> avoided() const {
        bool const has_steady = std::ranges::any_of(links_, [this](Seen const& seen) { return seen.avoided_until <= now_; });
        std::vector<std::uint16_t> found;
        for (std::size_t link = 0; link < links_.size(); ++link)
            if (has_steady ? links_[link].avoided_until > now_ : links_[link].is_silent)
                found.push_back(static_cast<std::uint16_t>(link));
        return found;
    }

private:
    struct Seen {
        Instant avoided_until = long_ago;
        bool is_silent = false;
    };
    std::vector<Seen> links_;
    Instant now_ = long_ago, judged_from_ = long_ago;
};

}  // namespace clusterd::tunnel
