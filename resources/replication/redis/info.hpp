// Reads the response to Redis's command INFO. Pure. The RESP parser limits the text to 64 KiB.
#pragma once

#include "clusterd/core/model/copies.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::redis {

// A replica, as its primary lists it.
struct ListedReplica {
    std::string address;  // The replica announces both.
    std::string port;
    bool online = false;
    std::uint64_t offset = 0;
    std::uint64_t silent_seconds = 0;

    [[nodiscard]] bool is_at(std::string const& wanted, int wanted_port) const {
        return address == wanted && port == std::to_string(wanted_port);
    }
};

class Info {
public:
    explicit Info(std::string_view response);

    // A missing field is empty, or 0.
    [[nodiscard]] std::string text(std::string const& field) const;
    [[nodiscard]] std::uint64_t number(std::string const& field) const;

    [[nodiscard]] bool is_primary() const { return text("role") == "master"; }
    [[nodiscard]] bool is_loading() const { return number("loading") != 0; }
    [[nodiscard]] bool link_is_up() const { return text("master_link_status") == "up"; }
    [[nodiscard]] bool is_in_full_sync() const { return number("master_sync_in_progress") != 0 || is_loading(); }
    [[nodiscard]] LogPosition position() const { return {text("master_replid"), number("master_repl_offset")}; }
    [[nodiscard]] std::uint64_t keys() const;
    // The numbers of the databases that have keys.
    [[nodiscard]] std::set<std::string> databases() const;
    [[nodiscard]] bool has_data() const { return !databases().empty() || text("number_of_functions") != "0"; }
    // Whether the role, the position and the list of databases are there, in the form that we know.
    [[nodiscard]] bool is_understood() const;
    // A text that changes with each command that can change a setting or a user.
    [[nodiscard]] std::string orders() const;
    // It is empty for a tested version.
    [[nodiscard]] std::string version_warning() const;

    // The append-only file is being rewritten, or lacks commands that are still in memory.
    [[nodiscard]] bool aof_is_busy() const;
    [[nodiscard]] bool aof_has_failed() const;
    [[nodiscard]] bool snapshot_has_failed() const { return text("rdb_last_bgsave_status") == "err"; }

    // A connection from before a replica's restart may still be listed. The newest connection comes last.
    [[nodiscard]] std::vector<ListedReplica> replicas() const;
    // The offset that the replica with this announced address and port has confirmed. It is absent unless that replica is online.
    [[nodiscard]] std::optional<std::uint64_t> acknowledged_by(std::string const& address, int port) const;
    // Whether this primary can continue from a replica's position with a partial resynchronisation.
    [[nodiscard]] bool can_continue_from(LogPosition const& replica) const;
    // Whether the replica has more of this primary's history. The history before the promotion counts only `after_crash`, because
    // an old primary's unconfirmed writes are expected there. It is absent if the positions cannot be compared.
    [[nodiscard]] std::optional<bool> is_behind(Info const& replica, bool after_crash) const;

private:
    std::map<std::string, std::string> fields_;
    bool lists_databases_ = false;
};

}  // namespace clusterd::redis
