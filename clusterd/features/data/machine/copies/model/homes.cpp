#include "clusterd/features/data/machine/copies/model/homes.hpp"

#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::copying {
namespace {

constexpr std::uint64_t reserved_bytes = 16U << 20U;

void visit_name(int directory, std::string const& path, EntryVisitor const& visit) {
    UniqueFd const fd = files::open_in(directory, files::name_of(path), O_PATH);
    if (!fd && errno == ENOENT) return;
    WalkedEntry entry{path, fd.get()};
    if (!fd || ::fstat(fd.get(), &entry.status) != 0) files::fail_to("open", path);
    visit(entry);
}

void visit_below(WalkedEntry const& top, EntryVisitor const& visit) {
    visit(top);
    if (!top.is_directory()) return;
    for (std::string const& name : files::names_in_directory(top.fd, top.path))
        visit_name(top.fd, files::joined(top.path, name), [&](WalkedEntry const& entry) {
            if (!entry.is_directory() || entry.status.st_dev == top.status.st_dev) visit_below(entry, visit);
        });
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

// The driver sets this mark (resources/data/data_home.hpp).
bool Homes::is_being_adopted(std::string const& home) const {
    return static_cast<bool>(files::open_in(AT_FDCWD, files::parent_of(directory_) + "/prepared/" + home, O_PATH));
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

void Homes::look_at(std::string const& path, EntryVisitor const& visit) const {
    files::Place const place = place_in(files::Tree(directory_), path);
    if (place.directory) visit_name(place.directory.get(), path, visit);
}

void Homes::walk(std::string const& path, EntryVisitor const& visit) const {
    look_at(path, [&](WalkedEntry const& top) { visit_below(top, visit); });
}

bool Homes::has_space(std::uint64_t bytes) const {
    struct statvfs filesystem{};
    if (::statvfs(directory_.c_str(), &filesystem) != 0) files::fail_to("open", directory_);
    return std::uint64_t{filesystem.f_bavail} * filesystem.f_frsize >= bytes + reserved_bytes;
}

void Homes::require_space(std::uint64_t bytes) const {
    if (!has_space(bytes)) throw Failure(directory_ + " has too little space for the changes; free some space there");
}

files::Place place_in(files::Tree const& tree, std::string const& path) {
    std::string const whole = files::joined(tree.real_path(), path);
    return {files::open_real_directory(files::parent_of(whole)), files::name_of(whole), whole};
}

std::vector<std::string> names_in_folder(std::string const& folder) {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end; each.increment(error))
        names.push_back(each->path().filename());
    std::ranges::sort(names);
    return names;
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
