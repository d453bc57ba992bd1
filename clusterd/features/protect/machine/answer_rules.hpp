// Which of debconf's answers the other node may get. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::applications {

inline constexpr std::size_t longest_answers = 512U << 10U;

// Each line of `listing` has the package, the question, its template, its type and its value, with tabs between them.
// `own_names` are the names and addresses of this machine. The result is in the format of debconf-set-selections.
std::string travelling_answers(std::string_view listing, std::vector<std::string> const& own_names);

}  // namespace clusterd::applications
