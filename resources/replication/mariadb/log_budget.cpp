#include "resources/replication/mariadb/log_budget.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr Duration budget_pace = std::chrono::milliseconds(400), budget_statement_timeout = std::chrono::seconds(30);
constexpr Duration budget_pause_for_users_logs = std::chrono::minutes(1);
constexpr std::uint64_t smallest_log_budget = 4U << 20U, files_per_budget = 4;
constexpr char const* users_logs = "the server's own settings keep the logs";

struct LogFiles {
    LogFiles(std::string const& directory, std::string const& stem) {
        for (auto const& file : unit_files::entries_of_directory(directory)) {
            std::string const number = file.extension();
            if (file.stem() != stem || number.find_first_not_of(".0123456789") != std::string::npos) continue;
            std::error_code error;
            std::uint64_t const size = std::filesystem::file_size(file, error);
            if (!error) bytes += sizes[{number.size(), file.filename()}] = size;
        }
    }

    std::uint64_t newest_bytes() const { return sizes.empty() ? 0 : sizes.rbegin()->second; }

    std::string first_to_keep(std::uint64_t budget) const {
        std::uint64_t rest = bytes;
        auto file = sizes.begin();
        for (; rest > budget && std::next(file) != sizes.end(); ++file) rest -= file->second;
        return file->first.second;
    }

    std::map<std::pair<std::size_t, std::string>, std::uint64_t> sizes;  // From the oldest to the newest.
    std::uint64_t bytes = 0;
};

// The options of the server's unit precede clusterd's own.
bool user_keeps_logs(Settings const& settings, int server) {
    std::string command = unit_files::read_text(fmt::format("/proc/{}/cmdline", server));
    command.resize(std::min(command.size(), command.rfind("--datadir=")));
    auto const options = settings.server_options();
    return !options || options->contains("log-bin") || command.find("-log-bin") != std::string::npos ||
           command.find("-log_bin") != std::string::npos;
}

// The server keeps a file that a replica is reading.
Result<Done> disconnect_replica(Session& server, Instant deadline) {
    auto const senders = server.query(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump' AND NOT @@rpl_semi_sync_master_enabled AND "
        "USER = " +
            literal(replication_account),
        deadline);
    if (!senders) return senders.failure();
    for (Row const& row : *senders)
        (void)server.run({fmt::format("KILL CONNECTION {}", number_in(row, "ID")), "DO SLEEP(0.05)"}, deadline);
    return Done{};
}

Result<Done> trim_logs(Settings const& settings, int pid, std::atomic<bool> const& cancelled) {
    LogFiles const logs(settings.data, binary_log_name);
    std::error_code error;
    std::uint64_t const free = std::filesystem::space(settings.data, error).available;
    std::uint64_t const budget = std::max(smallest_log_budget, (free + logs.bytes) / 3);
    // A rotation that finds no room would turn the log off.
    bool const rotates = logs.newest_bytes() > budget / files_per_budget && free > smallest_log_budget / files_per_budget;
    if (error || (!rotates && (logs.bytes <= budget || logs.sizes.size() < 2))) return Done{};
    if (user_keeps_logs(settings, pid)) return Error{users_logs};
    Instant const deadline = boot_now() + budget_statement_timeout;
    Session server(cancelled);
    auto done = server.open(settings.local_login());
    if (done && logs.bytes > 2 * budget) done = disconnect_replica(server, deadline);
    if (done && logs.bytes > budget) done = server.run({"PURGE BINARY LOGS TO " + literal(logs.first_to_keep(budget))}, deadline);
    return done && rotates ? server.run({"FLUSH LOCAL BINARY LOGS", "FLUSH LOCAL RELAY LOGS"}, deadline) : done;
}

}  // namespace

void LogBudget::look(int server) {
    if (auto const done = work_.take(); done && !*done && done->error() == users_logs)
        due_ = boot_now() + budget_pause_for_users_logs;
    if (!work_.is_idle() || boot_now() < due_) return;
    due_ = boot_now() + budget_pace;
    work_.start([this, server](std::atomic<bool> const& cancelled) { return trim_logs(settings_, server, cancelled); });
}

}  // namespace clusterd::mariadb
