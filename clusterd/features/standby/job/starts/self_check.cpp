// Checks the files that clusterd reads only when it starts.
#include "clusterd/adapters/store/verification.hpp"
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <stdexcept>

namespace clusterd {
namespace {

void check_own_key(SelfCheckRequest const& request, SelfCheckResult& result) {
    auto const ring = load_keys(request.key_file);
    if (ring && to_hex(hash_config(key_file_text(*ring))) == request.key_hash) return;
    if (!ring && access(request.key_file.c_str(), F_OK) == 0) return result.needs.push_back({.message = ring.error()});
    result.needs.push_back(
        {.message =
             fmt::format("the key file {} {}", request.key_file, ring ? "does not hold the key that is in use" : "is missing"),
         .next = fmt::format("Restore the file from {} or from a backup, with mode 0600. Until then, do not restart or reload "
                             "clusterd on {}.",
                             request.peer, request.node)});
}

void check_own_state(SelfCheckRequest const& request, SelfCheckResult& result) {
    std::string const& directory = request.state_dir;
    struct stat status{};
    if (stat(directory.c_str(), &status) == 0 && (status.st_mode & 022U) != 0)
        result.needs.push_back({.message = "the state directory " + directory + " is writable by other users",
                                .next = fmt::format("Run on {}: chmod 700 {}", request.node, directory)});
    if (auto const verified = store::verify_files(directory); !verified)
        result.needs.push_back(
            {.message = verified.error(),
             .next = fmt::format("Do not restore a backup. If {0} is up and has no such warning, stop clusterd on "
                                 "{1}, rename {2}, and start clusterd. It then gets the state from {0}.",
                                 request.peer, request.node, directory)});
}

void check_own_paths(SelfCheckRequest const& request, SelfCheckResult& result) {
    for (std::string const& path : request.paths) {
        struct statx status{};
        if (statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, 0, &status) != 0 && errno == ENOENT)
            result.needs.push_back({.message = path + ", which the configuration names, does not exist",
                                    .next = "Restore that path, or correct the configuration."});
    }
    for (std::string const& path : std::set(request.secret_files.begin(), request.secret_files.end()))
        if (auto const secret = read_secret_file(path); !secret) result.needs.push_back({.message = secret.error()});
}

void watch_own_files(SelfCheckRequest const& request, SelfCheckResult& result) {
    std::vector<std::string> paths{request.key_file,
                                   "/etc/hostname",
                                   "/proc/sys/kernel/hostname",
                                   "/etc/fstab",
                                   "/etc/group",
                                   "/etc/default/clusterd",
                                   "/etc/systemd/system",
                                   "/etc/systemd/system/multi-user.target.wants",
                                   "/etc/systemd/system/clusterd.service.d",
                                   "/run/systemd/system/clusterd.service.d",
                                   "/etc/systemd/system/clusterd.service",
                                   "/lib/systemd/system/clusterd.service",
                                   machine::package_manager().traits.database,
                                   "/proc/net/if_inet6",
                                   "/proc/net/fib_trie",
                                   request.state_dir};
    paths.insert(paths.end(), request.secret_files.begin(), request.secret_files.end());
    // These need only exist, and the quorum disk is written all the time.
    for (std::string const& path : request.paths) paths.push_back(std::filesystem::path(path).parent_path());
    for (auto const& entry : unit_files::entries_of_directory(request.state_dir))
        if (std::string const name = entry.stem();
            name == "store" || name == "terms" || name == "decision" || name.starts_with("config-"))
            paths.push_back(entry);
    for (std::string const& path : paths) watch_for_self_check(path, result);
}

}  // namespace

void watch_for_self_check(std::string const& path, SelfCheckResult& result) {
    if (path.empty() || std::ranges::count(result.watched, path) != 0) return;
    result.watched.push_back(path);
    result.stamp += machine::stamp_of(path);
}

void run_self_check_job(JobChannel& channel) {
    auto const request = parse_start_check<SelfCheckRequest>(channel.receive());
    if (!request) throw std::runtime_error(request.error());
    SelfCheckResult result{.installing = machine::package_manager().is_at_work()};
    for (auto* const check : {watch_own_files, check_own_key, check_own_state, check_own_paths, check_own_programs, check_own_unit,
                              check_running_servers})
        check(*request, result);
    channel.send(start_check_json(result));
}

}  // namespace clusterd
