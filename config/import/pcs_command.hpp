// One command of pcs(8), in the syntax of any version from 0.9 to 0.12, and its effect on the tree of pacemaker_syntax.hpp.
#pragma once

#include "config/import/draft.hpp"

namespace clusterd::importing {

// The arguments are read from the front.
class PcsCommand {
public:
    // `words` does not include the program's name.
    PcsCommand(Place where, std::span<std::string const> words);

    bool done() const { return at_ >= words_.size(); }
    std::string peek(std::size_t ahead = 0) const { return at_ + ahead < words_.size() ? words_[at_ + ahead] : ""; }
    bool at_pair() const { return peek().find('=') != std::string::npos; }
    std::span<std::string const> rest() const { return std::span(words_).subspan(at_); }
    // Refuses the input if no word is left.
    std::string next();
    // Skips the next word if it is in the list (see is_one_of).
    bool accept(std::string_view list);
    // Reads NAME=VALUE words into children of `parent`. A pair replaces an earlier one, and an empty value only removes that one.
    void read_pairs(Statement& parent);

    Place place;
    std::map<std::string, std::string> options;  // The key includes the dashes.

private:
    std::vector<std::string> words_;
    std::size_t at_ = 0;
};

// The first child with this keyword. It is added if there is none.
Statement& only_child(Statement& parent, std::string const& keyword, Place const& place);
// The first word of the first child with this keyword. Nothing is consumed.
std::string child_word(Statement const& parent, std::string_view keyword);

// Each function gets the arguments after `pcs resource`, `pcs stonith` or `pcs constraint`, and returns false for an unknown
// command.
bool apply_pcs_resource(PcsCommand& command, bool is_fence, Statement& root, Draft& draft);
bool apply_pcs_constraint(PcsCommand& command, Statement& root, Draft& draft);

}  // namespace clusterd::importing
