// MariaDB reads its configuration files only at its start. This class gives the running server their changes with SET GLOBAL, and
// names those that need a restart.
#pragma once

#include "resources/replication/mariadb/settings.hpp"
#include "resources/replication/setting_digests.hpp"

namespace clusterd::mariadb {

class LiveOptions {
public:
    explicit LiveOptions(Settings const& settings) : settings_(settings), loaded_("mariadb-loaded", settings.resource) {}

    void note_start(ServerOptions const& options);
    // Looks whether the files have changed. A replica takes the changes at once, so that they hold after a failover.
    void watch(bool is_primary, Login const& login, Instant deadline);
    Result<Done> reload(bool is_primary, Login const& login, Instant deadline);

    [[nodiscard]] bool enables_events() const;
    // The names, separated by commas.
    [[nodiscard]] std::string const& pending() const { return pending_; }

private:
    enum class Action : std::uint8_t { inspect, apply_to_replica, apply_to_primary };
    enum class Outcome : std::uint8_t { waiting, applied, needs_restart, rejected };

    [[nodiscard]] std::string present_stamp() const;
    Result<Done> review(Action action, Login const& login, Instant deadline);
    Outcome review_option(Action action, std::string const& name, Session& server, Instant deadline) const;

    Settings const& settings_;
    SettingDigests loaded_;
    ServerOptions options_;
    std::string stamp_;
    bool has_waiting_change_ = false;
    std::string pending_;
};

}  // namespace clusterd::mariadb
