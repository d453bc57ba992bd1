#include "config/file_sets.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <fnmatch.h>
#include <algorithm>
#include <filesystem>

namespace clusterd {
namespace {

struct MachinePaths {
    std::string_view what;
    std::vector<std::string_view> paths;
};

std::vector<MachinePaths> machine_paths() {
    return {
        {"this machine's identity",
         {"/etc/hostname", "/etc/machine-id", "/var/lib/dbus/machine-id", "/etc/hostid", "/etc/iscsi/initiatorname.iscsi",
          "/etc/nvme/hostnqn", "/etc/nvme/hostid"}},
        {"this machine's network settings",
         {"/etc/network", "/etc/netplan", "/etc/systemd/network", "/etc/NetworkManager/system-connections",
          "/etc/sysconfig/network", "/etc/sysconfig/network-scripts"}},
        {"this machine's ssh host key",
         {"/etc/ssh/ssh_host_ed25519_key", "/etc/ssh/ssh_host_ed25519_key.pub", "/etc/ssh/ssh_host_ecdsa_key",
          "/etc/ssh/ssh_host_ecdsa_key.pub", "/etc/ssh/ssh_host_rsa_key", "/etc/ssh/ssh_host_rsa_key.pub"}},
        {"this machine's disk or boot settings", {"/etc/fstab", "/etc/crypttab", "/boot"}},
        {"this machine's accounts", {"/etc/passwd", "/etc/shadow", "/etc/group", "/etc/gshadow"}},
        {"the kernel's state", {"/proc", "/sys", "/dev"}},
        {"clusterd's own data for this node",
         {"/var/lib/clusterd", "/run/clusterd", "/etc/clusterd/key", "/etc/clusterd/cluster.xml", "/etc/default/clusterd"}},
        {"a database's data, which only the database can replicate",
         {"/var/lib/postgresql", "/var/lib/pgsql", "/var/lib/mysql", "/var/lib/mariadb", "/var/lib/redis", "/var/lib/valkey",
          "/var/lib/mongodb", "/var/lib/etcd", "/var/lib/ldap", "/var/lib/opensearch", "/var/lib/elasticsearch"}},
    };
}

// These exist only while an editor, dpkg or certbot is at work on this machine.
bool is_working_file(char const* name) {
    std::string_view const text = name;
    if (name[0] == '.' && (::fnmatch(".*.sw[a-px]", name, 0) == 0 || name[1] == '#')) return true;
    return (text.starts_with('#') && text.ends_with('#')) || text == ".certbot.lock" || text.ends_with(".dpkg-new") ||
           text.ends_with(".dpkg-tmp");
}

bool matches_exclusion(FilesSpec const& files, std::string const& path) {
    char const* const name = path.c_str() + (path.rfind('/') + 1);
    if (is_working_file(name)) return true;
    return std::ranges::any_of(files.exclude, [&](std::string const& pattern) {
        return ::fnmatch(pattern.c_str(), pattern.find('/') == std::string::npos ? name : path.c_str(), FNM_PATHNAME) == 0;
    });
}

}  // namespace

std::vector<FileSet> file_sets(Spec const& spec) {
    std::vector<FileSet> sets;
    for (GroupSpec const& group : spec.groups)
        for (FilesSpec const& files : group.files) sets.push_back({files, group.name});
    return sets;
}

std::vector<FileSet> file_sets(Config const& config) {
    std::vector<FileSet> sets = file_sets(config.spec);
    for (std::string const& written : shared_secret_files(config)) {
        std::string const path = plain_path(written);
        if (std::ranges::none_of(sets, [&](FileSet const& set) { return covers(set.files, path); }))
            sets.push_back(secret_file_set(path));
    }
    return sets;
}

FileSet secret_file_set(std::string const& path) {
    return {.files = {.name = path, .path = path, .exclude = {"*"}}};
}

std::string plain_path(std::string const& path) {
    std::string plain = std::filesystem::path(path).lexically_normal().string();
    while (plain.size() > 1 && plain.back() == '/') plain.pop_back();
    return plain;
}

bool lies_within(std::string_view path, std::string_view directory) {
    directory = trim_end(directory, "/");
    return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

bool is_excluded(FilesSpec const& files, std::string_view relative) {
    for (std::size_t end = 0; end < relative.size();) {
        end = relative.find('/', end + 1);
        if (matches_exclusion(files, std::string(relative.substr(0, end)))) return true;
    }
    return false;
}

bool covers(FilesSpec const& files, std::string_view absolute) {
    return lies_within(absolute, files.path) && !is_excluded(files, trim(absolute.substr(files.path.size()), "/"));
}

std::optional<std::string> objection_to_path(std::string const& path, std::vector<std::string> const& exclude) {
    FilesSpec const files{.path = plain_path(path), .exclude = exclude};
    // Some distributions keep PostgreSQL's configuration and certificates among its data.
    bool const is_setting = files.path.starts_with("/var/lib/p") && !files.path.ends_with(".auto.conf") &&
                            (files.path.ends_with(".conf") || files.path.ends_with(".crt") || files.path.ends_with(".key"));
    if (is_setting) return std::nullopt;
    for (MachinePaths const& kind : machine_paths())
        for (std::string_view const own : kind.paths)
            if (lies_within(files.path, own) || covers(files, own)) return fmt::format("{} holds {}", own, kind.what);
    return std::nullopt;
}

}  // namespace clusterd
