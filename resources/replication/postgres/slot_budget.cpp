#include "resources/replication/postgres/slot_budget.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/detached_work.hpp"
#include "resources/replication/postgres/history.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace clusterd::postgres {
namespace {

constexpr std::uint64_t slot_check_bytes = 1U << 20U;

// The server needs the segments since its last checkpoint in any case. A slot that is in use needs a second run.
constexpr std::string_view excess_slots_statement = R"(
    SELECT count(CASE WHEN active THEN pg_terminate_backend(active_pid, 200)::text END),
           count(CASE WHEN NOT active THEN pg_drop_replication_slot(slot_name)::text END)
    FROM pg_replication_slots, pg_control_checkpoint(), pg_size_bytes(current_setting('wal_segment_size')) segment
    WHERE slot_name ~ '^clusterd_[0-9a-f]{{16}}$' AND '{}' - restart_lsn > {} AND slot_name <> '{}'
          AND div(restart_lsn - '0/0', segment) < div(redo_lsn - '0/0', segment))";

}  // namespace

void SlotBudget::look(ServerView const& view, Instant deadline) {
    std::error_code error;
    std::uint64_t const free = std::filesystem::space(installation_.data.path() + "/pg_wal", error).available;
    if (view.end.lsn - checked_at_ < slot_check_bytes && free + slot_check_bytes > free_at_check_) return;
    std::uint64_t const limit = std::min(static_cast<std::uint64_t>(installation_.slot_limit_mib) << 20U, free / 2);
    // On an old primary, that slot shows who has written the timeline.
    std::string const statement =
        fmt::format(excess_slots_statement, lsn_text(view.end.lsn), limit, view.primary ? "" : view.end.replica_name());
    auto counts = server_.query(statement, deadline);
    if (counts && counts->text(0) != "0") counts = server_.query(statement, deadline);
    if (!counts || counts->text(0) != "0") return;
    checked_at_ = view.end.lsn;
    free_at_check_ = free;
    // Only a checkpoint frees the space.
    if (counts->text(1) == "0" || (checkpoint_.valid() && !has_result(checkpoint_))) return;
    checkpoint_ = run_detached([installation = installation_]() -> Result<Done> {
        (void)LocalServer(installation).query("CHECKPOINT", boot_now() + std::chrono::minutes(10));
        return Done{};
    });
}

}  // namespace clusterd::postgres
