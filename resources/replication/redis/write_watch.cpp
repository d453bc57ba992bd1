#include "resources/replication/redis/write_watch.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"

namespace clusterd::redis {
namespace {

constexpr Duration idle_write_interval = std::chrono::seconds(1), idle_write_timeout = std::chrono::milliseconds(250);
constexpr Duration notable_rejection = std::chrono::seconds(2);
constexpr Duration lasting_save_failure = std::chrono::seconds(8);  // The server tries again after five seconds.
constexpr std::size_t longest_rejection = 200;
constexpr std::uint64_t least_memory_slack = 256U << 10U;

// With replication="strict", the status explains a missing replica itself.
bool may_reject_writes(Info const& info, bool is_strict) {
    if (info.snapshot_has_failed() || info.aof_has_failed()) return true;
    bool const is_full = info.number("maxmemory") != 0 && info.number("used_memory") > info.number("maxmemory");
    return info.is_primary() && (is_full || (!is_strict && !info.text("min_slaves_good_slaves").empty()));
}

}  // namespace

// A server that has filled up by itself stays just below its limit, and each client's buffers decide whether its write is taken.
bool WriteWatch::is_out_of_memory(Info const& info) {
    std::uint64_t const limit = info.number("maxmemory"), slack = std::max<std::uint64_t>(limit / 100, least_memory_slack);
    bool const is_at_limit = info.is_primary() && limit != 0 && info.text("maxmemory_policy") == "noeviction" &&
                             info.number("used_memory") + slack > limit + info.number("mem_not_counted_for_evict");
    std::string refusals = info.text("errorstat_OOM");
    if (!is_at_limit || !refusals_with_room_) refusals_with_room_ = refusals;
    return refusals != refusals_with_room_;
}

// CLIENT PAUSE holds up a write, so it has a connection of its own. In a cluster, any key may belong to another server.
std::string WriteWatch::rejection(Instant deadline) const {
    Command const write =
        settings_.slots ? Command{"EVAL", "#!lua\nreturn 1", "0"} : Command{"SET", "__clusterd__:absent", "", "XX"};
    auto const reply = Client(settings_, "127.0.0.1").ask_once(write, std::min(deadline, boot_now() + idle_write_timeout));
    if (!reply) return error_;
    std::string_view const text = reply->text, code = text.substr(0, text.find(' '));
    if (!reply->error || (code != "MISCONF" && code != "OOM" && code != "NOREPLICAS")) return {};
    return std::string(trim_end(text.substr(0, std::min(text.find(". "), longest_rejection)), "."));
}

void WriteWatch::look(Info const& info, CopyState& state, Instant deadline) {
    Instant const now = boot_now();
    if (is_out_of_memory(info) && !info.snapshot_has_failed() && !info.aof_has_failed()) {
        error_ = "OOM command not allowed when used memory > 'maxmemory'";
    } else if (info.is_loading() || !may_reject_writes(info, settings_.replication.mode == ReplicationMode::strict)) {
        error_.clear();
    } else if (now >= due_) {
        due_ = now + idle_write_interval;
        error_ = rejection(deadline);
    }
    bool const cannot_save = error_.starts_with("MISCONF ");
    if (unsaved_.has_lasted(now, cannot_save ? error_ : "", info.is_primary() ? lasting_save_failure : Duration{0}))
        state.attributes[save_failure_key] = error_;
    if (!rejected_.has_lasted(now, info.is_primary() ? error_ : "", notable_rejection)) return;
    state.attributes[copy_refuses_key] = "writes";
    state.attributes[copy_refusal_key] = error_;
    state.warning += (state.warning.empty() ? "" : " ") + ("Redis rejects writes: " + error_ + ".");
    if (cannot_save) state.warning += " Its log says why it cannot save in " + settings_.data + ".";
}

}  // namespace clusterd::redis
