#include "clusterd/adapters/applications/places.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <array>

namespace clusterd::applications {
namespace {

constexpr auto machine_places = std::to_array<std::string_view>({"/proc",
                                                                 "/sys",
                                                                 "/dev",
                                                                 "/run",
                                                                 "/tmp",
                                                                 "/boot",
                                                                 "/var/run",
                                                                 "/var/lock",
                                                                 "/var/tmp",
                                                                 "/var/backups",
                                                                 "/var/spool/cron",
                                                                 "/var/lib/systemd",
                                                                 "/var/lib/dpkg",
                                                                 "/var/lib/apt",
                                                                 "/var/lib/dbus",
                                                                 "/var/lib/ucf",
                                                                 "/var/lib/sss",
                                                                 "/var/lib/clusterd",
                                                                 "/var/lib/clusterd-data",
                                                                 "/var/lib/clusterd-procedures",
                                                                 "/etc/clusterd"});

// Each entry of these directories has its own owner.
constexpr auto shared_places = std::to_array<std::string_view>({"/etc",
                                                                "/etc/default",
                                                                "/home",
                                                                "/media",
                                                                "/mnt",
                                                                "/opt",
                                                                "/root",
                                                                "/srv",
                                                                "/usr",
                                                                "/usr/share",
                                                                "/usr/local",
                                                                "/usr/local/bin",
                                                                "/usr/local/sbin",
                                                                "/usr/local/etc",
                                                                "/usr/local/lib",
                                                                "/usr/local/share",
                                                                "/usr/local/var",
                                                                "/var",
                                                                "/var/cache",
                                                                "/var/cache/private",
                                                                "/var/lib",
                                                                "/var/lib/private",
                                                                "/var/local",
                                                                "/var/log",
                                                                "/var/log/private",
                                                                "/var/opt",
                                                                "/var/spool"});

// Packages mix their files in these.
constexpr auto mixed_places =
    std::to_array<std::string_view>({"/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64",
                                     "/usr/libexec", "/etc/systemd", "/etc/init.d", "/etc/ssl"});

bool lies_in_any(std::string const& path, auto const& places) {
    return std::ranges::any_of(places, [&path](std::string_view place) { return lies_within(path, place); });
}

}  // namespace

Zone zone_of(std::string const& path) {
    if (lies_in_any(path, machine_places)) return Zone::machine;
    if (lies_within(path, "/var/log")) return Zone::log;
    if (lies_within(path, "/var/cache")) return Zone::cache;
    if (lies_within(path, "/etc")) return Zone::settings;
    bool const is_local = lies_within(path, "/usr/local");
    return !is_local && (lies_within(path, "/usr") || lies_in_any(path, mixed_places)) ? Zone::software : Zone::state;
}

std::string application_root(std::string const& path) {
    if (lies_in_any(path, mixed_places)) return std::ranges::count(mixed_places, path) == 0 ? path : "";
    std::string root;
    for (std::string const& part : machine::words_between(path, "/")) {
        root += "/" + part;
        if (std::ranges::count(shared_places, root) == 0) return root;
    }
    return {};
}

std::set<std::string> paths_in(std::string_view text) {
    std::set<std::string> paths;
    for (std::string_view const whole : split_lines(text.substr(0, machine::longest_text))) {
        std::string_view const line = trim(whole);
        if (line.starts_with('#') || line.starts_with(';') || line.starts_with("//") || line.starts_with('*')) continue;
        for (std::string const& word : machine::words_between(line, " \t\r\"'`=:,;<>()[]|&"))
            if (word.starts_with('/')) paths.insert(plain_path(word.substr(0, word.find_first_of("$%*?{"))));
    }
    paths.erase("/");
    return paths;
}

}  // namespace clusterd::applications
