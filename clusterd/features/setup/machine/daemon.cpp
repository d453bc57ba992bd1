// The actions that start, stop and erase this machine's clusterd.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/actions/setup/daemon.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/values.hpp"

namespace clusterd::procedures {

namespace {

namespace fs = std::filesystem;

// A stopped clusterd leaves its address firewall, its drop-ins and their companion units in place on purpose.
void remove_daemon_leftovers() {
    os::ProgramResult const tables = os::run_program({"nft", "list", "tables"}, {.timeout = std::chrono::seconds(30)});
    for (std::string_view const line : split_lines(tables.out)) {
        auto const words = split_blanks(line);
        if (words.size() != 3 || !(words[2].starts_with("clusterd_0") || words[2].starts_with("clusterd_1"))) continue;
        os::ProgramResult const deleted =
            os::run_program({"nft", "delete", "table", words[1], words[2]}, {.timeout = std::chrono::seconds(30)});
        if (!deleted.failure.empty()) throw Stop{exit_failed, fmt::format("'nft delete {}' failed: {}", line, deleted.failure)};
    }
    for (fs::path const& directory : unit_files::unit_directories())
        for (fs::path const& unit : unit_files::entries_of_directory(directory))
            for (fs::path const& file : unit_files::entries_of_directory(unit))
                if (unit.extension() == ".d" && file.filename().string().starts_with("zzz-clusterd")) {
                    value_or_stop(os::release_kept_unit(unit.stem(), file.filename()));
                    unit_files::remove_drop_in(file);
                }
    for (fs::path const& unit : unit_files::entries_of_directory(unit_files::unit_directories()[1]))
        if (unit.filename().string().starts_with("clusterd-hold-")) fs::remove_all(unit);
    value_or_stop(systemctl::order({"stop", unit_files::shutdown_target}));
    fs::remove_all("/run/clusterd");
    // The package's own files there would otherwise be missing until the next boot.
    os::run_program({"systemd-tmpfiles", "--create", "--prefix=/run/clusterd"}, {.timeout = std::chrono::seconds(30)});
    value_or_stop(systemctl::order({"daemon-reload"}));
}

void stop_daemon() {
    value_or_stop(systemctl::order({"stop", daemon_unit}));
    if (value_or_stop(systemctl::property(daemon_unit, "ActiveState")) == "failed")
        value_or_stop(systemctl::order({"reset-failed", daemon_unit}));
}

// A seal that was lifted leaves its lock file.
void remove_unused_data_directory() {
    fs::path const folder = data_directory;
    ::rmdir((folder / "sealed").c_str());
    if (unit_files::entries_of_directory(folder) != std::vector{folder / "locks"}) return;
    fs::remove_all(folder / "locks");
    ::rmdir(folder.c_str());
}

void erase_state(EraseState const& action) {
    // Somebody may have started the daemon since an earlier undo stopped it.
    stop_daemon();
    for (fs::path const& entry : unit_files::entries_of_directory(usual_state_directory)) {
        if (entry.filename() == "lost+found") continue;
        fs::remove_all(entry);
        value_or_stop(os::sync_directory_of(entry));
    }
    if (!action.keep_directory) ::rmdir(usual_state_directory);
    remove_unused_data_directory();
    remove_daemon_leftovers();
}

// The helper holds this lock for as long as it lives.
void tie_daemon_to_helper() {
    os::ProgramResult const result = os::run_program(
        {"systemd-run", "--quiet", "--collect", "--description=Stop clusterd if its setup does not finish", "flock", setup_lock,
         "sh", "-c", "systemctl --quiet is-enabled clusterd.service || systemctl stop clusterd.service"},
        {.timeout = std::chrono::minutes(1)});
    if (!result.failure.empty()) throw Stop{exit_failed, "systemd-run failed: " + result.failure};
}

void start_daemon() {
    tie_daemon_to_helper();
    auto const failure = failure_from([] { value_or_stop(systemctl::order({"restart", daemon_unit})); });
    if (!failure) return;
    os::ProgramResult const log = os::run_program({"journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=3",
                                                   "--priority=err", "--since=-2min", "--unit=clusterd.service"},
                                                  {.timeout = std::chrono::seconds(10)});
    throw Stop{exit_failed, fmt::format("{}. 'journalctl -u clusterd' shows why:\n{}", failure->message, trim(log.out))};
}

}  // namespace

bool has_cluster_state() {
    return std::ranges::any_of(unit_files::entries_of_directory(usual_state_directory),
                               [](auto const& entry) { return entry.filename() != "lost+found"; });
}

void offer_daemon_actions(Performer& performer) {
    performer.offer<ClaimState>([&performer](auto const&) {
        if (has_cluster_state()) throw Stop{exit_refused, std::string(usual_state_directory) + " holds the state of a cluster"};
        performer.note(EraseState{fs::exists(usual_state_directory)});
    });
    performer.offer<EraseState>(erase_state);
    performer.offer<StartDaemon>([](auto const&) { start_daemon(); });
    performer.offer<StopDaemon>([](auto const&) { stop_daemon(); });
}

}  // namespace clusterd::procedures
