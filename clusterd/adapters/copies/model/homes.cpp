#include "clusterd/adapters/copies/model/homes.hpp"

#include "clusterd/adapters/files/disk/disk.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::copying {
namespace {

constexpr std::uint64_t reserved_bytes = 16U << 20U;
constexpr std::string_view kept_prefix = "kept-";

std::uint64_t allocated_bytes(std::string const& directory) {
    std::uint64_t bytes = 0;
    std::set<ino_t> linked;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator each(directory, error), end; !error && each != end; each.increment(error))
        if (struct stat status{}; ::lstat(each->path().c_str(), &status) == 0)
            if (status.st_nlink == 1 || linked.insert(status.st_ino).second)
                bytes += static_cast<std::uint64_t>(status.st_blocks) * 512;
    return bytes;
}

}  // namespace

std::uint64_t Homes::root_inode(std::string const& home) const {
    struct stat status{};
    return ::lstat(path_of(root_of_home(home)).c_str(), &status) == 0 && S_ISDIR(status.st_mode) ? status.st_ino : 0;
}

bool Homes::is_mounted_on(std::string const& home, std::string const& path) const {
    struct stat root{}, shown{};
    return ::stat(path_of(root_of_home(home)).c_str(), &root) == 0 && ::stat(path.c_str(), &shown) == 0 &&
           root.st_dev == shown.st_dev && root.st_ino == shown.st_ino;
}

HomeState Homes::state_of(std::string const& home) const {
    auto const bytes = os::read_file(path_of(home) + "/copy-state", block_size);
    try {
        return bytes ? files::unpacked<HomeState>(*bytes) : HomeState{};
    } catch (Failure const&) {
        return {};
    }
}

void Homes::set_state(std::string const& home, HomeState const& state) const {
    std::string const path = path_of(home) + "/copy-state";
    // This also works on a full disk, so that the services can start there.
    bool const is_absent = state.origin == CopyOrigin::written && (::unlink(path.c_str()) == 0 || errno == ENOENT);
    auto const stored = is_absent ? os::sync_directory_of(path) : os::replace_file(path, files::packed(state));
    if (!stored) throw Failure(stored.error());
}

std::string Homes::keep(std::string const& home) const {
    std::string time = rfc3339(wall_clock_ms());
    std::erase_if(time, [](char character) { return character == '-' || character == ':'; });
    std::string target = fmt::format("{}/{}{}", path_of(home), kept_prefix, time);
    copy_files(home, target);
    return target;
}

std::vector<std::string> Homes::kept_folders(std::string const& home) const {
    std::vector<std::string> folders;
    std::error_code error;
    for (std::filesystem::directory_iterator each(path_of(home), error), end; !error && each != end; each.increment(error))
        if (each->path().filename().string().starts_with(kept_prefix)) folders.push_back(each->path());
    std::ranges::sort(folders);
    return folders;
}

// A long `rm -r` empties a tree in several moments, and the first of them has the most.
std::optional<std::string> Homes::keep_as_previous(std::string const& home) const {
    std::string const target = path_of(home) + "/previous";
    struct stat status{};
    bool const is_recent = ::lstat(target.c_str(), &status) == 0 && wall_clock_ms() / 1000 - status.st_ctime < 3600;
    if (is_recent && allocated_bytes(target) >= allocated_bytes(path_of(root_of_home(home)))) return std::nullopt;
    copy_files(home, target);
    return target;
}

void Homes::copy_files(std::string const& home, std::string const& target) const {
    std::string const source = path_of(root_of_home(home)), draft = path_of(home) + "/keeping";
    remove_tree(AT_FDCWD, draft, draft);
    if (!has_space(allocated_bytes(source)))
        throw Failure(
            fmt::format("there is too little space to preserve {}; free some space, or move that folder to another disk", source));
    auto const copied =
        os::run_child({.argv = {"/bin/cp", "--archive", "--reflink=auto", "--no-target-directory", "--", source, draft}},
                      {.timeout = std::chrono::hours(1), .max_output = 512});
    if (!copied || !copied->success()) {
        remove_tree(AT_FDCWD, draft, draft);
        throw Failure(fmt::format("cannot preserve {}: {}", source, copied ? trim(copied->output) : copied.error()));
    }
    flush_filesystem(directory_);
    remove_tree(AT_FDCWD, target, target);
    if (::rename(draft.c_str(), target.c_str()) != 0) files::fail_to("create", target);
}

bool Homes::has_space(std::uint64_t bytes) const {
    struct statvfs filesystem{};
    if (::statvfs(directory_.c_str(), &filesystem) != 0) files::fail_to("open", directory_);
    return std::uint64_t{filesystem.f_bavail} * filesystem.f_frsize >= bytes + reserved_bytes;
}

void Homes::require_space(std::uint64_t bytes) const {
    if (!has_space(bytes)) throw Failure(directory_ + " has too little space for the changes; free some space there");
}

void make_private_directories(std::string const& path) {
    if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return;
    if (errno != ENOENT) files::fail_to("create", path);
    make_private_directories(files::parent_of(path));
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) files::fail_to("create", path);
}

void remove_tree(int directory, std::string const& name, std::string const& shown) {
    if (::unlinkat(directory, name.c_str(), 0) == 0 || errno == ENOENT) return;
    UniqueFd const inner = errno == EISDIR ? files::open_in(directory, name, O_PATH | O_DIRECTORY) : UniqueFd();
    if (!inner) files::fail_to("remove", shown);
    for (std::string const& each : files::names_in_directory(inner.get(), shown))
        remove_tree(inner.get(), each, files::joined(shown, each));
    if (::unlinkat(directory, name.c_str(), AT_REMOVEDIR) != 0) files::fail_to("remove", shown);
}

// Without a journal, syncfs may leave its last writes in the disk's cache.
void flush_filesystem(std::string const& directory) {
    UniqueFd const fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd || ::syncfs(fd.get()) != 0 || ::fsync(fd.get()) != 0) files::fail_to("write", directory);
}

std::int64_t wall_clock_ms() {
    return to_ms(std::chrono::system_clock::now().time_since_epoch());
}

}  // namespace clusterd::copying
