// The primary's part in a rebuild of the other copy: it runs mariadb-backup, and sends the output. It works in a thread.
//
// Failures are reported to the receiver, whose status shows them.
#pragma once

#include "resources/replication/mariadb/backup_channel.hpp"
#include "resources/replication/mariadb/tools.hpp"

#include <atomic>

namespace clusterd::mariadb {

struct BackupRequest {
    std::string key;  // It is empty if the peer asks for nothing.
    bool unlocked = false;
};
BackupRequest backup_request_of(CopyState const& peer);

class BackupSender {
public:
    BackupSender(Settings settings, DriverContext const& context, ChannelKeys const& keys, BackupRequest request);
    BackupSender(BackupSender const&) = delete;
    BackupSender& operator=(BackupSender const&) = delete;
    // Ends mariadb-backup, which releases its locks.
    ~BackupSender();

    BackupRequest const& request() const { return request_; }

private:
    void run();
    Result<Done> grant_missing_privilege();
    void make_checkpoint();
    Result<Done> send_backup();

    Settings const settings_;
    ChannelKeys const keys_;
    BackupRequest const request_;
    std::atomic<bool> cancelled_ = false;
    Tools tools_;
    BackupChannel channel_;
    std::future<void> work_;
};

}  // namespace clusterd::mariadb
