#include "clusterd/features/protect/machine/containers/surroundings.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <climits>
#include <filesystem>

namespace clusterd::applications {
namespace {

namespace fs = std::filesystem;

std::string real_mount_source(std::string const& path) {
    std::error_code error;
    return fs::canonical(path, error);
}

bool is_nodes_own(std::string const& path) {
    return matches_any({"/etc/localtime", "/etc/timezone", "/etc/ssl/certs", "/etc/passwd", "/etc/group", "/etc/hosts",
                        "/etc/hostname", "/etc/machine-id", "/etc/resolv.conf", "/etc/os-release", "/var/lib/docker",
                        "/var/lib/docker/containers", "/var/lib/docker/volumes", "/var/lib/containers"},
                       path);
}

// Containers are often given the node's own sockets, devices, time zone and certificates.
bool belongs_to_the_node(ContainerMount const& mount, std::string const& path) {
    if (!mount.volume.empty()) return false;
    std::error_code error;
    if (!fs::is_directory(path, error) && !fs::is_regular_file(path, error)) return true;
    if (is_nodes_own(mount.source)) return true;
    Zone const zone = zone_of(path);
    bool const is_temporary = lies_within(path, "/tmp") || lies_within(path, "/var/tmp");
    return (zone == Zone::machine && !is_temporary) || (zone == Zone::software && !package_of(path).empty()) ||
           application_root(path).empty();
}

PathFacts& add_container_path(std::string const& path, Facts& facts) {
    auto const [entry, is_new] = facts.paths.try_emplace(path, PathFacts{.clue = Clue::configured, .is_of_container = true});
    entry->second.is_remote = is_on_network_filesystem(path);
    if (is_new && !entry->second.is_remote) examine_tree(path, {}, entry->second);
    return entry->second;
}

void add_container_file(fs::path const& path, Facts& facts) {
    std::error_code error;
    std::string const real = real_mount_source(path);
    if (fs::is_regular_file(real, error) && !is_nodes_own(path) && zone_of(real) != Zone::machine && package_of(real).empty())
        add_container_path(real, facts);
}

// A file's owner is copied by name, and may get another number.
void observe_mounted_file(Container const& container, ContainerMount const& mount, std::string const& path, Facts& facts) {
    struct stat file{}, process{};
    if (::stat(path.c_str(), &file) != 0) return;
    bool const has_changed =
        ::stat(fmt::format("/proc/{}", container.process).c_str(), &process) == 0 && file.st_mtime > process.st_mtime;
    std::string why;
    if (mount.is_writable && (has_changed || matches_any({"*.db", "*.sqlite*"}, fs::path(path).filename())))
        why = "may write to this file, but only a directory can be protected as data. Mount its directory instead";
    else if ((file.st_mode & S_IROTH) == 0 && (file.st_uid != 0 || file.st_gid != 0))
        why = "may be unable to read this file if its owner has another ID on the other node. Mount its directory instead";
    if (!why.empty()) facts.doubts.emplace_back(path, fmt::format("{} {}", container.name(), why));
}

}  // namespace

std::string place_of_state(ContainerMount const& mount) {
    std::string const path = real_mount_source(mount.source);
    std::error_code error;
    bool const is_state = mount.is_writable && fs::is_directory(path, error) && !belongs_to_the_node(mount, path) &&
                          zone_of(path) != Zone::log && zone_of(path) != Zone::cache && !is_on_network_filesystem(path);
    return is_state ? path : "";
}

void add_mounts_of(Container const& container, Facts& facts) {
    for (ContainerMount const& mount : container.mounts) {
        std::string const path = real_mount_source(mount.source);
        if (path.empty() || belongs_to_the_node(mount, path)) {
            std::error_code error;
            if (mount.is_writable && fs::is_directory(path, error) && zone_of(path) == Zone::state)
                facts.doubts.emplace_back(path, container.name() + " can write there, but each node needs its own. Mount less");
            continue;
        }
        if (path != mount.source && mount.volume.empty())
            facts.doubts.emplace_back(mount.source,
                                      fmt::format("it leads to {} through a link. Make that link on the other node", path));
        PathFacts& found = add_container_path(path, facts);
        if (!found.is_directory) observe_mounted_file(container, mount, path, facts);
        found.is_local = found.is_directory && (zone_of(path) == Zone::log || zone_of(path) == Zone::cache);
        // Only a <data> keeps the numbers of other owners than root.
        bool const has_owners = found.users != std::set<std::uint32_t>{0} || found.groups != std::set<std::uint32_t>{0};
        if (!found.is_directory || found.is_local || !(mount.is_writable || !mount.volume.empty() || has_owners)) continue;
        found.is_volume = true;
        found.clue = Clue::written;
        found.volume = mount.volume;
    }
}

// Any word of a Compose file may name a further file, as env_file and extends do.
void add_files_of_project(Container const& container, Facts& facts) {
    fs::path const directory = container.label("com.docker.compose.project.working_dir");
    if (!directory.is_absolute()) return;
    Texts files = machine::words_between(container.label("com.docker.compose.project.config_files"), ",");
    for (std::string const& file : Texts(files)) {
        fs::path const place = fs::path(file).is_absolute() ? fs::path(file) : directory / fs::path(file).filename();
        files.push_back(place);
        for (std::string const& word : machine::words_between(machine::text_of_file(place), " \t\r\n\"',[]"))
            if (word.size() < NAME_MAX && (!word.starts_with('/') || word.ends_with("env"))) files.push_back(word);
    }
    files.insert(files.end(),
                 {".env", "Dockerfile", "Containerfile", container.label("com.docker.compose.project.environment_file")});
    for (std::string const& file : files) add_container_file(directory / file, facts);
}

// A Quadlet's unit requires those of its networks and volumes.
void add_files_of_starter(Starter const& starter, Facts& facts) {
    ServiceDescription const service = described_unit(starter.unit);
    for (std::string const& path : own_unit_files(service)) add_container_file(path, facts);
    for (std::string const& unit : machine::words_between(starter.unit + " " + service.property("Requires"), " "))
        if (std::string const source = unit.ends_with(".service") ? properties_of(unit)["SourcePath"] : "";
            source.find("/containers/systemd/") != std::string::npos)
            add_container_file(source, facts);
    for (std::string const& path : paths_of_commands(service)) add_container_file(path, facts);
    if (std::string const package = package_of(service.property("FragmentPath")); !package.empty()) facts.packages.insert(package);
}

void add_engine_of(Container const& container, Facts& facts) {
    bool const is_docker = container.engine() == "docker";
    Texts programs = is_docker ? Texts{"docker", "dockerd", "containerd"} : Texts{"podman", "crun"};
    programs.insert(programs.end(), {"runc", "iptables", "nft", "apparmor_parser"});
    Names files;
    if (!container.project().empty()) {
        programs.push_back(container.engine() + "-compose");
        if (is_docker) files.insert("/usr/libexec/docker/cli-plugins/docker-compose");
    }
    for (std::string const& program : programs) files.insert(real_mount_source(machine::program_path(program)));
    if (!is_docker)
        files.insert({"/usr/lib/podman/netavark", "/usr/lib/podman/aardvark-dns", "/usr/lib/cni/bridge", "/usr/lib/cni/dnsname",
                      "/usr/bin/catatonit", "/usr/bin/fuse-overlayfs"});
    for (std::string const& file : files)
        if (std::string const package = fs::exists(file) ? package_of(file) : ""; !package.empty()) facts.packages.insert(package);
    Texts const settings = is_docker ? Texts{"/etc/docker/daemon.json"}
                                     : Texts{"/etc/containers/containers.conf", "/etc/containers/containers.conf.d/*.conf",
                                             "/etc/containers/storage.conf"};
    for (std::string const& pattern : settings)
        for (std::string const& path : machine::paths_matching(pattern)) add_container_path(real_mount_source(path), facts);
}

std::string local_server_of(Container const& container) {
    constexpr int first_client_port = 32768;
    if (container.uses_host_network) return {};
    Texts const own = machine::own_addresses();
    for (net::SocketEntry const& each : net::sockets_seen_by(std::to_string(container.process)))
        if (each.state == TCP_ESTABLISHED && !each.peer.v6 && each.peer_port < first_client_port &&
            std::ranges::count(own, format_address(each.peer)) > 0)
            return fmt::format("{}:{}", format_address(each.peer), each.peer_port);
    return {};
}

}  // namespace clusterd::applications
