#include "resources/replication/mariadb/write_watch.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/platform/os/clock.hpp"

namespace clusterd::mariadb {
namespace {

constexpr Duration write_watch_interval = std::chrono::seconds(5);

// The server never translates these states. A wait for a row is not among them.
constexpr char const* hindered_writes_query = R"(
    SELECT CASE WHEN @@global.tx_read_only THEN 'tx_read_only' WHEN @@innodb_read_only THEN 'innodb_read_only'
                WHEN @@innodb_force_recovery > 3 THEN 'innodb_force_recovery' END AS setting,
           (SELECT STATE FROM information_schema.PROCESSLIST
            WHERE STATE IN ('Waiting for table metadata lock', 'Waiting for table level lock', 'Waiting for backup lock',
                            'Waiting for table flush')
            AND LEFT(INFO_BINARY, 200) RLIKE '(?is)^\\s*(/\\*.*\\*/\\s*)?(insert|update|delete|replace|commit)'
            ORDER BY TIME_MS DESC LIMIT 1) AS state)";

}  // namespace

void WriteWatch::look(Session& server, CopyState& state, Instant deadline) {
    if (boot_now() >= due_) {
        due_ = boot_now() + write_watch_interval;
        auto const answer = server.first_row(hindered_writes_query, deadline);
        Row row = answer ? *answer : Row{};
        setting_ = row["setting"];
        bool const lasts = queue_.has_lasted(boot_now(), row["state"], notable_lock_wait);
        lock_wait_ = lasts ? "SHOW PROCESSLIST has writers in the state '" + row["state"] + "'" : "";
    }
    if (!lock_wait_.empty()) state.attributes[lock_wait_key] = lock_wait_;
    if (setting_.empty()) return;
    state.attributes[copy_refuses_key] = "writes";
    state.attributes[copy_refusal_key] = setting_ + " is set";
    state.warning += (state.warning.empty() ? "" : " ") + ("Clients cannot write, because " + setting_ + " is set.");
}

}  // namespace clusterd::mariadb
