#include "resources/replication/mariadb/backup_sender.hpp"

#include "clusterd/platform/net/connection.hpp"

#include <poll.h>
#include <filesystem>
#include <thread>

namespace clusterd::mariadb {
namespace {

constexpr Duration sender_poll_interval = std::chrono::milliseconds(50);
constexpr Duration sender_patience = std::chrono::seconds(5);

}  // namespace

BackupRequest backup_request_of(CopyState const& peer) {
    for (auto const& [name, value] : peer.attributes)
        if (name == backup_request_attribute || name == unlocked_request_attribute)
            return {value, name == unlocked_request_attribute};
    return {};
}

BackupSender::BackupSender(Settings settings, DriverContext const& context, ChannelKeys const& keys, BackupRequest request)
    : settings_(std::move(settings)),
      keys_(keys),
      request_(std::move(request)),
      tools_(settings_, context),
      channel_({settings_.replication.own_address, settings_.replication.peer_address, settings_.port},
               [this] { return cancelled_.load(); }),
      work_(std::async(std::launch::async, [this] { run(); })) {}

BackupSender::~BackupSender() {
    cancelled_ = true;
    tools_.cancel();
    work_.wait();
}

void BackupSender::run() {
    // The peer's gate opens the port a moment after the rebuild has begun.
    for (Instant const end = boot_now() + sender_patience; !channel_.connect(keys_, request_.key);) {
        if (cancelled_ || boot_now() >= end) return;
        std::this_thread::sleep_for(sender_poll_interval);
    }
    auto sent = grant_missing_privilege();
    if (sent) make_checkpoint();
    if (sent) sent = send_backup();
    (void)channel_.send(sent ? "" : sent.error(), true);
}

// The account lacks PROCESS if version 0.2.0 promoted this server. The change reaches the replica with the backup.
Result<Done> BackupSender::grant_missing_privilege() {
    Session session(cancelled_);
    if (auto opened = session.open(settings_.local_login()); !opened) return opened;
    std::string const user = literal(replication_account);
    std::string const host = literal(settings_.replication.own_address);
    Instant const deadline = boot_now() + sender_patience;
    auto const lacking =
        session.query("SELECT 1 FROM mysql.user WHERE Process_priv = 'N' AND User = " + user + " AND Host = " + host, deadline);
    if (!lacking) return lacking.failure();
    if (lacking->empty()) return Done{};
    return session.run({"SET sql_log_bin = 0", "GRANT PROCESS ON *.* TO " + user + "@" + host}, deadline);
}

// After changes of the role, mariadb-backup can send mysql.gtid_slave_pos twice until the next checkpoint, and mbstream then fails.
// An older server lacks this variable, and a slow one finishes in the background.
void BackupSender::make_checkpoint() {
    Session session(cancelled_);
    if (session.open(settings_.local_login()))
        (void)session.run({"SET GLOBAL innodb_log_checkpoint_now = ON"}, boot_now() + std::chrono::seconds(2));
}

// The program asks the server for its settings. The configuration files are skipped, because their section for the operator's own
// backups may select databases or set another password.
Result<Done> BackupSender::send_backup() {
    auto const password = settings_.password();
    if (!password) return password.failure();
    auto const output = tools_.open_pipe();
    if (!output) return output.failure();
    ToolCall call{.program = backup_program,
                  .arguments = {"--no-defaults", "--backup", "--stream=mbstream", "--datadir=" + settings_.data,
                                "--target-dir=" + std::filesystem::path(settings_.socket).parent_path().string(), "--protocol=tcp",
                                "--loose-skip-ssl-verify-server-cert", "--host=" + settings_.replication.own_address,
                                "--port=" + std::to_string(settings_.port), std::string("--user=") + replication_account,
                                "--log-copy-interval=50"},
                  .password = *password,
                  .output = tools_.pipe_path()};
    if (request_.unlocked) call.arguments.insert(call.arguments.end(), {"--no-lock", "--binlog-info=OFF"});
    auto backup = tools_.start(call);
    std::string buffer(BackupChannel::max_frame, '\0');
    for (;;) {
        bool const finished = has_finished(backup);
        if (!finished) wait_for(output->get(), POLLIN, boot_now() + sender_poll_interval);
        ssize_t const count = read(output->get(), buffer.data(), buffer.size());
        if (count <= 0 && finished) return backup.get();
        // An empty frame shows that the sender is alive.
        auto sent = channel_.send({buffer.data(), count > 0 ? static_cast<std::size_t>(count) : 0});
        if (sent) continue;
        tools_.cancel();
        return sent;
    }
}

}  // namespace clusterd::mariadb
