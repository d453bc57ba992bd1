// Which lines of postgresql.auto.conf belong to one node, and are neither copied nor compared.
#pragma once

#include "clusterd/core/model/text.hpp"

#include <cctype>

namespace clusterd {

inline bool is_own_postgres_setting(std::string_view line) {
    line = trim(line);
    std::string name(line.substr(0, line.find_first_of(" \t='")));
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return name == "primary_conninfo" || name == "primary_slot_name" || name == "synchronous_standby_names" ||
           name == "synchronized_standby_slots" || name.starts_with("recovery_target");
}

struct PostgresSettings {
    std::string shared = {};
    std::string own = {};
};

// Comments are dropped, as ALTER SYSTEM drops them.
inline PostgresSettings divide_postgres_settings(std::string_view text) {
    PostgresSettings parts;
    for (std::string_view const line : split_lines(text))
        if (!trim(line).empty() && !trim(line).starts_with('#'))
            (is_own_postgres_setting(line) ? parts.own : parts.shared).append(line).append("\n");
    return parts;
}

}  // namespace clusterd
