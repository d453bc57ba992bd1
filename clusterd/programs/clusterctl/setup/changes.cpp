// See changes.hpp.
#include "clusterd/programs/clusterctl/setup/changes.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/programs/clusterctl/setup/file_rights.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/messages.hpp"
#include "clusterd/programs/clusterctl/setup/plan.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace clusterd::tool::setup {
namespace {

namespace fs = std::filesystem;
using UnitLinks = std::map<fs::path, fs::path>;

// The symbolic links by which units are enabled.
UnitLinks read_unit_links() {
    UnitLinks links;
    for (fs::path const& directory : unit_files::unit_directories())
        for (fs::directory_entry const& entry : fs::recursive_directory_iterator(directory))
            if (entry.is_symlink()) links[entry.path()] = fs::read_symlink(entry.path());
    return links;
}

// `systemctl disable` and `enable` also act on the units in Also=, so one is not the exact opposite of the other.
void restore_unit_links(std::vector<std::string> const& enabled_units, UnitLinks const& removed) {
    UnitLinks const before = read_unit_links();
    // This also restores the links of a SysV init script.
    for (std::string const& unit : enabled_units) run_systemctl({"enable", "--no-reload", "--", unit});
    for (auto const& [path, target] : read_unit_links())
        if (!before.contains(path)) fs::remove(path);
    for (auto const& [path, target] : removed) {
        fs::create_directories(path.parent_path());
        if (!fs::is_symlink(path)) fs::create_symlink(target, path);
    }
    run_systemctl({"daemon-reload"});
}

}  // namespace

// A stopped clusterd leaves its address firewall and its drop-ins in place on purpose.
void remove_daemon_leftovers() {
    ProgramResult const tables = run_program({"nft", "list", "tables"}, std::chrono::seconds(30));
    for (std::string_view const line : split_lines(tables.out)) {
        auto const words = split_blanks(line);
        if (words.size() != 3 || !(words[2].starts_with("clusterd_0") || words[2].starts_with("clusterd_1"))) continue;
        ProgramResult const deleted = run_program({"nft", "delete", "table", words[1], words[2]}, std::chrono::seconds(30));
        if (!deleted.failure.empty()) throw Stop{exit_failed, fmt::format("'nft delete {}' failed: {}", line, deleted.failure)};
    }
    for (fs::path const& directory : unit_files::unit_directories())
        for (fs::path const& unit : unit_files::entries_of_directory(directory))
            for (fs::path const& file : unit_files::entries_of_directory(unit))
                if (unit.extension() == ".d" && file.filename().string().starts_with("zzz-clusterd"))
                    unit_files::remove_drop_in(file);
    run_systemctl({"stop", unit_files::shutdown_target});
    fs::remove_all("/run/clusterd");
    run_systemctl({"daemon-reload"});
}

// The disk was empty before, and the nodes have written behind its header since.
void erase_quorum_disk(std::string const& path, DiskHeader const& made) {
    auto const disk = value_or_stop(open_disk(path, DiskAccess::read_write));
    BlockBuffer block(disk_block);
    value_or_stop(disk->read(0, block));
    auto const header = decode_disk_header(block.view());
    if (!header || header->disk != made.disk) return;
    constexpr std::uint64_t step = 1U << 20U;
    std::uint64_t const end = made.geometry.scratch(NodeIndex::b) + disk_block;
    for (std::uint64_t offset = 0; offset < end; offset += step)
        value_or_stop(disk->write(offset, BlockBuffer(static_cast<std::size_t>(std::min(step, end - offset)))));
}

void Changes::write_file(std::string const& name, std::string const& content, bool secret) {
    if (name.empty() || name.starts_with('.') || name.find('/') != std::string::npos)
        throw Stop{exit_failed, "'" + name + "' is not the name of a file in /etc/clusterd"};
    std::string const path = configuration_directory + name;
    if (fs::exists(fs::symlink_status(path))) {
        if (auto const present = os::read_file(path, longest_setup_line); present && *present == content) return;
        throw Stop{exit_refused, path + " already exists with other content. If nothing uses that file, rename it"};
    }
    undo_steps_.emplace_back([path] { fs::remove(path); });
    value_or_stop(os::replace_file(path, content, {.mode = secret ? mode_t{0600} : mode_t{0644}}));
}

std::vector<std::string> Changes::install_file(std::string const& path, std::string const& content, bool secret,
                                               std::vector<std::string> const& rights) {
    std::vector<std::string> warnings;
    if (auto const present = os::read_file(path, longest_setup_line); present && *present == content) return warnings;
    fs::path directory;
    for (fs::path const& part : fs::path(path).parent_path()) {
        directory /= part;
        if (fs::exists(directory) || !fs::create_directory(directory)) continue;
        undo_steps_.emplace_back([directory] { fs::remove(directory); });
        give_rights(directory, rights, warnings);
    }
    if (fs::exists(fs::symlink_status(path))) {
        std::string saved = path + ".replaced";
        while (fs::exists(fs::symlink_status(saved))) saved += "~";
        fs::rename(path, saved);
        undo_steps_.emplace_back([path, saved] { fs::rename(saved, path); });
    }
    undo_steps_.emplace_back([path] { fs::remove(path); });
    value_or_stop(os::replace_file(path, content, {.mode = secret ? mode_t{0600} : mode_t{0644}}));
    give_rights(path, rights, warnings);
    return warnings;
}

std::vector<std::string> Changes::add_witness(std::string const& address, std::string const& cluster) {
    // `witness erase` leaves the directory and its lock file. Other pairs may have been added meanwhile, and then the erase fails.
    static constexpr char const* directory = "/var/lib/clusterd-witness";
    bool const had_directory = fs::exists(directory);
    if (value_or_stop(parse_witness_output(run_clusterctl({"witness", "init", "-"}, address + "\n"))).created)
        undo_steps_.emplace_back([had_directory] {
            run_clusterctl({"witness", "erase", "--yes"});
            if (!had_directory) fs::remove_all(directory);
        });
    WitnessOutput const pair = value_or_stop(parse_witness_output(run_clusterctl({"witness", "add", "-"}, cluster + "\n")));
    if (pair.created) undo_steps_.emplace_back([cluster] { run_clusterctl({"witness", "remove", "-", "--yes"}, cluster + "\n"); });
    for (std::string const& text : pair.urls)
        if (auto const url = parse_url(text); url && url->host == address) return {text, pair.header, pair.ca_certificate};
    throw Stop{exit_failed,
               "the witness has no URL with the address " + address + ". 'clusterctl witness list' shows its addresses"};
}

std::string Changes::init_vote(InitRequest const& request) {
    auto const made = quorum_init(request);
    if (!made) throw Stop{was_refused(made.failure()) ? exit_refused : exit_failed, made.error()};
    undo_steps_.emplace_back([this, request, report = *made] {
        wait_for_peer_to_stop();
        if (is_witness(request.path) || report.created) return quorum_undo(request.path, report);
        erase_quorum_disk(request.path, report.header);
    });
    return hex_text(made->header.uuid);
}

void Changes::release_units(std::vector<std::string> const& units, bool ran_on_both) {
    std::vector<std::string> running;
    std::vector<std::string> enabled;
    std::vector<std::string> enabled_until_reboot;
    for (std::string const& unit : units) {
        auto properties = unit_properties(unit, "ActiveState,UnitFileState");
        if (properties["ActiveState"] != "inactive" && properties["ActiveState"] != "failed") running.push_back(unit);
        // The unit may fail under the cluster. A unit that is no longer loaded has no failure to reset.
        if (properties["ActiveState"] != "failed")
            undo_steps_.emplace_back([unit] { run_program({"systemctl", "reset-failed", "--", unit}, std::chrono::seconds(30)); });
        if (properties["UnitFileState"] == "enabled") enabled.push_back(unit);
        if (properties["UnitFileState"] == "enabled-runtime") enabled_until_reboot.push_back(unit);
    }
    for (auto unit = running.rbegin(); unit != running.rend(); ++unit)
        undo_steps_.emplace_back([this, name = *unit, ran_on_both] {
            if (!ran_on_both) wait_for_peer_to_stop();
            run_systemctl({"start", "--", name});
        });
    for (std::string const& unit : units) run_systemctl({"stop", "--", unit});

    UnitLinks const before = read_unit_links();
    auto const removed = std::make_shared<UnitLinks>(before);
    undo_steps_.emplace_back([enabled, removed] { restore_unit_links(enabled, *removed); });
    for (std::string const& unit : enabled) run_systemctl({"disable", "--", unit});
    for (std::string const& unit : enabled_until_reboot) run_systemctl({"disable", "--runtime", "--", unit});
    for (auto const& [path, target] : read_unit_links()) removed->erase(path);
}

void Changes::start_daemon() {
    if (has_cluster_state()) throw Stop{exit_refused, std::string(state_directory) + " holds the state of a cluster"};
    bool const was_enabled = unit_properties("clusterd.service", "UnitFileState")["UnitFileState"] == "enabled";
    bool const had_state_directory = fs::exists(state_directory);
    daemon_started_ = true;
    undo_steps_.emplace_back([was_enabled, had_state_directory] {
        if (!was_enabled) run_systemctl({"disable", "--no-reload", "clusterd.service"});
        for (fs::path const& entry : unit_files::entries_of_directory(state_directory))
            if (entry.filename() != "lost+found") fs::remove_all(entry);
        if (!had_state_directory) fs::remove(state_directory);
        remove_daemon_leftovers();
    });
    run_systemctl({"enable", "clusterd.service"});
    try {
        run_systemctl({"restart", "clusterd.service"});
    } catch (Stop const& stop) {
        ProgramResult const log = run_program({"journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=3", "--priority=err",
                                               "--since=-2min", "--unit=clusterd.service"},
                                              std::chrono::seconds(10));
        throw Stop{exit_failed, fmt::format("{}. 'journalctl -u clusterd' shows why:\n{}", stop.message, trim(log.out))};
    }
}

void Changes::stop_daemon() {
    if (!daemon_started_) return;
    run_systemctl({"stop", "clusterd.service"});
    if (unit_properties("clusterd.service", "ActiveState")["ActiveState"] == "failed")
        run_systemctl({"reset-failed", "clusterd.service"});
}

void Changes::wait_for_peer_to_stop() {
    if (std::exchange(peer_may_run_, false)) std::this_thread::sleep_for(helper_silence_limit + std::chrono::seconds(15));
}

std::vector<std::string> Changes::undo(bool peer_has_stopped) {
    std::vector<std::string> failures;
    auto const attempt = [&](std::function<void()> const& step) {
        try {
            step();
        } catch (Stop const& stop) {
            failures.push_back(stop.message);
        } catch (std::exception const& error) {
            failures.emplace_back(error.what());
        }
    };
    peer_may_run_ = daemon_started_ && !peer_has_stopped;
    attempt([this] { stop_daemon(); });
    // A clusterd that may still run needs its files, and its services must not be started a second time.
    if (!failures.empty()) failures.emplace_back("nothing was undone, because clusterd may still be running");
    bool const daemon_has_stopped = failures.empty();
    for (auto step = undo_steps_.rbegin(); daemon_has_stopped && step != undo_steps_.rend(); ++step) attempt(*step);
    undo_steps_.clear();
    daemon_started_ = false;
    return failures;
}

}  // namespace clusterd::tool::setup
