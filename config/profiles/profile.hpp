// A profile says what cannot be observed about an application (docs/protect.md). Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::size_t longest_profile = 16U << 10U;

// Units and paths are shell patterns.
struct Profile {
    std::vector<std::string> units = {};
    std::vector<std::string> data = {}, files = {};
    std::vector<std::string> local = {};        // Each node keeps its own.
    std::vector<std::string> unprotected = {};  // State that only the user can choose to protect.
    std::vector<std::string> clients = {};      // The file names of a server's client libraries.
    std::vector<std::string> advice = {};
    int port = 0;
    bool is_stateless = false;  // Only what it is seen to write is state, and not everything that its account owns.
};

Result<Profile> parse_profile(std::string_view xml);

bool matches_any(std::vector<std::string> const& patterns, std::string const& name);

}  // namespace clusterd
