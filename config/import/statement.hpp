// The tree into which all input formats are parsed.
//
// A statement begins as pending. The translators consume the statements that they understand, and Draft::list_rest() reports all
// others. A translator therefore cannot drop a statement by forgetting it.
#pragma once

#include "config/import/import.hpp"

#include <optional>
#include <string_view>

namespace clusterd::importing {

enum class Fate : std::uint8_t {
    pending,
    overridden,  // Another statement sets the same value, and takes precedence.
    consumed,    // The statement is translated. Each of its children has a fate of its own.
    listed,      // A finding covers the statement and all its children.
};

struct Statement {
    Place place;
    std::string keyword;
    std::vector<std::string> words;
    std::vector<Statement> children;
    Fate fate = Fate::pending;

    // The word at `index`, or an empty string.
    std::string const& word(std::size_t index = 0) const;
    // The keyword, and for a block also its name. A value is never included, because the value could be a secret.
    std::string label() const;

    Statement& add(Place const& where, std::string name, std::vector<std::string> values = {});
    // Consumes and returns the last child with this keyword. Earlier children with the keyword are overridden.
    Statement* take(std::string_view name);
    // The first word of take(name), or `fallback`.
    std::string take_word(std::string_view name, std::string const& fallback = {});
    // Consumes and returns all children with this keyword.
    std::vector<Statement*> take_all(std::string_view name);
    // Consumes all blocks with this keyword and their children, and returns the children.
    std::vector<Statement*> take_entries(std::string_view name);
};

// This is thrown if the input cannot be parsed or exceeds a limit. The functions of import.hpp turn it into an error.
struct Refusal {
    Place place;
    std::string message;

    Error error() const;
};

// Refuses a file that is too large or is not text. The result has no byte order mark.
std::string_view checked_text(InputFile const& file);

// Whether `word` is in a list that is separated by spaces. An entry that ends in * matches any ending.
bool is_one_of(std::string_view word, std::string_view list);
std::vector<std::string> split_at(std::string_view text, std::string_view separators);
std::optional<std::int64_t> whole_number(std::string_view text);
bool is_true(std::string_view text);

}  // namespace clusterd::importing
