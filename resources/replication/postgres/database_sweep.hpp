// Opens each database of the local server, and looks for what would keep clients from reading it. It blocks, and changes nothing.
#pragma once

#include "resources/replication/postgres/installation.hpp"

#include <atomic>

namespace clusterd::postgres {

struct DatabaseDefect {
    std::string text;  // A clause that names the database and the cause.
    std::string next;
    // For a library or a collation: a short key. An old database often refers to one that neither node has.
    std::string leftover = {};
    bool is_locale = false;
    bool operator==(DatabaseDefect const&) const = default;
};

struct DatabaseSweep {
    std::vector<DatabaseDefect> defects;
    bool is_complete = true;  // It is false if a check was prevented, for example by a lack of connections.
};

DatabaseSweep sweep_databases(Installation const& installation, std::atomic<bool> const& cancelled);

}  // namespace clusterd::postgres
