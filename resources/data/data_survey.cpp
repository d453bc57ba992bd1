#include "resources/data/data_survey.hpp"

#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/id_mapping.hpp"
#include "resources/data/local_copy.hpp"
#include "resources/data/own_disk.hpp"
#include "resources/data/seal.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <filesystem>

namespace clusterd {
namespace {

std::filesystem::path nearest_existing(std::filesystem::path path) {
    for (struct stat status{}; ::lstat(path.c_str(), &status) != 0 && path.has_relative_path();) path = path.parent_path();
    return path;
}

// The next attempt continues an unfinished copy, so its space counts as free.
TreeSummary partial_copy_in(std::string const& directory, std::string const& path) {
    std::string const folder = staging_folder_in(data_home_on(directory == data_directory ? "" : directory, path));
    UniqueFd const partial(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    return partial ? measure_local_tree(partial.get(), folder) : TreeSummary();
}

}  // namespace

// A service could point a link of its own at any directory, so only root's links are followed.
std::string resolve_data_path(std::string const& path) {
    std::filesystem::path real = "/";
    std::filesystem::path rest = std::filesystem::path(path).relative_path();
    for (int links = 0; !rest.empty();) {
        std::filesystem::path const next = (real / *rest.begin()).lexically_normal();
        std::filesystem::path later;
        for (auto part = std::next(rest.begin()); part != rest.end(); ++part)
            if (!part->empty()) later /= *part;
        rest = later;
        struct stat status{};
        require_call(::lstat(next.c_str(), &status) == 0, "find", next);
        if (S_ISDIR(status.st_mode)) {
            real = next.has_filename() ? next : next.parent_path();
            continue;
        }
        if (!S_ISLNK(status.st_mode))
            throw std::runtime_error(next.string() + " is not a directory. Name the directory that holds it");
        if (status.st_uid != 0 || ++links > 40)
            throw std::runtime_error(next.string() +
                                     " is a symbolic link that is not root's, or part of a loop. Name the real directory");
        std::filesystem::path const target = std::filesystem::read_symlink(next);
        if (target.is_absolute()) real = "/";
        rest = rest.empty() ? target.relative_path() : target.relative_path() / rest;
    }
    return real;
}

procedures::DataSize measure_data(std::string const& path) {
    if (Seal const seal(path); seal.top() == Seal::Top::seal)
        throw std::runtime_error(
            fmt::format("{} is sealed, because its data is in a store of the cluster. First put the data back, "
                        "as the manual's page on data directories describes",
                        path));
    TreeSummary const tree = measure_local_tree(open_real_directory(path).get(), path);
    return {tree.entries, tree.bytes, accounts_of(tree)};
}

std::string obstacle_to_covering(std::string const& path) {
    try {
        if (Seal::Top const top = Seal(path).top(); top == Seal::Top::seal || top == Seal::Top::scratch) return {};
        if (OwnDisk const disk(path); disk.may_yield() && disk.is_on_path()) return {};
        std::filesystem::path const existing = nearest_existing(path);
        open_real_directory(existing);
        if (existing == path && is_mount_root(open_real_directory(existing.parent_path()).get(), existing.filename()))
            return fmt::format("another filesystem is mounted at {}. Unmount it, or choose a directory below it", path);
        return {};
    } catch (std::runtime_error const& error) {
        return error.what();
    }
}

procedures::InspectDataTarget::Reply inspect_data_target(procedures::InspectDataTarget const& action) {
    std::string directory = nearest_existing(action.directory);
    // On the standby, the storage's mount point is sealed, and tells nothing about the storage.
    if (Seal(directory).top() == Seal::Top::seal) directory = std::filesystem::path(directory).parent_path();
    struct statvfs space{};
    require_call(::statvfs(directory.c_str(), &space) == 0, "examine", directory);
    OwnDisk const disk(action.path);
    TreeSummary const partial = partial_copy_in(action.directory, action.path);
    return {
        .obstacle = disk.is_on_path() ? disk.obstacle() : obstacle_to_covering(action.path),
        .free_bytes = static_cast<std::int64_t>(space.f_bavail * space.f_frsize) + partial.bytes,
        .free_entries = space.f_files == 0 ? -1 : static_cast<std::int64_t>(space.f_favail) + partial.entries,
        .accounts = local_accounts(action.accounts),
        .mapping_obstacle = obstacle_to_mapping(directory, directory == action.directory && is_mount_root(AT_FDCWD, directory))};
}

}  // namespace clusterd
