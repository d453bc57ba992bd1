// What a path's place in the filesystem says about it. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::applications {

enum class Zone : std::uint8_t {
    machine,  // Temporary files, and what each node needs for itself.
    log,
    cache,
    settings,
    software,
    state,
};

Zone zone_of(std::string const& path);

// The part of the path that can belong to one application, such as /var/lib/shop for /var/lib/shop/db/orders. It is empty for a
// directory that all share, such as /var/lib.
std::string application_root(std::string const& path);

// The outermost protected place that has the path, if that is below `root`, or else `root`. A share in /srv/files/office says
// nothing about the rest of /srv/files.
std::string narrowed_root(std::string const& root, std::string const& path, std::vector<std::string> const& protected_places);

// Whether a file's name or folder marks it as a log, a cache or a temporary file.
bool is_scratch(std::string const& path);

// `sendmail` fails while this directory is sealed.
bool is_mail_queue(std::string const& path);

// Packages mix their files in this directory, or in one above it.
bool is_mixed_place(std::string const& path);

// The types of the databases that the values of a configuration name, as in DB_TYPE=postgres.
std::set<std::string> databases_in(std::string_view text);

// The TCP ports of this machine that a configuration names outside its comment lines, as in localhost:8080 or a database's URL.
std::set<int> local_ports_in(std::string_view text);

// The first word of each command of a shell script, and the interpreter of any script.
std::set<std::string> commands_in(std::string_view script);

// The absolute paths in a command, or in a configuration file outside its comment lines. Each ends before a variable or wildcard.
std::set<std::string> paths_in(std::string_view text);

}  // namespace clusterd::applications
