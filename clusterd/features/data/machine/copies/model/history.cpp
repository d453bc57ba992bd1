#include "clusterd/features/data/machine/copies/model/history.hpp"

#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

// A missing or damaged file has the oldest position.
CopyPosition read_position(std::string const& path) {
    UniqueFd const fd = files::open_in(AT_FDCWD, path, O_RDONLY);
    if (!fd && errno == ENOENT) return {};
    std::string bytes = files::packed(CopyPosition{});
    ssize_t const count = fd ? ::read(fd.get(), bytes.data(), bytes.size()) : -1;
    if (count < 0) files::fail_to("read", path);
    return count == std::ssize(bytes) && bytes[0] == files::format_number ? files::unpacked<CopyPosition>(bytes) : CopyPosition{};
}

// Overwriting one sector is atomic, needs no space, and does not wait for the filesystem's journal.
void write_position(std::string const& path, CopyPosition const& position) {
    if (UniqueFd const fd = files::open_in(AT_FDCWD, path, O_WRONLY)) {
        if (!os::write_all(fd.get(), files::packed(position)) || ::fdatasync(fd.get()) != 0) files::fail_to("write", path);
    } else if (auto const created = os::replace_file(path, files::packed(position)); !created) {
        throw Failure(created.error());
    }
}

}  // namespace

CopyHistory::CopyHistory(Homes homes, std::string const& state_directory, std::string run_directory)
    : homes_(std::move(homes)), memory_directory_(state_directory + "/copies"), run_directory_(std::move(run_directory)) {}

std::string CopyHistory::position_file(std::string const& home) const {
    return homes_.path_of(home) + "/copy-position";
}

CopyPosition CopyHistory::position(std::string const& home) const {
    return read_position(position_file(home));
}

CopyPosition CopyHistory::known(std::string const& home) {
    if (homes_.root_inode(home) == 0) return {};
    if (!known_.contains(home)) {
        try {
            known_[home] = read_position(files::joined(memory_directory_, home));
        } catch (Failure const&) {
            return {};  // The other node knows it too.
        }
    }
    // What is known may be about a directory that was handed back since.
    if (known_[home].exists() && homes_.is_being_adopted(home) && ::access(position_file(home).c_str(), F_OK) != 0 &&
        errno == ENOENT)
        remember(home, {});
    return known_[home];
}

bool CopyHistory::is_behind(std::string const& home) {
    CopyPosition const reached = known(home);
    if (!reached.exists()) return false;
    CopyPosition const own = position(home);
    return own < reached || own.history != reached.history;
}

void CopyHistory::learn(std::string const& home, CopyPosition const& known_there) {
    if (homes_.root_inode(home) != 0 && known(home) < known_there) remember(home, known_there);
}

void CopyHistory::remember(std::string const& home, CopyPosition const& reached) {
    if (known_.contains(home) && known_[home] == reached) return;
    known_[home] = reached;
    try {
        make_private_directories(memory_directory_);
        write_position(files::joined(memory_directory_, home), reached);
    } catch (Failure const&) {
        // Status reports a state directory that fails. That must not stop the copying.
    }
}

CopyPosition CopyHistory::advance(std::string const& home) {
    CopyPosition const present = position(home);
    CopyPosition const next{present.exists() ? present.history : wall_clock_ms(), present.moment + 1};
    try {
        write_position(position_file(home), next);
        return next;
    } catch (Failure const&) {
        if (homes_.has_space(0)) set_unbroken(home, false);  // A disk that fails may also show wrong files.
        return known(home);
    }
}

void CopyHistory::reach(std::string const& home, CopyPosition const& reached) {
    if (position(home) != reached) write_position(position_file(home), reached);
    if (known(home) != reached) remember(home, reached);
}

void CopyHistory::choose(std::string const& home) {
    homes_.set_state(home, {CopyOrigin::written});
    set_unbroken(home, false);
    flush_filesystem(homes_.directory());
    reach(home, {std::max({wall_clock_ms(), known(home).history + 1, position(home).history + 1}), 1});
}

void CopyHistory::distrust(std::string const& home) const {
    if (position(home).exists()) write_position(position_file(home), {});
}

bool CopyHistory::is_unbroken(std::string const& home) const {
    return ::access((run_directory_ + "/unbroken/" + home).c_str(), F_OK) == 0 || ::access(stop_file(home).c_str(), F_OK) == 0;
}

std::string CopyHistory::stop_file(std::string const& home) const {
    return homes_.path_of(home) + "/stopped-cleanly";
}

void CopyHistory::note_stop(std::string const& home) const {
    try {
        if (!is_unbroken(home)) return;
        flush_filesystem(homes_.directory());
        files::open_in(AT_FDCWD, stop_file(home), O_WRONLY | O_CREAT);
    } catch (Failure const&) {
        set_unbroken(home, false);
    }
}

void CopyHistory::note_start(std::string const& home) const {
    set_unbroken(home, homes_.state_of(home).origin != CopyOrigin::written || ::access(stop_file(home).c_str(), F_OK) == 0);
}

// Without the mark, the standby only keeps more files.
void CopyHistory::set_unbroken(std::string const& home, bool is_unbroken) const {
    std::string const folder = run_directory_ + "/unbroken", mark = files::joined(folder, home);
    if (::unlink(stop_file(home).c_str()) == 0) (void)os::sync_directory_of(stop_file(home));
    ::mkdir(folder.c_str(), 0700);
    if (is_unbroken)
        ::mknod(mark.c_str(), S_IFREG | 0600, 0);
    else
        ::unlink(mark.c_str());
}

}  // namespace clusterd::copying
