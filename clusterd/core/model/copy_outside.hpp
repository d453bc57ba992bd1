// How an engine reports the replicas outside the pair, such as an off-site replica or a program that receives the log.
//
// They travel as a few attributes, which older versions ignore. No decision depends on them. The names sort last, so the wire
// drops these attributes first if there are too many.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>

namespace clusterd {

struct OutsideReplica {
    enum class State : std::uint8_t {
        disconnected,  // The server remembers it, for example by a slot.
        connected,     // It does not receive the current log yet, or the server cannot tell.
        streaming,
    };

    std::string name;     // What an administrator would call it: a slot, an application's name or a server id.
    std::string address;  // It is empty if it is not known.
    State state = State::connected;
    std::int64_t lag = -1;  // In the unit of LogPosition::offset. It is -1 if it is not known.
    bool operator==(OutsideReplica const&) const = default;
};

// Both are full sentences. The status puts "RESOURCE on NODE: " before the message.
struct OutsideWarning {
    std::string message;
    std::string next;
    bool operator==(OutsideWarning const&) const = default;
};

inline constexpr std::size_t most_outside_replicas = 6;  // Further ones are only counted.
inline constexpr std::size_t most_outside_warnings = 3;  // Further ones are dropped, so add the most serious first.

namespace outside_format {

inline constexpr char const* list_key = "~outside";  // The number of replicas, and then four lines for each.
inline constexpr std::size_t longest_outside_name = 64;
inline constexpr std::size_t longest_outside_sentences = 500;

inline std::string warning_key(std::size_t index) {
    return "~outside-warning" + std::to_string(index);
}

// The remote side chooses its name, so only printable ASCII is kept.
inline std::string line(std::string_view text, std::size_t longest) {
    std::string kept(text.substr(0, longest));
    std::ranges::replace_if(kept, [](char c) { return c < ' ' || c > '~'; }, '?');
    return kept + '\n';
}

inline std::string take_line(std::string_view& rest) {
    std::string first(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(rest.size(), first.size() + 1));
    return first;
}

inline std::int64_t take_number(std::string_view& rest) {
    std::string const digits = take_line(rest);
    std::int64_t number = -1;
    std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return std::max<std::int64_t>(number, -1);
}

}  // namespace outside_format

// A primary or a replica reports those that replicate from it. `unlisted` more are only counted.
inline void report_outside_replicas(CopyState& state, std::vector<OutsideReplica> const& replicas, std::size_t unlisted = 0) {
    using namespace outside_format;
    if (replicas.empty()) return;
    std::string text = std::to_string(replicas.size() + unlisted) + '\n';
    for (std::size_t index = 0; index < std::min(replicas.size(), most_outside_replicas); ++index) {
        OutsideReplica const& each = replicas[index];
        text += line(each.name, longest_outside_name) + line(each.address, longest_outside_name);
        text += std::to_string(static_cast<int>(each.state)) + '\n' + std::to_string(each.lag) + '\n';
    }
    state.attributes[list_key] = text;
}

// The status shows it with the cause `outside_replica`.
inline void add_outside_warning(CopyState& state, OutsideWarning const& warning) {
    using namespace outside_format;
    std::string const text = line(warning.message, longest_outside_sentences) + line(warning.next, longest_outside_sentences);
    for (std::size_t index = 0; index < most_outside_warnings; ++index)
        if (state.attributes.try_emplace(warning_key(index), text).second) return;
}

struct OutsideReplicas {
    std::vector<OutsideReplica> listed;
    std::size_t unlisted = 0;
};

inline OutsideReplicas outside_replicas_of(CopyState const& state) {
    using namespace outside_format;
    std::string const text = copy_property(state.attributes, list_key);
    std::string_view rest = text;
    auto const count = static_cast<std::size_t>(std::max<std::int64_t>(take_number(rest), 0));
    OutsideReplicas found;
    while (!rest.empty() && found.listed.size() < std::min(count, most_outside_replicas)) {
        OutsideReplica& each = found.listed.emplace_back();
        each.name = take_line(rest);
        each.address = take_line(rest);
        each.state = static_cast<OutsideReplica::State>(std::clamp<std::int64_t>(take_number(rest), 0, 2));
        each.lag = take_number(rest);
    }
    found.unlisted = count - found.listed.size();
    return found;
}

inline std::vector<OutsideWarning> outside_warnings_of(CopyState const& state) {
    using namespace outside_format;
    std::vector<OutsideWarning> warnings;
    for (std::size_t index = 0; index < most_outside_warnings; ++index) {
        std::string const text = copy_property(state.attributes, warning_key(index));
        std::string_view rest = text;
        if (!rest.empty()) warnings.push_back({take_line(rest), take_line(rest)});
    }
    return warnings;
}

}  // namespace clusterd
