#include "resources/replication/mariadb/time_zone.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd::mariadb {
namespace {

constexpr char const* zone_key = "time-zone";
constexpr char const* zone_note = ".clusterd/time-zone";  // The machine's zone, a space, and the server's zone.
constexpr char const* machine_zone_file = "/etc/localtime";

bool is_zone(std::string const& text) {
    constexpr std::size_t longest_zone = 64;
    return !text.empty() && text.size() <= longest_zone && text.front() != '/' && text.front() != ':' &&
           text.find("..") == std::string::npos && std::ranges::all_of(text, [](char each) { return each > ' ' && each <= '~'; });
}

// A file that is a copy, or is mounted into a container, has no name. Its last line then gives the zone's present rule.
std::string machine_zone() {
    constexpr std::string_view folder = "zoneinfo/";
    constexpr std::size_t largest_zone_file = 1U << 20;
    std::error_code error;
    std::string const target = std::filesystem::read_symlink(machine_zone_file, error);
    struct statx facts{};
    if (statx(AT_FDCWD, machine_zone_file, 0, 0, &facts) != 0) return "UTC";
    std::string zone;
    if (std::size_t const at = target.rfind(folder);
        at != std::string::npos && (facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0) {
        zone = target.substr(at + folder.size());
    } else if (auto content = os::read_file(machine_zone_file, largest_zone_file); content && content->ends_with('\n')) {
        content->pop_back();
        zone = content->substr(content->rfind('\n') + 1);
    }
    return is_zone(zone) ? zone : "UTC";
}

}  // namespace

// The days fall between the dates on which the regions change their clocks.
std::string zone_fingerprint() {
    std::string samples;
    for (int year = 2012; year <= 2036; year += 3)
        for (char const* const day : {"01-15", "03-20", "04-15", "07-15", "10-15", "10-31"})
            samples += fmt::format(", CONVERT_TZ('{}-{} 12:00:00', '+00:00', 'SYSTEM')", year, day);
    return "CRC32(CONCAT(''" + samples + "))";
}

TimeZone::TimeZone(Settings const& settings) : directory_(settings.data, settings.user), running_(recorded_zone()) {}

bool TimeZone::is_recorded() const {
    return directory_.has_file(zone_note);
}

std::string TimeZone::recorded_zone() const {
    std::string const machine = machine_zone();
    std::string const note = directory_.read_note(zone_note);
    std::string const zone = note.starts_with(machine + " ") ? note.substr(machine.size() + 1) : "";
    return is_zone(zone) ? zone : machine;
}

std::vector<std::string> TimeZone::note_start() {
    std::string const machine = machine_zone();
    running_ = recorded_zone();
    (void)directory_.write_note(zone_note, machine + " " + running_);
    if (running_ == machine) return {};
    return {"TZ=" + running_};
}

bool TimeZone::take_from(CopyView const& cluster) {
    std::string const zone = cluster.peer ? copy_property(cluster.peer->attributes, zone_key) : "";
    return is_zone(zone) && directory_.write_note(zone_note, machine_zone() + " " + zone) && zone != running_;
}

void TimeZone::describe(CopyState& state) const {
    state.attributes[zone_key] = running_;
}

}  // namespace clusterd::mariadb
