#include "clusterd/programs/worker/standby/machine_changes.hpp"

#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/net/sockets.hpp"

#include <fcntl.h>
#include <sys/epoll.h>
#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// Subscribers are told when the events have stopped for the first time, or have gone on for the second.
constexpr Duration quiet_after_events = std::chrono::seconds(2), longest_run_of_events = std::chrono::seconds(10);
constexpr Duration between_file_events = std::chrono::milliseconds(500);

std::size_t stamp_of_listening_ports() {
    constexpr int first_assigned_port = 32768;
    std::size_t stamp = 0;
    for (net::SocketEntry const& each : net::listening_sockets())
        if (each.port < first_assigned_port)
            stamp += std::hash<std::string>()(format_address(each.address) + std::to_string(each.port));
    return stamp;
}

}  // namespace

MachineChanges::Subscription::Subscription(MachineChanges& changes, Interest interest, std::function<void()> changed)
    : changes_(changes), interest_(interest), changed_(std::move(changed)) {
    changes_.subscriptions_.push_back(this);
}

MachineChanges::Subscription::~Subscription() {
    std::erase(changes_.subscriptions_, this);
}

void MachineChanges::Subscription::expect(std::vector<std::string> paths, std::uint32_t stamp) {
    paths_ = std::make_shared<std::vector<std::string>>(std::move(paths));
    stamp_ = stamp;
}

// The mount table signals a change as urgent data, and only once. An epoll instance passes that on to the loop.
MachineChanges::MachineChanges(Loop& loop, Scheduler& scheduler)
    : loop_(loop),
      mounts_(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC)),
      mount_events_(::epoll_create1(EPOLL_CLOEXEC)),
      reading_(scheduler, {.interval = reading_interval}, [this] { read(); }) {
    reading_.run_within(Duration{0});
    epoll_event wanted{};
    wanted.events = EPOLLIN | EPOLLET;
    if (::epoll_ctl(mount_events_.get(), EPOLL_CTL_ADD, mounts_.get(), &wanted) != 0) return;
    ::epoll_wait(mount_events_.get(), &wanted, 1, 0);
    mounts_readable_ = loop_.on_readable(mount_events_.get(), [this] {
        if (epoll_event event{}; ::epoll_wait(mount_events_.get(), &event, 1, 0) > 0) note_event();
    });
}

void MachineChanges::listen_to_files(bool wanted) {
    if (!wanted) {
        files_readable_.reset();
        pause_.reset();
    } else if (inotify_ && !files_readable_ && !pause_) {
        drain_files();
        await_files();
    }
}

void MachineChanges::await_files() {
    files_readable_ = loop_.on_readable(inotify_.fd(), [this] {
        pause_ = loop_.at(loop_.now().mono + between_file_events, [this] { await_files(); });
        drain_files();
        note_event();
        files_readable_.reset();
    });
}

void MachineChanges::drain_files() {
    for (int round = 0; round < 32 && inotify_.read([](os::Inotify::Event const&) {}) > 0;) ++round;
}

void MachineChanges::note_event() {
    Instant const now = loop_.now().mono;
    first_event_ = std::min(first_event_, now);
    quiet_ = loop_.at(std::min(now + quiet_after_events, first_event_ + longest_run_of_events), [this] {
        first_event_ = forever;
        read_now();
        for (Subscription const* const each : subscriptions_)
            if (each->interest_.events) each->changed_();
    });
}

void MachineChanges::read() {
    PathStamps stamps;
    for (Subscription const* const each : subscriptions_)
        if (each->paths_) stamps.emplace_back(each->paths_, 0);
    thread_ = std::make_unique<IoThread>("changes", loop_, Duration{0});
    thread_->run([this, back = thread_->back(), stamps]() mutable {
        for (auto& [paths, stamp] : stamps)
            for (std::string const& path : *paths) stamp += machine::stamp_of(path);
        back->post([this, stamps, ports = stamp_of_listening_ports()] { tell(stamps, ports); });
    });
}

void MachineChanges::tell(PathStamps const& stamps, std::size_t ports) {
    thread_.reset();
    reading_.finish();
    bool const other_ports = std::exchange(ports_, ports).value_or(ports) != ports;
    for (Subscription const* const each : subscriptions_) {
        auto const differs = [each](auto const& read) { return read.first == each->paths_ && read.second != each->stamp_; };
        if ((other_ports && each->interest_.ports) || std::ranges::any_of(stamps, differs)) each->changed_();
    }
}

}  // namespace clusterd
