// See unit_condition.hpp.
#include "resources/commands/unit_condition.hpp"

#include "clusterd/platform/guard/frozen_list.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/frozen_unit_files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

// The file has to be complete after a power cut, because the next boot is when it matters most.
Result<Done> write_drop_in_durably(std::filesystem::path const& path, std::string const& text) {
    std::error_code error;
    std::filesystem::create_directories(path.parent_path(), error);
    return os::replace_file(path, text, {.mode = 0644, .temporary_suffix = ".new"});
}

// The condition of a resource that had this unit under another name can never be met.
bool remove_other_drop_ins(std::filesystem::path const& directory, std::string const& own_name) {
    bool removed = false;
    std::error_code error;
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
        std::string const name = it->path().filename();
        if (name != own_name && name.starts_with(unit_files::drop_in_prefix) && unlink(it->path().c_str()) == 0) removed = true;
    }
    return removed;
}

std::string run_dir_of_agent_host() {
    char const* const given = std::getenv("CLUSTERD_RUN_DIR");
    return given != nullptr ? given : "/run/clusterd";
}

// Empty if the unit has no drop-in of clusterd's.
std::string resource_of_unit(std::string const& id) {
    for (auto const& directory : unit_files::unit_directories())
        for (auto const& file : unit_files::entries_of_directory(directory / (id + ".d")))
            if (std::string const name = file.stem(); name.starts_with(unit_files::drop_in_prefix) && file.extension() == ".conf")
                return name.substr(std::strlen(unit_files::drop_in_prefix));
    return {};
}

}  // namespace

UnitCondition::UnitCondition(std::string resource, std::string unit, std::string rule)
    : resource_(std::move(resource)),
      unit_(std::move(unit)),
      rule_(std::move(rule)),
      run_dir_(run_dir_of_agent_host()),
      markers_(unit_files::marker_root(run_dir_) / resource_) {}

std::string UnitCondition::drop_in_text() const {
    return unit_files::drop_in_title(resource_, unit_) + "# " + rule_ +
           "\n# clusterd removes this file when the resource is removed from the configuration.\n"
           "[Unit]\n" +
           condition_line() + "\n";
}

Result<bool> UnitCondition::install(std::string const& id) const {
    bool removed = false;
    for (auto const& directory : unit_files::unit_directories())
        removed = remove_other_drop_ins(directory / (id + ".d"), unit_files::drop_in_name(resource_)) || removed;
    auto const written = install_on_triggered(id);
    return written ? Result<bool>(*written || removed) : written;
}

Result<bool> UnitCondition::install_for_kept(std::string const& id, bool restarts, bool has_own_root, bool only_if_kept) const {
    std::string const name = unit_files::drop_in_name(resource_);
    std::string const text = drop_in_text() + (restarts || has_own_root ? restart_lines(has_own_root) : "");
    bool const must_check = only_if_kept && installed_text(id) != text;
    UniqueFd const lock = must_check ? os::lock_kept_units() : UniqueFd();
    if (only_if_kept && (!must_check || !os::is_kept_unit(id))) return false;
    auto const written = write_drop_in(id, text);
    if (!written) return written.failure();
    // If /etc is read-only, there is no copy, and the unit is not enabled.
    auto const copy = os::kept_units_directory() / (id + ".d") / name;
    if (unit_files::read_text(copy) != text) (void)write_drop_in_durably(copy, text);
    bool removed = remove_other_drop_ins(copy.parent_path(), name);
    for (auto const& directory : unit_files::unit_directories())
        removed = remove_other_drop_ins(directory / (id + ".d"), name) || removed;
    return *written || removed;
}

Result<bool> UnitCondition::release(std::string const& id) const {
    return os::release_kept_unit(id, unit_files::drop_in_name(resource_));
}

std::string UnitCondition::installed_text(std::string const& id) const {
    std::string text;
    for (auto const& directory : unit_files::unit_directories())
        if (text.empty()) text = unit_files::read_text(directory / (id + ".d") / unit_files::drop_in_name(resource_));
    return text;
}

std::string UnitCondition::condition_line() const {
    return unit_files::condition_prefix(run_dir_) + resource_;
}

bool UnitCondition::belongs_to_another_resource(std::string const& id) const {
    for (auto const& directory : unit_files::unit_directories())
        for (auto const& file : unit_files::entries_of_directory(directory / (id + ".d"))) {
            std::string const name = file.filename();
            if (name.starts_with(unit_files::drop_in_prefix) && name != unit_files::drop_in_name(resource_)) return true;
        }
    return false;
}

bool UnitCondition::is_held(std::string const& id) const {
    std::string const resource = resource_of_unit(id);
    return !resource.empty() && access((unit_files::holds_directory(run_dir_) / resource).c_str(), F_OK) == 0;
}

bool UnitCondition::any_is_held() const {
    return !unit_files::entries_of_directory(unit_files::holds_directory(run_dir_)).empty();
}

bool UnitCondition::is_withdrawn(std::string const& id) const {
    std::string const resource = resource_of_unit(id);
    std::filesystem::path const markers = unit_files::marker_root(run_dir_) / resource;
    return !resource.empty() && unit_files::entries_of_directory(markers).empty() &&
           unit_files::entries_of_directory(markers.string() + unit_files::server_unit_suffix).empty();
}

// The worker recognizes its drop-ins by the title and by the text of the condition.
Result<bool> UnitCondition::install_instead(std::string const& id, std::string const& lines) const {
    return write_drop_in(id, unit_files::drop_in_title(resource_, unit_) + lines);
}

Result<bool> UnitCondition::install_on_triggered(std::string const& id) const {
    return write_drop_in(id, drop_in_text());
}

Result<bool> UnitCondition::confine_restarts(std::string const& id, bool has_own_root) const {
    return write_drop_in(id, drop_in_text() + restart_lines(has_own_root));
}

// Debian 13's systemd tests no condition before an automatic restart, but it runs ExecCondition=. Another root may lack the shell
// and the markers. The exit status is one that SuccessExitStatus= is unlikely to name.
std::string UnitCondition::restart_lines(bool has_own_root) const {
    std::string const condition = condition_line();
    std::string const test =
        fmt::format(R"(ExecCondition=+/bin/sh -c 'test -e "$$0/{}" || test -e "$$0/{}" || exit 199' "{}")",
                    unit_files::started_marker, unit_files::maintenance_marker, condition.substr(condition.find('=') + 1));
    return "[Service]\n" + (has_own_root ? "Restart=no" : test) + "\n";
}

// The worker recognizes its drop-ins by the title and by the text of the condition.
Result<bool> UnitCondition::forward_reload(std::string const& id) const {
    return write_drop_in(
        id, fmt::format("{0}# The server's own unit is blocked by {1}{2}\n[Service]\nExecReload=clusterctl reload {2}\n",
                        unit_files::drop_in_title(resource_, unit_), unit_files::condition_prefix(run_dir_), resource_));
}

Result<bool> UnitCondition::write_drop_in(std::string const& id, std::string const& text) const {
    std::string const name = unit_files::drop_in_name(resource_);
    std::string last_error;
    for (auto const& directory : unit_files::unit_directories()) {
        auto const path = directory / (id + ".d") / name;
        if (unit_files::read_text(path) == text) return false;
        auto const written = write_drop_in_durably(path, text);
        if (written) unlink((path.parent_path() / unit_files::removal_drop_in).c_str());
        if (written) return true;
        last_error = written.error();
    }
    return Error{last_error + ". Without this drop-in, the unit could start on the standby node"};
}

bool UnitCondition::uninstall(std::string const& id) const {
    bool removed = false;
    for (auto const& directory : unit_files::unit_directories())
        removed = unit_files::remove_drop_in(directory / (id + ".d") / unit_files::drop_in_name(resource_)) || removed;
    return removed;
}

bool UnitCondition::start_is_held() const {
    return !unit_files::read_text(markers_ / unit_files::started_marker).empty();
}

Result<Done> UnitCondition::allow_start(bool is_held) const {
    auto const marker = markers_ / unit_files::started_marker;
    if (unit_files::create_marker(marker) && (!is_held || (std::ofstream(marker) << "held\n" << std::flush))) return Done{};
    return Error{fmt::format("cannot create {}: {}. Without this file systemd does not start the unit", marker.string(),
                             std::strerror(errno))};
}

void UnitCondition::forbid_start() const {
    unlink((markers_ / unit_files::started_marker).c_str());
}

bool UnitCondition::start_allowed() const {
    return access((markers_ / unit_files::started_marker).c_str(), F_OK) == 0;
}

bool UnitCondition::take_stop_while_frozen() const {
    return unlink((unit_files::stops_while_frozen_directory(run_dir_) / resource_).c_str()) == 0;
}

void UnitCondition::await_thaw(Instant deadline) const {
    constexpr Duration longest_thaw = std::chrono::seconds(3), pace = std::chrono::milliseconds(2);
    std::string const list = run_dir_ + "/" + guard::frozen_list_name;
    for (Instant const end = std::min(deadline, boot_now() + longest_thaw); access(list.c_str(), F_OK) == 0 && boot_now() < end;)
        std::this_thread::sleep_for(pace);
}

bool UnitCondition::in_maintenance() const {
    return access((markers_ / unit_files::maintenance_marker).c_str(), F_OK) == 0;
}

}  // namespace clusterd
