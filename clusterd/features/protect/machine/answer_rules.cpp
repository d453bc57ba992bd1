#include "clusterd/features/protect/machine/answer_rules.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace clusterd::applications {
namespace {

// dbconfig-common would create the database again, perhaps on another server. Its upgrades read /etc/dbconfig-common instead.
bool endangers_a_database(std::string const& question, std::string const& pattern, std::string const& value) {
    if (pattern == "dbconfig-common/database-type" || (pattern == "dbconfig-common/dbconfig-install" && value == "false"))
        return false;
    return pattern.starts_with("dbconfig-common/") ||
           matches_any({"*purge*", "*remove*", "*delete*", "*create*[Dd]atabase*", "*create*db*", "*move_old_database"}, question);
}

bool names_machine(std::string const& value, std::vector<std::string> const& own_names) {
    return std::ranges::any_of(machine::words_between(value, " \t,;:/@[]\"'"), [&own_names](std::string const& word) {
        return std::ranges::any_of(own_names,
                                   [&word](std::string const& name) { return word == name || word.starts_with(name + "."); });
    });
}

}  // namespace

std::string travelling_answers(std::string_view listing, std::vector<std::string> const& own_names) {
    std::string answers;
    for (std::string_view line : split_lines(listing)) {
        std::array<std::string, 4> fields;
        for (std::string& field : fields) {
            field = line.substr(0, line.find('\t'));
            line.remove_prefix(std::min(field.size() + 1, line.size()));
        }
        auto const& [package, question, pattern, type] = fields;
        std::string const value(line);
        // A backslash would join two lines.
        if (type.empty() || value.ends_with('\\') || endangers_a_database(question, pattern, value)) continue;
        if (type == "password" || !names_machine(value, own_names))
            answers += fmt::format("{} {} {} {}\n", package, question, type, value);
    }
    return answers;
}

}  // namespace clusterd::applications
