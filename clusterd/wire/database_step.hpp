// What `clusterctl` asks of one node when it adopts a database server or hands one back. A message has at most 1 MiB.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/wire/database_audit.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// An estimate, which chooses the primary. Whether a copy may be overwritten is decided by its driver.
enum class DatabaseContent : std::uint8_t { empty, unknown, data };

// One server that the distribution's package has set up.
struct PackagedDatabase {
    std::string type = {};
    std::string unit = {};
    std::string series = {};   // The major version, such as "15" or "10.11".
    std::string cluster = {};  // Only PostgreSQL has one.
    std::string config = {};   // A file or a directory.
    std::string data = {};
    std::string port = {};
    std::string socket = {};
    std::string user = {};
    std::string program = {};
    bool running = false;
    DatabaseContent content = DatabaseContent::unknown;
    bool root_is_denied = false;  // MariaDB does not let root in without a password.
    bool needs_password = false;  // No known password of root works either.
    std::string obstacle = {};    // Why it cannot become the primary, with the next step.
    std::vector<std::string> warnings = {};
    std::vector<std::string> directories = {};        // Those that it needs besides `data`, as for tablespaces and logs.
    std::optional<std::string> missing_package = {};  // The step `equip` installs it.
};

enum class DatabaseStep : std::uint8_t {
    inspect,    // Changes nothing, and reads only the type and `root_password`.
    admit,      // Lets clusterd log in to the running server.
    stop,       // Stops the server's unit.
    set_aside,  // Renames the data directory of a stopped server.
    make_room,  // Creates the directories that are missing.
    retire,     // Keeps the unit from starting at boot.
    release,    // Removes clusterd's settings, and enables and starts the unit.
    equip,      // Installs the missing package, unless that would remove another one.
    put_back,   // Undoes `set_aside`.
    resume,     // Undoes `stop`.
    audit,      // Changes nothing. It audits the server, or only checks `needs` if they are given.
    tidy,       // Removes clusterd's files from a server that has left the cluster.
};

constexpr bool needs_unmanaged_server(DatabaseStep step) {
    return step == DatabaseStep::set_aside || step == DatabaseStep::release || step == DatabaseStep::put_back ||
           step == DatabaseStep::resume || step == DatabaseStep::tidy;
}

struct DatabaseRequest {
    DatabaseStep step = DatabaseStep::inspect;
    PackagedDatabase server = {};
    std::string root_password = {};
    std::string password_file = {};
    // The ends of each link. A released server cannot listen on the peer's addresses, which its copied files may name.
    std::vector<std::string> own_addresses = {};
    std::vector<std::string> peer_addresses = {};
    std::optional<std::string> aside = {};  // The other name of the data directory.
    std::optional<std::vector<MachineNeed>> needs = {};
};

struct DatabaseReply {
    std::string error = {};
    std::vector<PackagedDatabase> servers = {};
    std::vector<std::string> installed_series = {};
    std::vector<std::string> notes = {};  // Sentences about what a step has done.
    std::optional<DatabaseAudit> audit = {};
};

std::string database_json(DatabaseRequest const& request);
std::string database_json(DatabaseReply const& reply);
Result<DatabaseRequest> parse_database_request(std::string_view text);
Result<DatabaseReply> parse_database_reply(std::string_view text);

}  // namespace clusterd
