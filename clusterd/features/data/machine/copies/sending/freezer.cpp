#include "clusterd/features/data/machine/copies/sending/freezer.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <algorithm>
#include <array>
#include <thread>

namespace clusterd::copying {
namespace {

constexpr char pause_begins = 'B', pause_ends = 'E';

bool set_frozen(std::string_view cgroup, bool frozen) {
    UniqueFd const control(::open((std::string(cgroup) + "/cgroup.freeze").c_str(), O_WRONLY | O_CLOEXEC));
    // The guard holds a write lock on what it has frozen. Anybody can get a read lock, so that one is ignored.
    struct flock lock{};
    lock.l_type = F_WRLCK;
    if (!frozen && ::fcntl(control.get(), F_OFD_SETLK, &lock) != 0)
        if (::fcntl(control.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type == F_WRLCK) return false;
    return control && ::write(control.get(), frozen ? "1" : "0", 1) == 1;
}

// A cgroup that has been removed has no process that could write.
bool is_frozen_or_gone(std::string const& cgroup) {
    auto const events = os::read_file(cgroup + "/cgroup.events", 4096);
    return !events || events->find("frozen 1") != std::string::npos;
}

void thaw_listed(int list) {
    ::lseek(list, 0, SEEK_SET);
    if (auto const text = os::read_up_to(list, 1U << 20U))
        for (std::string_view const cgroup : split_lines(*text)) set_frozen(cgroup, false);
}

[[noreturn]] void be_thawer(int socket, std::string const& list_file) {
    ::setsid();  // The worker kills a job's whole process group.
    ::prctl(PR_SET_NAME, "job-thawer");
    ::dup2(socket, 0);
    for (int fd = 1; fd < 1024; ++fd) ::close(fd);
    int const list = ::open(list_file.c_str(), O_RDONLY);
    for (char state = pause_ends;;) {
        pollfd input{0, POLLIN, 0};
        int const ready = ::poll(&input, 1, state == pause_begins ? static_cast<int>(to_ms(longest_pause)) : -1);
        bool const has_ended = ready > 0 && ::recv(0, &state, 1, 0) != 1;
        if (ready == 0 || has_ended) thaw_listed(list);
        if (has_ended) ::_exit(0);
    }
}

}  // namespace

Freezer::Freezer(std::string list_file) : list_file_(std::move(list_file)) {
    if (UniqueFd const left = files::open_in(AT_FDCWD, list_file_, O_RDONLY)) thaw_listed(left.get());
    ::unlink(list_file_.c_str());  // The previous thawer must not see the new list.
    list_ = files::open_in(AT_FDCWD, list_file_, O_RDWR | O_CREAT | O_EXCL | O_APPEND);
    std::array<int, 2> ends{};
    if (!list_ || ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) files::fail_to("create", list_file_);
    thawer_ = UniqueFd(ends[0]);
    UniqueFd const theirs(ends[1]);
    thawer_process_ = ::fork();
    if (thawer_process_ < 0) files::fail_to("start a process for", list_file_);
    if (thawer_process_ == 0) be_thawer(theirs.get(), list_file_);
}

Freezer::~Freezer() {
    thawer_.reset();
    ::waitpid(thawer_process_, nullptr, 0);
}

bool Freezer::freeze(CgroupSet const& cgroups) {
    std::string list;
    for (std::string const& cgroup : cgroups) {
        auto const state = os::read_file(cgroup + "/cgroup.freeze", 16);
        // What another program has frozen stays frozen.
        if (!state || !state->starts_with('0')) continue;
        frozen_.insert(cgroup);
        list += cgroup + "\n";
    }
    if (!os::write_all(list_.get(), list)) files::fail_to("write", list_file_);
    // This is no Failure, so the job ends, and the next one has a thawer again.
    if (::send(thawer_.get(), &pause_begins, 1, MSG_NOSIGNAL | MSG_DONTWAIT) != 1)
        throw std::runtime_error("the process that thaws the services has ended");
    Instant const deadline = boot_now() + longest_pause / 2;
    for (std::string const& cgroup : frozen_) set_frozen(cgroup, true);
    while (!std::ranges::all_of(cgroups, is_frozen_or_gone)) {
        if (boot_now() > deadline) return false;
        std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
    return true;
}

bool Freezer::holds() const {
    return std::ranges::all_of(frozen_, is_frozen_or_gone);
}

void Freezer::thaw() {
    for (std::string const& cgroup : std::exchange(frozen_, {})) set_frozen(cgroup, false);
    if (::ftruncate(list_.get(), 0) == 0) ::send(thawer_.get(), &pause_ends, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace clusterd::copying
