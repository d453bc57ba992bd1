#include "clusterd/adapters/copies/sending/moment_sender.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <random>

namespace clusterd::copying {
namespace {

using std::chrono::seconds;

constexpr Duration examine_all_every = seconds(60), search_writers_every = seconds(15), writer_is_remembered = seconds(60);
// After a longer pass, much has changed again, and another pass shortens the pause.
constexpr Duration short_pass = std::chrono::milliseconds(300);
constexpr int most_passes = 3;

std::uint64_t random_seed() {
    std::random_device random("/dev/urandom");
    return std::uint64_t{random()} << 32U | random();
}

OpenWriters united(OpenWriters first, OpenWriters second) {
    first.mapped.merge(second.mapped);
    first.open.merge(second.open);
    first.processes.merge(second.processes);
    return first;
}

struct Thawing {
    Freezer& freezer;
    ~Thawing() { freezer.thaw(); }
};

}  // namespace

MomentSender::MomentSender(Means means, std::set<std::string> const& homes)
    : means_(std::move(means)),
      seed_(random_seed()),
      outbox_(means_.homes.directory(), [this](RecordsCall const& call) { ask(call); }),
      index_(means_.homes.directory(), seed_,
             {[this](Record const& record) { outbox_.add(record); },
              [this](int fd, std::string const& path) { watch_.watch(fd, path); }, means_.proceed},
             means_.homes.numeric()) {
    ask(OpenCall{homes, seed_});
    for (auto part = ask(ListCall{}); !part.empty(); part = ask(ListCall{})) index_.receive(part);
    for (std::string const& home : homes) {
        roots_[home] = means_.homes.root_inode(home);
        file_counts_[home] = index_.regular_files_in(home);
    }
}

MomentSender::Round MomentSender::send_moment(std::set<std::string> const& closed) {
    check_roots();
    Instant began = boot_now();
    // Only a file that the index has is looked for among the open ones, so a first pass must come before that search.
    if (examined_all_ == long_ago) pass({}, true);
    if (began - searched_writers_ > search_writers_every) learn_other_writers();
    std::set<pid_t> processes = Cgroups::processes_in(cgroups_to_pause());
    processes.insert(other_writers_.begin(), other_writers_.end());
    OpenWriters const writers = writers_among(processes);
    OpenWriters const known = united(std::exchange(last_writers_, writers), writers);
    Instant pass_began = boot_now();
    bool const is_quiet = pass(known, closed != closed_ || began - examined_all_ > examine_all_every);
    if (is_quiet && outbox_.records_so_far() == committed_records_) {
        commit(began, closed);
        return {.moment = began};
    }
    if (searched_writers_ < began) learn_other_writers();
    for (int passes = 1; passes < most_passes; ++passes) {
        outbox_.flush();
        if (boot_now() - pass_began < short_pass) break;
        pass_began = boot_now();
        pass(known);
    }
    Round round = pass_in_pause(known);
    outbox_.flush();
    if (round.moment) commit(*round.moment, closed);
    return round;
}

void MomentSender::check_roots() const {
    for (auto const& [home, inode] : roots_)
        if (means_.homes.root_inode(home) != inode || inode == 0)
            throw Failure(means_.homes.path_of(root_of_home(home)) + " was removed or replaced");
}

OpenWriters MomentSender::writers_among(std::set<pid_t> const& processes) {
    return find_open_writers(processes, index_.file_devices(), [this](ino_t inode) { return index_.path_of(inode) != nullptr; });
}

CgroupSet MomentSender::cgroups_to_pause() const {
    CgroupSet cgroups = means_.cgroups.of_resources();
    for (auto const& [cgroup, seen] : other_cgroups_) cgroups.insert(cgroup);
    return cgroups;
}

// Containers, cron jobs and an operator's programs count as the application while they have one of its files open for writing.
void MomentSender::learn_other_writers() {
    searched_writers_ = boot_now();
    other_writers_ = writers_among(numbered_entries("/proc")).processes;
    for (std::string const& cgroup : means_.cgroups.of_processes(other_writers_)) other_cgroups_[cgroup] = searched_writers_;
    std::erase_if(other_cgroups_, [this](auto const& each) { return searched_writers_ - each.second > writer_is_remembered; });
}

bool MomentSender::pass(OpenWriters const& writers, bool examines_all) {
    std::uint64_t const before = outbox_.records_so_far();
    ChangeWatch::Changes changes = watch_.take();
    for (std::string const& path : index_.take_unread()) changes.paths.try_emplace(path, Depth::path);
    if (examines_all || !changes.is_complete) {
        examined_all_ = boot_now();
        for (auto const& [home, inode] : roots_) changes.paths[root_of_home(home)] = Depth::tree;
    }
    for (auto const& [path, depth] : changes.paths) index_.refresh(path, depth);
    for (auto const& [inodes, depth] : {std::pair(&writers.mapped, Depth::path), std::pair(&writers.open, Depth::stamps)})
        for (ino_t const inode : *inodes)
            if (std::string const* const path = index_.path_of(inode); path != nullptr && !changes.paths.contains(*path))
                index_.refresh(std::string(*path), depth);
    index_.refresh_side_effects();
    return outbox_.records_so_far() == before && !index_.has_unread();
}

// A writer that is not paused is noticed by a further pass, which must find nothing.
MomentSender::Round MomentSender::pass_in_pause(OpenWriters const& known) {
    CgroupSet const cgroups = cgroups_to_pause();
    outbox_.hold();
    Thawing const thawing{means_.freezer};
    Instant const began = boot_now();
    auto const without_moment = [began](char const* why) { return Round{.obstacle = why, .pause = boot_now() - began}; };
    if (!means_.freezer.freeze(cgroups)) return without_moment("a process that writes to the files waits too long for its disk");
    std::set<pid_t> const paused = Cgroups::processes_in(cgroups);
    std::set<pid_t> running;
    std::ranges::set_difference(other_writers_, paused, std::inserter(running, running.end()));
    OpenWriters const unpaused = writers_among(running);
    last_writers_ = united(writers_among(paused), unpaused);
    pass(united(known, last_writers_));
    for (int passes = 0; passes < most_passes; ++passes) {
        bool const is_quiet = pass(unpaused);
        if (!means_.freezer.holds())
            return without_moment("so much data changes all the time that it cannot be compared in a pause of 1 s");
        if (is_quiet) return {.moment = began, .pause = boot_now() - began};
    }
    return without_moment("a program that cannot be paused keeps writing to the files, or has a lease on one");
}

void MomentSender::commit(Instant moment, std::set<std::string> const& closed) {
    constexpr std::size_t many_files = 100;
    check_roots();
    CommitCall call{.age_ms = to_ms(boot_now() - moment), .closed = closed};
    for (auto& [home, count] : file_counts_) {
        if (outbox_.records_so_far() == committed_records_) break;
        std::size_t const before = std::exchange(count, index_.regular_files_in(home));
        if ((before > 0 && count == 0) || (before >= many_files && count < before / 2)) call.emptied.insert(home);
    }
    ask(call);
    index_.end_moment();
    committed_records_ = outbox_.records_so_far();
    closed_ = closed;
}

}  // namespace clusterd::copying
