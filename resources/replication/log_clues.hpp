// Finds the clues of damage.hpp in a server's log, whatever its language. Pure.
#pragma once

#include "resources/replication/damage.hpp"

namespace clusterd {

inline bool is_clue_number(std::string_view word) {
    return word.size() < 10 && word.find_first_not_of("0123456789") == std::string_view::npos;
}

inline bool is_postgres_file(std::string_view word) {
    return word.starts_with("base/") || word.starts_with("global/") || word.starts_with("pg_tblspc/");
}

// The files with the numbers beside them, and then the quoted names.
inline Clues clues_in_postgres_log(std::string_view text) {
    constexpr std::size_t nearby = 4;
    Clues clues, names;
    for (std::string_view const line : split_lines(text)) {
        std::vector<std::string_view> const words = words_of_line(line, "/");
        for (std::size_t index = 0; index < words.size(); ++index) {
            std::string_view const before = trim_end(line.substr(0, static_cast<std::size_t>(words[index].data() - line.data())));
            if (before.ends_with('"') || (!before.empty() && static_cast<unsigned char>(before.back()) > '~'))
                add_clue(names, words[index]);
            if (!is_postgres_file(words[index])) continue;
            add_clue(clues, words[index]);
            for (std::size_t each = index - std::min(index, nearby); each < std::min(words.size(), index + nearby + 1); ++each)
                if (is_clue_number(words[each])) add_clue(clues, words[each]);
        }
    }
    for (std::string const& name : names)
        if (!is_clue_number(name)) add_clue(clues, name);
    return clues;
}

// The server never translates the tag. Names of files have codes such as @002d for other characters.
inline Clues clues_in_mariadb_log(std::string_view text) {
    Clues clues;
    for (std::string_view const line : split_lines(text))
        for (std::string_view const word : words_of_line(line.substr(std::min(line.find("[ERROR]"), line.size())), "@"))
            if (!is_clue_number(word)) add_clue(clues, word);
    return clues;
}

}  // namespace clusterd
