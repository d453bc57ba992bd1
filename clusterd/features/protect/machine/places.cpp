#include "clusterd/features/protect/machine/places.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"

#include <fnmatch.h>
#include <algorithm>
#include <array>
#include <charconv>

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
                                                                 "/var/lib/sudo",
                                                                 "/var/lib/rpm",
                                                                 "/var/lib/dnf",
                                                                 "/var/lib/alternatives",
                                                                 "/var/lib/selinux",
                                                                 "/var/lib/authselect",
                                                                 "/usr/lib/sysimage",
                                                                 "/var/lib/pam",
                                                                 "/var/lib/plymouth",
                                                                 "/var/lib/logrotate",
                                                                 "/var/spool/postfix/maildrop",
                                                                 "/etc/clusterd"});

// Any program may read these, and each machine's administrator or packages keep them.
constexpr auto machine_settings = std::to_array<char const*>({"/etc/alternatives",
                                                              "/etc/apt",
                                                              "/etc/bash*",
                                                              "/etc/ca-certificates*",
                                                              "/etc/debian_version",
                                                              "/etc/default/locale",
                                                              "/etc/default/rcS",
                                                              "/etc/dpkg",
                                                              "/etc/dnf",
                                                              "/etc/rpm",
                                                              "/etc/yum.repos.d",
                                                              "/etc/*-release",
                                                              "/etc/authselect",
                                                              "/etc/crypto-policies",
                                                              "/etc/pam.d/system-auth",
                                                              "/etc/pam.d/password-auth",
                                                              "/etc/pam.d/postlogin",
                                                              "/etc/pki/ca-trust",
                                                              "/etc/pki/tls/cert.pem",
                                                              "/etc/pki/tls/certs/ca-bundle.*",
                                                              "/etc/environment",
                                                              "/etc/fonts",
                                                              "/etc/fstab",
                                                              "/etc/gai.conf",
                                                              "/etc/group*",
                                                              "/etc/gshadow*",
                                                              "/etc/host.conf",
                                                              "/etc/hostid",
                                                              "/etc/hostname",
                                                              "/etc/hosts",
                                                              "/etc/hosts.*",
                                                              "/etc/at.*",
                                                              "/etc/krb5.keytab",
                                                              "/etc/ld.so.*",
                                                              "/etc/locale.*",
                                                              "/etc/localtime",
                                                              "/etc/login.defs",
                                                              "/etc/lsb-*",
                                                              "/etc/machine-*",
                                                              "/etc/mtab",
                                                              "/etc/network",
                                                              "/etc/networks",
                                                              "/etc/nsswitch.conf",
                                                              "/etc/pam.d/common-*",
                                                              "/etc/papersize",
                                                              "/etc/passwd*",
                                                              "/etc/profile*",
                                                              "/etc/resolv*",
                                                              "/etc/security",
                                                              "/etc/selinux",
                                                              "/etc/shadow*",
                                                              "/etc/shells",
                                                              "/etc/ssh",
                                                              "/etc/ssl/certs/ca-certificates.crt",
                                                              "/etc/ssl/certs/java",
                                                              "/etc/ssl/*/ssl-cert-snakeoil.*",
                                                              "/etc/sub[ug]id*",
                                                              "/etc/sudo*",
                                                              "/etc/systemd/*.conf*",
                                                              "/etc/timezone",
                                                              "/etc/.*"});

constexpr auto scratch_folders =
    std::to_array<std::string_view>({"/log/", "/logs/", "/cache/", "/caches/", "/.cache/", "/tmp/", "/temp/", "/__pycache__/"});
constexpr auto scratch_names = std::to_array<char const*>(
    {"*.log", "*.log[.-]*", "*_log", "log",    "*.out",   "*.err", "*.pid", "pid",  "*.lock",     "*.lck",
     "lock",  "*.sock",     "*.tmp", "*.temp", "*.cache", "*.pyc", "*~",    ".rnd", ".*_history", "core"});

// Each entry of these directories has its own owner.
constexpr auto shared_places = std::to_array<std::string_view>({"/etc",
                                                                "/etc/default",
                                                                "/etc/pki",
                                                                "/etc/sysconfig",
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
                                                                "/usr/local/lib/node_modules",
                                                                "/usr/local/libexec",
                                                                "/usr/local/share",
                                                                "/usr/local/src",
                                                                "/usr/local/include",
                                                                "/usr/local/games",
                                                                "/usr/local/man",
                                                                "/usr/local/var",
                                                                "/var",
                                                                "/var/cache",
                                                                "/var/cache/private",
                                                                "/var/games",
                                                                "/var/lib",
                                                                "/var/lib/private",
                                                                "/var/local",
                                                                "/var/log",
                                                                "/var/log/private",
                                                                "/var/opt",
                                                                "/var/spool"});

// Packages mix their files in these.
constexpr auto mixed_places = std::to_array<std::string_view>(
    {"/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/etc/systemd",
     "/etc/init.d", "/etc/rc.d", "/etc/ssl", "/etc/pki/tls", "/etc/pam.d", "/etc/tmpfiles.d"});

bool lies_in_any(std::string const& path, auto const& places) {
    return std::ranges::any_of(places, [&path](std::string_view place) { return lies_within(path, place); });
}

bool is_machine_setting(std::string const& path) {
    return std::ranges::any_of(machine_settings, [&path](char const* pattern) {
        return ::fnmatch(pattern, path.c_str(), FNM_PATHNAME | FNM_LEADING_DIR) == 0;
    });
}

std::vector<std::string_view> uncommented_lines(std::string_view text) {
    std::vector<std::string_view> lines;
    for (std::string_view const whole : split_lines(text.substr(0, machine::longest_text))) {
        std::string_view const line = trim(whole);
        if (!line.starts_with('#') && !line.starts_with(';') && !line.starts_with("//") && !line.starts_with('*'))
            lines.push_back(line);
    }
    return lines;
}

struct DatabaseWord {
    std::string_view word, type;
    int port;
};
constexpr auto database_words = std::to_array<DatabaseWord>({{"postgres", "postgres", 5432},
                                                             {"pgsql", "postgres", 5432},
                                                             {"mysql", "mariadb", 3306},
                                                             {"mariadb", "mariadb", 3306},
                                                             {"redis", "redis", 6379},
                                                             {"valkey", "redis", 6379}});

// For a database's URL that names this machine and no port, as in postgres://shop@localhost/shop. Otherwise 0.
int usual_port_of_url(std::string_view url) {
    std::size_t const mark = url.find("://");
    if (mark == std::string_view::npos) return 0;
    std::string_view host = url.substr(mark + 3);
    host = host.substr(0, host.find_first_of("/?"));
    host.remove_prefix(host.rfind('@') + 1);
    if (!host.empty() && host != "localhost" && host != "127.0.0.1") return 0;
    for (DatabaseWord const& each : database_words)
        if (url.substr(0, mark).find(each.word) != std::string_view::npos) return each.port;
    return 0;
}

}  // namespace

Zone zone_of(std::string const& path) {
    if (lies_in_any(path, machine_places)) return Zone::machine;
    if (lies_within(path, "/var/log")) return Zone::log;
    if (lies_within(path, "/var/cache")) return Zone::cache;
    if (lies_within(path, "/etc")) return is_machine_setting(path) ? Zone::machine : Zone::settings;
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

std::string narrowed_root(std::string const& root, std::string const& path, std::vector<std::string> const& protected_places) {
    std::string narrowed;
    for (std::string const& place : protected_places)
        if (lies_within(path, place) && (narrowed.empty() || place.size() < narrowed.size())) narrowed = place;
    return !root.empty() && narrowed.size() > root.size() ? narrowed : root;
}

bool is_scratch(std::string const& path) {
    std::string const name = path.substr(path.rfind('/') + 1);
    return std::ranges::any_of(scratch_folders,
                               [&path](std::string_view folder) { return (path + "/").find(folder) != std::string::npos; }) ||
           std::ranges::any_of(scratch_names,
                               [&name](char const* pattern) { return ::fnmatch(pattern, name.c_str(), FNM_CASEFOLD) == 0; });
}

bool is_mail_queue(std::string const& path) {
    return path == "/var/spool/postfix" || path == "/var/spool/exim4" || path == "/var/spool/exim";
}

bool is_mixed_place(std::string const& path) {
    return lies_in_any(path, mixed_places);
}

std::set<std::string> databases_in(std::string_view text) {
    std::set<std::string> types;
    for (std::string_view const line : uncommented_lines(text)) {
        std::string lower(line.substr(std::min(line.find_first_of(" \t=:("), line.size())));
        std::ranges::transform(lower, lower.begin(), [](unsigned char letter) { return std::tolower(letter); });
        for (DatabaseWord const& each : database_words)
            if (lower.find(each.word) != std::string::npos) types.emplace(each.type);
    }
    return types;
}

std::set<int> local_ports_in(std::string_view text) {
    std::set<int> ports;
    for (std::string_view const line : uncommented_lines(text))
        for (std::string const& word :
             machine::words_between(line.find("://") == std::string_view::npos ? "" : line, " \t\"'=(),<>"))
            if (int const port = usual_port_of_url(word)) ports.insert(port);
    for (std::string_view const line : uncommented_lines(text))
        for (std::string_view const host : {"127.0.0.1:", "localhost:", "[::1]:"})
            for (std::size_t place = line.find(host); place != std::string_view::npos; place = line.find(host, place + 1)) {
                std::uint16_t port = 0;
                std::from_chars(line.data() + place + host.size(), line.data() + line.size(), port);
                if (port != 0) ports.insert(port);
            }
    return ports;
}

std::set<std::string> commands_in(std::string_view script) {
    if (!script.starts_with("#!")) return {};
    auto const first = machine::words_between(script.substr(2, std::min<std::size_t>(script.find('\n') - 2, 256)), " \t");
    if (first.empty()) return {};
    std::string const& interpreter = first[0].ends_with("/env") ? first.back() : first[0];
    std::set<std::string> commands{interpreter};
    if (!interpreter.ends_with("sh")) return commands;
    for (std::string_view const line : uncommented_lines(script))
        for (std::string const& command : machine::words_between(line, "|;&(`")) {
            auto words = machine::words_between(command, " \t)");
            std::erase_if(words, [](std::string const& word) {
                return word == "if" || word == "then" || word == "do" || word == "exec" || word == "!" ||
                       word.find('=') != std::string::npos;
            });
            if (!words.empty()) commands.insert(words[0]);
        }
    return commands;
}

std::set<std::string> paths_in(std::string_view text) {
    std::set<std::string> paths;
    for (std::string_view const line : uncommented_lines(text))
        for (std::string const& word : machine::words_between(line, " \t\r\"'`=:,;<>()[]|&"))
            if (word.starts_with('/')) paths.insert(plain_path(word.substr(0, word.find_first_of("$%*?{"))));
    // A quoted path may have blanks.
    for (std::string_view const line : uncommented_lines(text))
        for (std::string const& quoted :
             machine::words_between(line.find_first_of("\"'") == std::string_view::npos ? "" : line, "\"'"))
            if (quoted.starts_with('/') && quoted.find_first_of("$%*?{=;") == std::string::npos) paths.insert(plain_path(quoted));
    paths.erase("/");
    return paths;
}

}  // namespace clusterd::applications
