#include "resources/data/seal.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/seal_mounts.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/local_copy.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <thread>

namespace clusterd {
namespace {

bool has_entry(std::string const& path) {
    struct stat status{};
    return ::lstat(path.c_str(), &status) == 0;
}

void make_closed_directory(std::string const& path, mode_t mode) {
    require_call(::mkdir(path.c_str(), mode) == 0 || errno == EEXIST, "create", path);
}

bool has_only_note(std::string const& path) {
    return std::ranges::all_of(std::filesystem::directory_iterator(path),
                               [](auto const& each) { return each.path().filename() == Seal::note_name; });
}

// Only the empty stand-in for a path that did not exist can be on another filesystem.
void put_back(std::string const& original, std::string const& path) {
    if (::rename(original.c_str(), path.c_str()) == 0) return;
    require_call(errno == EXDEV && std::filesystem::is_empty(original), "restore", path);
    make_closed_directory(path, 0700);
    require_call(::chmod(os::path_of_descriptor(open_real_directory(path).get()).c_str(), 0700) == 0, "restore", path);
    std::filesystem::remove(original);
}

void lift_with_lock(std::string const& path) {
    DataHome home({path, data_home_on("", path)});
    home.lock(boot_now() + std::chrono::seconds(10));
    Seal(path).lift();
}

constexpr char rescue_note[] = R"(clusterd mounts the data of {0} here while this machine owns it.
The other node may have newer data. Without clusterd, look in these places:

A mirror:       mount -t ext4 -o loop,ro,noload {1}/mirrors/GROUP-volume.img /mnt
                The files are in /mnt/clusterd-data/{2}/files.
                /etc/drbd.d/GROUP-volume.json names the "disk" of a mirror in another place.
                After a crash, mount a copy without "ro,noload" to see the last writes too.
A shared disk:  clusterd-data/{2}/files on that disk
Copies:         {1}/copies/{2}/files

Whatever is in {1}/sealed is older.
)";

}  // namespace

std::string folder_beside_seal(std::string const& path) {
    std::filesystem::path const sealed = path;
    return sealed.parent_path() / ("." + sealed.filename().string() + ".clusterd");
}

Seal::Seal(std::string path)
    : path_(std::move(path)), folder_(fmt::format("{}/sealed/{}", data_directory, data_home_name(path_))) {}

Seal::Top Seal::top() const {
    auto const mounts = os::read_mount_table();
    if (!mounts) throw std::runtime_error(mounts.error());
    Top found = Top::nothing;
    for (os::MountEntry const& mount : *mounts)
        if (mount.mount_point == path_)
            found = os::is_seal(mount) ? Top::seal : os::is_package_scratch(mount) ? Top::scratch : Top::other;
    return found;
}

bool Seal::is_recorded() const {
    return has_entry(folder_ + "/path");
}

void Seal::record() const {
    if (is_recorded()) return;
    for (std::string const& folder : {std::string(data_directory), fmt::format("{}/sealed", data_directory), folder_})
        make_closed_directory(folder, 0700);
    require_call(::symlink(path_.c_str(), (folder_ + "/path").c_str()) == 0, "create", folder_ + "/path");
    for (std::filesystem::path entry = folder_ + "/path"; entry != data_directory; entry = entry.parent_path())
        (void)os::sync_directory_of(entry);
}

void Seal::record_mount_point() const {
    record();
    if (!is_of_mount_point()) make_closed_directory(folder_ + "/mount-point", 0700);
}

bool Seal::is_of_mount_point() const {
    return has_entry(folder_ + "/mount-point");
}

std::vector<std::string> Seal::kept_directories() const {
    std::vector<std::string> kept;
    std::error_code error;
    for (auto const& each : std::filesystem::directory_iterator(folder_, error)) {
        std::string const name = each.path().filename();
        if ((name == "original" || name.starts_with("written-")) && !std::filesystem::is_empty(each, error) && !error)
            kept.push_back(std::filesystem::canonical(each, error));
    }
    return kept;
}

bool Seal::is_placeholder() const {
    struct stat status{};
    return ::lstat(path_.c_str(), &status) == 0 && S_ISDIR(status.st_mode) && has_only_note(path_) &&
           ((status.st_mode & 0777) == 0 || has_entry(folder_ + "/original"));
}

// A directory cannot be renamed to another filesystem. It then goes into a private directory beside the path.
void Seal::set_aside() const {
    std::string const dated = fmt::format("written-{:%Y%m%d-%H%M%S}", fmt::localtime(std::time(nullptr)));
    std::string const name = has_entry(folder_ + "/original") ? dated : "original", kept = folder_ + "/" + name;
    if (::rename(path_.c_str(), kept.c_str()) == 0) return;
    require_call(errno == EXDEV, "move away", path_);
    std::string const beside = folder_beside_seal(path_);
    make_closed_directory(beside, 0700);
    UniqueFd const parent = open_real_directory(beside);
    struct stat status{};
    if (::fstat(parent.get(), &status) != 0 || status.st_uid != ::geteuid())
        throw std::runtime_error(beside + " must belong to root");
    if (::renameat(AT_FDCWD, path_.c_str(), parent.get(), dated.c_str()) != 0) {
        int const error = errno;
        ::rmdir(beside.c_str());
        if (error == EXDEV) return;  // An overlay cannot rename a directory of its lower layer. The seal hides it all the same.
        errno = error;
        require_call(false, "move away", path_);
    }
    require_call(::symlink((beside + "/" + dated).c_str(), kept.c_str()) == 0, "create", kept);
}

// A seal from the boot may hide files that were not moved yet.
void Seal::prepare() const {
    record();
    if (top() != Top::nothing && has_entry(folder_ + "/original")) return;
    open();
    UniqueFd const parent = open_real_directory(std::filesystem::path(path_).parent_path(), true);
    if (has_entry(path_) && !is_placeholder()) set_aside();
    make_closed_directory(path_, 0);
    if (is_placeholder()) make_closed_directory(folder_ + "/original", 0700);
}

void Seal::leave_note() const {
    if (top() != Top::nothing || !is_placeholder()) return;
    UniqueFd const note(::openat(open_real_directory(path_).get(), note_name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400));
    if (note) (void)os::write_all(note.get(), fmt::format(rescue_note, path_, data_directory, data_home_name(path_)));
}

void Seal::close() const {
    Top const found = top();
    if (found == Top::other || (found == Top::seal && is_recorded() && has_entry(folder_ + "/original"))) return;
    prepare();
    if (top() == Top::seal) return;
    open();
    if (!is_of_mount_point()) leave_note();
    UniqueFd const point = open_real_directory(path_);
    int error = 0;
    std::thread([&] {
        std::string const own = fmt::format("/proc/{}", ::gettid()), target = fmt::format("/proc/self/fd/{}", point.get());
        if (::mount(own.c_str(), target.c_str(), nullptr, MS_BIND, nullptr) != 0) error = errno;
    }).join();
    errno = error;
    require_call(error == 0, "seal", path_);
}

void Seal::close_unless_in_use() const {
    if (top() != Top::scratch || !machine::package_manager().is_at_work()) close();
}

void Seal::open() const {
    for (Top found = top(); found == Top::seal || found == Top::scratch; found = top())
        require_call(::umount2(path_.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0, "unseal", path_);
}

void Seal::lift() const {
    if (!is_recorded() || top() == Top::other) return;
    open();
    if (is_placeholder()) ::unlinkat(open_real_directory(path_).get(), note_name, 0);
    std::string const original = folder_ + "/original";
    bool const is_beside = std::filesystem::is_symlink(original);
    std::filesystem::path const kept = is_beside ? std::filesystem::read_symlink(original) : std::filesystem::path(original);
    if (has_entry(kept) && (!has_entry(path_) || is_placeholder())) {
        put_back(kept, path_);
        if (is_beside && ::unlink(original.c_str()) == 0) ::rmdir(kept.parent_path().c_str());
    }
    for (char const* const name : {"/scratch", "/scratch-work", "/path", "/mount-point"})
        std::filesystem::remove_all(folder_ + name);
    (void)os::sync_directory_of(folder_ + "/path");
    ::rmdir(folder_.c_str());
}

void lift_seals_except(std::set<std::string> const& paths, LiftedSeals which) {
    std::error_code error;
    std::vector<std::string> obsolete;
    for (auto const& folder : std::filesystem::directory_iterator(fmt::format("{}/sealed", data_directory), error))
        if (std::string const path = std::filesystem::read_symlink(folder.path() / "path", error); !error && !paths.contains(path))
            obsolete.push_back(path);
    for (std::string const& path : obsolete)
        if (which == LiftedSeals::all || Seal(path).is_of_mount_point()) lift_with_lock(path);
}

void lift_seal_of_mount_point(std::string const& path) {
    if (Seal(plain_path(path)).is_of_mount_point()) lift_with_lock(plain_path(path));
}

}  // namespace clusterd
