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

// With replication="strict", the status explains a missing replica itself.
bool may_reject_writes(Info const& info, bool is_strict) {
    if (info.snapshot_has_failed() || info.aof_has_failed()) return true;
    bool const is_full = info.number("maxmemory") != 0 && info.number("used_memory") > info.number("maxmemory");
    return info.is_primary() && (is_full || (!is_strict && !info.text("min_slaves_good_slaves").empty()));
}

}  // namespace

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
    if (info.is_loading() || !may_reject_writes(info, settings_.replication.mode == ReplicationMode::strict)) {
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
