#include "clusterd/features/data/machine/copies/sending/moment_sender.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <random>

namespace clusterd::copying {
namespace {

using std::chrono::seconds;

constexpr Duration examine_all_every = seconds(60), search_writers_every = seconds(15), writer_is_remembered = seconds(60);
constexpr Duration prove_every = std::chrono::minutes(10);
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

MomentSender::MomentSender(Means means, std::set<std::string> const& homes, std::optional<Fingerprints> const& expected)
    : means_(std::move(means)),
      seed_(expected ? expected->seed : random_seed()),
      differences_(begin_series(homes)),
      outbox_(means_.homes.directory(), [this](RecordsCall const& call) { ask(call); }),
      index_(means_.homes, seed_,
             {[this](Record const& record) {
                  if (record.kind >= RecordKind::set) changed_homes_.insert(record.path.substr(0, record.path.find('/')));
                  outbox_.add(record);
              },
              [this](int fd, std::string const& path) { watch_.watch(fd, path); }, means_.proceed}) {
    for (auto part = ask(ListCall{}); !part.empty(); part = ask(ListCall{})) index_.receive(part);
    for (std::string const& home : homes) {
        roots_[home] = means_.homes.root_inode(home);
        shrinkage_.emplace(home, index_.regular_files_in(home));
    }
    if (!expected) return;
    std::map<std::string, std::uint64_t> differing;
    std::ranges::set_symmetric_difference(expected->by_path, index_.fingerprints(), std::inserter(differing, differing.end()));
    for (auto const& [path, fingerprint] : differing) note_difference(path);
}

std::set<std::string> MomentSender::begin_series(std::set<std::string> const& homes) {
    CopyHistory& history = means_.history;
    BeginCall call{{homes, seed_}};
    for (std::string const& home : homes) {
        if (history.is_behind(home)) throw WentBackwards();
        call.positions[home] = history.position(home);
        call.known[home] = history.known(home);
    }
    StandbyHistory const standby = ask(call);
    std::set<std::string> behind;
    for (std::string const& home : homes) {
        history.learn(home, position_in(standby.known, home));
        if (history.is_behind(home)) throw WentBackwards();
        if (standby.behind.contains(home)) behind.insert(root_of_home(home));
    }
    return behind;
}

// Either node may have the right version.
void MomentSender::note_difference(std::string const& path) {
    differences_.insert(path);
    means_.history.set_unbroken(home_of_path(path), false);
}

void MomentSender::prove_next_moment() {
    proved_ = examined_all_ = long_ago;
}

MomentSender::Round MomentSender::send_moment(std::set<std::string> const& closed, bool may_pause) {
    check_roots();
    Instant began = boot_now();
    // Only a file that the index has is looked for among the open ones, so a first pass must come before that search.
    if (examined_all_ == long_ago) pass({}, true);
    if (searched_writers_ == long_ago) search_all_processes();
    if (began - searched_writers_ > search_writers_every) use_shared_search();
    OpenWriters const known = present_writers();
    Instant pass_began = boot_now();
    bool const is_quiet = pass(known, closed != closed_ || began - examined_all_ > examine_all_every);
    if (is_quiet && outbox_.records_so_far() == committed_records_) {
        commit(began, closed);
        return {.moment = began};
    }
    if (searched_writers_ < began) search_all_processes();
    for (int passes = 1; passes < most_passes; ++passes) {
        outbox_.flush();
        if (boot_now() - pass_began < short_pass) break;
        pass_began = boot_now();
        pass(known);
    }
    Round round{.obstacle = "so much data changes all the time that the programs cannot be paused often enough"};
    // Writes that have ended need no pause.
    if (Instant const moment = boot_now(); may_pause)
        round = pass_in_pause(known);
    else if (pass(present_writers()))
        round = {.moment = moment};
    outbox_.flush();
    if (round.moment) commit(*round.moment, closed);
    return round;
}

void MomentSender::check_roots() const {
    for (auto const& [home, inode] : roots_) {
        if (means_.history.is_behind(home)) throw WentBackwards();
        if (means_.homes.root_inode(home) != inode || inode == 0)
            throw Failure(means_.homes.path_of(root_of_home(home)) + " was removed or replaced");
    }
}

OpenWriters MomentSender::present_writers() {
    std::set<pid_t> processes = Cgroups::processes_in(cgroups_to_pause());
    processes.insert(other_writers_.begin(), other_writers_.end());
    OpenWriters const writers = writers_among(processes);
    return united(std::exchange(last_writers_, writers), writers);
}

OpenWriters MomentSender::writers_among(std::set<pid_t> const& processes) {
    return find_open_writers(processes, index_.file_devices(), [this](ino_t inode) { return index_.path_of(inode) != nullptr; });
}

CgroupSet MomentSender::cgroups_to_pause() const {
    CgroupSet cgroups = means_.cgroups.of_resources();
    for (auto const& [cgroup, seen] : other_cgroups_) cgroups.insert(cgroup);
    return cgroups;
}

void MomentSender::search_all_processes() {
    learn_other_writers(numbered_entries("/proc"), boot_now());
}

void MomentSender::use_shared_search() {
    MachineWriters const all = writers_of_machine(index_.file_devices(), boot_now() - search_writers_every);
    std::set<pid_t> candidates;
    for (auto const& [process, inode] : all.files)
        if (index_.path_of(inode) != nullptr) candidates.insert(process);
    learn_other_writers(candidates, all.searched);
}

// Containers, cron jobs and an operator's programs count as the application while they have one of its files open for writing.
void MomentSender::learn_other_writers(std::set<pid_t> const& candidates, Instant searched) {
    searched_writers_ = searched;
    other_writers_ = writers_among(candidates).processes;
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

MomentCall MomentSender::describe_moment(std::set<std::string> const& closed) {
    CopyHistory& history = means_.history;
    for (auto const& [inode, path] : index_.take_unexplained())
        if (!last_writers_.mapped.contains(inode)) note_difference(path);
    bool const is_proof = boot_now() - proved_ > prove_every;
    if (is_proof) proved_ = boot_now();
    MomentCall call{{.closed = closed}};
    for (auto& [home, shrinkage] : shrinkage_) {
        bool const has_changed = changed_homes_.erase(home) > 0;
        auto const verdict = shrinkage.take(boot_now(), has_changed ? index_.regular_files_in(home) : shrinkage.files());
        if (verdict != Shrinkage::Verdict::none) call.shrinking.insert(home);
        if (verdict == Shrinkage::Verdict::emptied) call.commit.emptied.insert(home);
        // No application has made a change after the handover, so it may be the first part of a restore.
        if (has_changed && closed.contains(home) && means_.homes.state_of(home).origin == CopyOrigin::handed_over)
            history.set_unbroken(home, false);
        call.positions[home] = has_changed || is_proof ? history.advance(home) : history.known(home);
        if (!history.is_unbroken(home)) call.broken.insert(home);
    }
    return call;
}

void MomentSender::commit(Instant moment, std::set<std::string> const& closed) {
    check_roots();
    MomentCall call = describe_moment(closed);
    call.commit.age_ms = to_ms(boot_now() - moment);
    for (std::string const& path : ask(call)) index_.note_incomplete(path);
    for (auto const& [home, position] : call.positions) means_.history.remember(home, position);
    for (std::string const& home : call.broken) means_.history.set_unbroken(home, true);
    index_.end_moment();
    committed_records_ = outbox_.records_so_far();
    closed_ = closed;
}

}  // namespace clusterd::copying
