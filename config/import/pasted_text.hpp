// Undoes what web pages, word processors and terminals do to a configuration. Line numbers stay the same.
#pragma once

#include "config/import/statement.hpp"

namespace clusterd::importing {

// The file in UTF-8, with Unix line endings and without colour codes. Throws like checked_text().
InputFile decoded_input(InputFile const& file);

// The command that follows a prompt such as `[root@alpha ~]#`. A # alone is not recognised, because it also begins a comment.
std::optional<std::string_view> after_prompt(std::string_view line);

enum class PastedFor : std::uint8_t { keepalived, pacemaker };

// Replaces characters that only look like ASCII, and adds a finding for the first use of each. Text in straight quotes is kept.
// keepalived runs with a file that has typographic quotes, so for keepalived only spaces and invisible characters are replaced.
InputFile with_plain_characters(InputFile const& file, PastedFor reader, std::vector<Finding>& findings);

}  // namespace clusterd::importing
