#include "resources/replication/redis/own_log.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace clusterd::redis {
namespace {

constexpr Duration own_log_retry = std::chrono::seconds(30);
constexpr std::uint64_t largest_disk_reserve = 1U << 30U;

}  // namespace

// An older version of clusterd may have run the server since the log was written. CONFIG REWRITE keeps this line.
bool OwnLog::was_configured() const {
    return directory_.read(configuration_file, longest_configuration)
               .find(fmt::format("appenddirname \"{}\"", own_log_directory)) != std::string::npos;
}

bool OwnLog::set_aside() const {
    return directory_.archive(own_log_directory);
}

std::string OwnLog::before_start(RedisConfiguration const& own) {
    DataLayout const layout(own);
    std::string const manifest = fmt::format("{}/{}.manifest", own_log_directory, layout.log_name);
    if (directory_.clean_stop()) directory_.discard(own_log_directory);
    if (!was_configured()) set_aside();
    bool const loads = file_stamp(directory_, manifest).has_value();
    directory_.trim_unwritten_end(own_log_directory);
    // A cache has chosen to keep its data off the disk.
    applies_ = loads || (!layout.loads_log && !own.value("save", "default").empty());
    next_attempt_ = long_ago;
    return *applies_ ? fmt::format("appenddirname \"{}\"\n{}", own_log_directory, loads ? "appendonly yes\n" : "") : "";
}

bool OwnLog::is_only_ours() const {
    return applies_.value_or(false) && strcasestr(live_.in_files("appendonly").c_str(), "yes") == nullptr;
}

// Redis replays a transaction with the rights of this user, and silently drops one that they forbid.
bool OwnLog::can_be_replayed() const {
    std::string const rules = " " + live_.in_files("user default") + " ";
    auto const has = [&rules](char const* rule) { return strcasestr(rules.c_str(), rule) != nullptr; };
    return rules == "  " || ((has(" ~* ") || has(" allkeys ")) && (has(" +@all ") || has(" allcommands ")) && !has(" -@write "));
}

bool OwnLog::is_older_than(std::string const& snapshot) const {
    return std::ranges::all_of(unit_files::entries_of_directory(directory_.path(own_log_directory)), [&](auto const& file) {
        return file_stamp(directory_, own_log_directory / file.filename()).value_or(FileStamp{}).modified_ns <=
               file_stamp(directory_, snapshot).value_or(FileStamp{}).modified_ns;
    });
}

// Redis would wait for a rewrite, and the snapshot that follows has all data.
void OwnLog::before_stop(Info const& info, Instant deadline) {
    becomes_users_ = applies_.value_or(false) && !is_only_ours() && info.number("aof_enabled") != 0;
    if (is_only_ours() && (info.number("aof_rewrite_in_progress") != 0 || info.aof_has_failed()))
        (void)server_.run({"CONFIG", "SET", "appendonly", "no"}, deadline);
}

// With "appendonly yes" and no log, a server that is handed back would start empty.
void OwnLog::after_stop(DataLayout const& layout) const {
    if (becomes_users_) directory_.replace_subdirectory(layout.log_directory, own_log_directory);
    directory_.discard(own_log_directory);
}

std::string OwnLog::look(Info const& info, DataLayout const& layout, Instant deadline) {
    if (!applies_) applies_ = was_configured();
    if (!is_only_ours() || info.is_loading()) return {};
    std::error_code error;
    auto const space = std::filesystem::space(directory_.path(""), error);
    // The server's own snapshots come first.
    std::uint64_t const reserve =
        info.number("used_memory_dataset") + std::min<std::uint64_t>(space.capacity / 20, largest_disk_reserve);
    if (info.number("aof_enabled") != 0) {
        // The status of a failed rewrite stays until the next one has ended.
        bool const has_failed = info.aof_has_failed() && info.number("aof_rewrite_in_progress") == 0;
        if ((has_failed || space.available < reserve || !can_be_replayed()) &&
            server_.run({"CONFIG", "SET", "appendonly", "no"}, deadline))
            (void)server_.run({"BGSAVE", "SCHEDULE"}, deadline);
        return {};
    }
    if (is_older_than(layout.snapshot)) directory_.discard(own_log_directory);
    if (!info.is_primary()) return {};
    std::string const risk = "Redis cannot log its writes, so a loss of quorum would take it back to its last snapshot. ";
    if (!can_be_replayed())
        return risk + "Give its user 'default' the rules ~* +@all, which a replay needs. That user may stay off.";
    if (space.available >= 2 * reserve && boot_now() >= next_attempt_) {
        next_attempt_ = boot_now() + own_log_retry;
        if (server_.run({"CONFIG", "SET", "appendonly", "yes"}, deadline)) return {};
    }
    return risk + "Check the free space in " + directory_.path("") + ".";
}

}  // namespace clusterd::redis
