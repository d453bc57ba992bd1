// How an engine finds damage in its server's files. The log only gives clues, and the error code of a query is the proof.
#pragma once

#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <functional>
#include <set>

namespace clusterd {

// Words that may name a table, a file or a page. They contain only what words_of_line() lets through.
using Clues = std::set<std::string>;
inline constexpr std::size_t most_clues = 200, longest_clue = 100;

struct DamageFinding {
    enum class Verdict : std::uint8_t { unknown, nothing_named, sound, damaged };

    Verdict verdict = Verdict::unknown;
    std::string error = {};
    Clues part = {};  // These lead to the damaged part again, also on the peer.
};

// It reads what the clues name. It runs in a thread that may outlive the engine, and changes nothing.
using DamageSearch = std::function<DamageFinding(Clues const&)>;

// The runs of ASCII letters, digits, underscores and `also`. The results point into `line`.
inline std::vector<std::string_view> words_of_line(std::string_view line, std::string_view also) {
    auto const belongs = [also](char c) {
        bool const is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        return is_letter || (c >= '0' && c <= '9') || c == '_' || also.find(c) != std::string_view::npos;
    };
    std::vector<std::string_view> words;
    while (!line.empty()) {
        auto const length = static_cast<std::size_t>(std::ranges::find_if_not(line, belongs) - line.begin());
        if (length != 0 && length <= longest_clue) words.push_back(line.substr(0, length));
        line.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return words;
}

inline void add_clue(Clues& clues, std::string_view word) {
    if (clues.size() < most_clues) clues.emplace(word);
}

}  // namespace clusterd
