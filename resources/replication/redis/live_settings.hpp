// Keeps a running Redis server, its configuration files and the peer's server in agreement.
//
// CONFIG REWRITE changes only the file that clusterd writes at each start, so its changes are carried into the administrator's
// file. The replica gets those settings, the ACL file, and the users as they are in the primary's memory.
#pragma once

#include "resources/replication/engine.hpp"
#include "resources/replication/redis/client.hpp"
#include "resources/replication/redis/setting_files.hpp"
#include "resources/replication/setting_digests.hpp"

namespace clusterd::redis {

class LiveSettings {
public:
    LiveSettings(Settings const& settings, Client& server) : settings_(settings), server_(server) {}

    // It is empty if the server's files lack the setting.
    [[nodiscard]] std::string in_files(std::string const& name) const;
    void before_start();
    void after_start(Instant deadline);
    // Adds the pending restart, the second port and any warning. It does its work once a second.
    void look(std::string const& orders, CopyState& state, Instant deadline);
    // Writes everything to the files that is waiting for that. Call it before a stop or a promotion.
    void flush(Instant deadline);
    void before_promotion(Instant deadline);

    Result<Done> reload(Instant deadline);
    Result<SharedSettings> shared(Instant deadline);
    Result<Done> take(SharedSettings const& primary, bool runs, Instant deadline);

private:
    Result<Done> read_files();
    Result<SettingValues> running_users(Instant deadline);
    Result<SettingValues> running_values(Instant deadline);
    void carry_rewrite(Instant deadline);
    Result<Done> save_taken();
    [[nodiscard]] SettingValues wanted_values() const;
    bool needs_restart(std::string const& name, SettingValues const& wanted, Instant deadline);
    Result<Done> apply(Instant deadline);
    Result<Done> mirror_users(Instant deadline);
    void review(Instant deadline);
    bool find_second_port(Instant deadline);

    Settings const& settings_;
    Client& server_;
    SettingDigests loaded_{"redis-loaded", settings_.name};    // The files' values that the server has.
    SettingDigests unsaved_{"redis-running", settings_.name};  // The server's own form of them, to find what CONFIG SET changed.
    SettingFiles files_;
    std::string files_stamp_;
    std::string rewrite_stamp_;
    SharedSettings taken_;
    Instant save_due_ = forever;
    Instant next_look_ = long_ago;
    bool needs_review_ = true;
    std::string pending_;
    std::string second_port_, orders_;
    std::string save_failure_;
};

}  // namespace clusterd::redis
