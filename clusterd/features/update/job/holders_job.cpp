#include "clusterd/core/model/text.hpp"
#include "clusterd/features/update/job/operation_job.hpp"
#include "clusterd/features/update/model/holder_search.hpp"
#include "clusterd/platform/os/mounts.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/profile.hpp"
#include "resources/storage/kernel_holders.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace clusterd::ops {
namespace {

constexpr std::size_t most_named_holders = 5;

std::string text_of_process(int pid, char const* file) {
    return std::string(trim(unit_files::read_text(fmt::format("/proc/{}/{}", pid, file)), "\n"));
}

bool may_release_holders(HolderSearch const& search) {
    return search.has_scripts || std::ranges::any_of(search.units, [](std::string const& unit) {
               auto const stops = systemctl::properties(unit, "ExecStop,ExecStopPost", std::chrono::seconds(1));
               auto const releases = [](auto const& each) {
                   return matches_any({"*losetup*", "*umount*", "*swapoff*"}, each.second);
               };
               return unit.ends_with(".mount") || unit.ends_with(".swap") || (stops && std::ranges::any_of(*stops, releases));
           });
}

void add_kernel_holders(HolderSearch& search, std::string const& point) {
    for (KernelHolder const& holder : kernel_holders_of(point)) {
        auto const names_it = [&holder](std::string const& text) { return text.find(holder.file) != std::string::npos; };
        if (std::ranges::any_of(search.attributes, names_it)) continue;
        std::string const use = fmt::format("On {}, {} is in use by {}", search.node, point, holder.description);
        if (holder.ends_with_user || may_release_holders(search))
            search.remarks.push_back(use + ". The move cannot finish unless one of the group's resources releases it.");
        else
            search.obstacles.push_back(fmt::format("{}, so it cannot be unmounted. Run there: {}.", use, holder.command));
    }
}

bool is_of_the_cluster(int pid, HolderSearch const& search) {
    std::string const cgroup = text_of_process(pid, "cgroup");
    return cgroup.find("/clusterd") != std::string::npos || std::ranges::any_of(search.units, [&cgroup](std::string const& unit) {
               return cgroup.find("/" + unit) != std::string::npos;
           });
}

// An unmount reaches the copies that have a master or a peer group.
bool has_private_copy(int pid, guard::MountView const& mount) {
    std::string const mounts = text_of_process(pid, "mountinfo"), number = fmt::format(" {}:{} ", mount.major, mount.minor);
    return std::ranges::any_of(split_lines(mounts), [&number](std::string_view line) {
        return line.find(number) != std::string_view::npos && line.find(" master:") == std::string_view::npos &&
               line.find(" shared:") == std::string_view::npos;
    });
}

std::string first_holders(procedures::Texts names) {
    if (std::size_t const count = names.size(); count > most_named_holders) {
        names.resize(most_named_holders);
        names.push_back(fmt::format("and {} more", count - most_named_holders));
    }
    return fmt::format("{}", fmt::join(names, ", "));
}

void add_processes(HolderSearch& search, std::string const& point) {
    auto const own = guard::mount_seen_by(::getpid(), point.c_str());
    if (!own) return;
    bool const is_whole = std::string_view(own->root.data()) == "/";
    std::error_code error;
    std::set<std::filesystem::path> seen{std::filesystem::read_symlink("/proc/self/ns/mnt", error)};
    procedures::Texts users, keepers;
    guard::for_each_process([&](int pid) {
        if (is_of_the_cluster(pid, search)) return;
        auto const name = [pid] { return fmt::format("{} ({})", text_of_process(pid, "comm"), pid); };
        if (guard::seems_to_hold(pid, point.c_str())) users.push_back(name());
        if (is_whole && seen.insert(std::filesystem::read_symlink(fmt::format("/proc/{}/ns/mnt", pid), error)).second &&
            has_private_copy(pid, *own))
            keepers.push_back(name());
    });
    if (!users.empty())
        search.remarks.push_back(
            fmt::format("On {}, the move ends these processes, which use {}: {}.", search.node, point, first_holders(users)));
    if (!keepers.empty())
        search.remarks.push_back(fmt::format("On {}, the move also removes {} from the mount namespaces of these processes: {}.",
                                             search.node, point, first_holders(keepers)));
}

}  // namespace

void run_holders_job(JobChannel& channel) {
    auto search = parse_holder_search(channel.receive());
    if (!search) return;
    for (std::string const& point : search->points) {
        add_kernel_holders(*search, plain_path(point));
        add_processes(*search, plain_path(point));
    }
    channel.send(holders_json(*search));
}

}  // namespace clusterd::ops
