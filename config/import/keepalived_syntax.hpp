// Reads the syntax of keepalived.conf(5): first its lines, with includes, variables and conditions, and then its blocks.
#pragma once

#include "config/import/draft.hpp"

namespace clusterd::importing {

struct Line {
    Place place;
    std::string text;
    bool operator==(Line const&) const = default;
};

struct ExpandedFile {
    std::vector<Line> lines;
    std::vector<std::string> condition_ids;  // These are the names after @ and @^, in the order of their first appearance.
    std::set<Place> skipped;                 // The conditions of these lines were false.
    std::set<Place> selected;                // The conditions of these lines were true.
    std::vector<Finding> findings;
};

// The lines as keepalived sees them on the node whose configuration id is `config_id` (keepalived_lines.cpp).
ExpandedFile expand_keepalived(InputFile const& file, std::string const& config_id, IncludedFiles const& included);

// The top-level statements are the children of the result. Their words still contain backslashes.
Statement parse_keepalived_blocks(std::vector<Line> const& lines, Draft& draft);

// Removes the lines that keepalived ignores, and replaces invalid numbers as keepalived does (keepalived_mistakes.cpp).
void follow_keepalived_on_mistakes(Statement& root, Draft& draft);

// Splits the first word of a script statement into the program and its arguments, and resolves backslashes.
std::vector<std::string> split_keepalived_command(std::string_view text);

}  // namespace clusterd::importing
