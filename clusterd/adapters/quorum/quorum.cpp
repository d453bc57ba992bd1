#include "clusterd/adapters/quorum/quorum.hpp"

#include "clusterd/adapters/quorum/disk_process.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <deque>
#include <fcntl.h>
#include <map>
#include <mutex>
#include <sys/file.h>
#include <thread>
#include <unistd.h>

namespace clusterd {

namespace {

constexpr Duration reopen_every = std::chrono::milliseconds(250);
constexpr Duration lock_patience = std::chrono::milliseconds(250);  // a request waits so long for an older worker's end
char const replaced[] = "the third vote was replaced by another disk or witness";

}  // namespace

// Held for as long as I/O of this worker may be pending: by the worker, and by the process that makes the disk's system calls for it.
class QuorumDisk::Lock {
public:
    // Shared: a process at the disk keeps a lock for each disk (disk_process.hpp), and only an older version's worker is to be waited for.
    Lock(std::string path, bool shared) : path_(std::move(path)), kind_(shared ? LOCK_SH : LOCK_EX) {}

    Result<Done> hold(std::function<bool()> const& give_up) {
        std::lock_guard const guard(mutex_);
        if (held_) return Done{};
        if (!fd_) fd_.reset(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
        if (!fd_) return Error{"the lock file " + path_ + " can't be opened: " + std::strerror(errno)};
        for (Instant const until = boot_now() + lock_patience;;) {
            if (::flock(fd_.get(), kind_ | LOCK_NB) == 0) {
                held_ = true;
                return Done{};
            }
            if (errno != EWOULDBLOCK && errno != EINTR) return Error{"the lock file " + path_ + " can't be locked: " + std::strerror(errno)};
            if (give_up() || boot_now() >= until) break;
            std::this_thread::sleep_for(std::chrono::milliseconds(5));
        }
        return Error{"the third vote cannot be used yet: an older clusterd-worker on this node still holds " + path_ + " and may have pending I/O"};
    }

    int descriptor() {
        std::lock_guard const guard(mutex_);
        return fd_.get();
    }

    // One thread at a time at each disk, by whatever name it is reached.
    bool enter(StoreId disk, void const* who) {
        std::lock_guard const guard(mutex_);
        for (auto const& [other, at] : inside_)
            if (other != who && at == disk) return false;
        inside_[who] = disk;
        return true;
    }
    void leave(void const* who) {
        std::lock_guard const guard(mutex_);
        inside_.erase(who);
    }

private:
    std::string path_;
    int const kind_;
    std::mutex mutex_;
    UniqueFd fd_;
    bool held_ = false;
    std::map<void const*, StoreId> inside_;
};

struct QuorumDisk::State {
    State(Options o, std::shared_ptr<Lock> held)
        : options(std::move(o)),
          lock(held ? held : std::make_shared<Lock>(options.lock_dir + "/quorum.lock", !options.io_program.empty())),
          session({options.path, options.cluster, options.self, options.key, options.parse_config, opener(), options.clock,
                   options.io_program.empty() ? "" : options.lock_dir, held != nullptr, options.only_look}) {}

    // A witness on the network needs no process: what waits for it can be ended.
    DiskOpener opener() const {
        if (options.io_program.empty() || is_witness(options.path)) return options.opener;
        return in_own_process(options.io_program, [held = lock] { return held->descriptor(); });
    }

    Options const options;
    std::shared_ptr<IoThread::Back> back;

    // Only the loop's: the answers that are still to come, as they are if they never do.
    std::deque<Event> owed;
    std::function<void(Result<Done>)> sealed;

    std::shared_ptr<Lock> const lock;
    // Only the I/O thread's:
    DiskSession session;
    Instant next_open = long_ago;
    std::string last_open_error;

    // Everybody's:
    mutable std::mutex mutex;
    Uuid expected{};
    LatencyHistogram cycles, reads;
    QuorumState result = QuorumState::none;
    std::string message, warning;
    DiskFault fault = DiskFault::other;
    Error refusal = {};
    bool last_slow = false;
    bool only_writes_fail = false;

    void report(Event event) {
        back->post([this, event = std::move(event)] {
            owed.pop_front();
            options.on_event(event);
        });
    }

    // The lock, then the disk; after a failure not again before reopen_every is over.
    Result<Done> ready() {
        auto opened = open();
        if (opened && !session.only_looks() && !lock->enter(session.disk(), this)) return Error{options.path + " cannot be used yet: a request to the same storage under another path is still pending"};
        if (back->closed()) return Error{replaced};  // it hung, and what it was to write is old
        return opened;
    }

    Result<Done> open() {
        if (auto const held = lock->hold([this] { return back->closed(); }); !held) return held;
        {
            std::lock_guard const guard(mutex);
            session.expect(expected);
        }
        if (session.is_open()) return Done{};
        if (boot_now() < next_open) return Error{last_open_error};
        auto const opened = session.open();
        if (!opened) {
            next_open = boot_now() + reopen_every;
            last_open_error = opened.error();
            return opened;
        }
        std::lock_guard const guard(mutex);
        warning = session.facts()->warning;
        return Done{};
    }

    event::DiskReadDone read(std::uint64_t id, ReadExtras extras) {
        event::DiskReadDone done;
        done.id = id;
        auto usable = ready();
        if (usable && extras.accept_older) usable = session.accept_older_contents();
        Instant const began = options.clock();
        auto const slots = usable ? session.read_slots() : Result<DiskSession::Slots>(usable.failure());
        Duration const taken = options.clock() - began;
        done.ok = bool(slots);
        if (slots) {
            done.own = slots->own;
            done.peer = slots->peer;
            done.disk = slots->disk;
            done.cluster = slots->cluster;
            bool const tests = (extras.test_write || session.writes_fail()) && !session.only_looks();
            if (auto const writable = tests ? session.test_write() : session.boot_wait_is_over(); !writable) done.error = writable.error();
        } else {
            done.error = slots.error();
            if (session.went_back()) done.disk = session.disk();
        }
        done.started = options.clock() - taken;  // The latency that the core calculates is that of the read alone.
        note(done.ok && done.error.empty(), done.error, taken, &reads);
        return done;
    }

    void note(bool ok, std::string const& error, Duration taken, LatencyHistogram* histogram) {
        std::lock_guard const guard(mutex);
        message = error;
        last_slow = ok && taken > options.slow;
        if (!ok) fault = session.fault();
        refusal = ok ? Error{} : session.refusal();
        only_writes_fail = !ok && session.only_writes_fail();
        if (!ok) result = session.uninitialised() ? QuorumState::uninitialised : QuorumState::failed;
        else result = last_slow ? QuorumState::slow : QuorumState::ok;
        if (last_slow) message = "the last request took " + std::to_string(to_ms(taken)) + " ms";
        if (ok && histogram) histogram->add(taken);
    }
};

QuorumDisk::QuorumDisk(Options options, Loop& loop) : QuorumDisk(std::move(options), loop, std::shared_ptr<Lock>()) {}

QuorumDisk::QuorumDisk(Options options, Loop& loop, QuorumDisk const& other) : QuorumDisk(std::move(options), loop, other.state_->lock) {}

QuorumDisk::QuorumDisk(Options options, Loop& loop, std::shared_ptr<Lock> lock)
    : state_(std::make_shared<State>(std::move(options), std::move(lock))), thread_("quorum-disk", loop, std::chrono::milliseconds(200), true) {
    state_->back = thread_.back();
    enqueue([](State& s) {  // so that status tells at once what is wrong with it
        auto const opened = s.ready();
        if (!opened) s.note(false, opened.error(), {}, nullptr);
    });
}

template <class Job>
void QuorumDisk::enqueue(Job job) {
    thread_.run([state = state_, job = std::move(job)] {
        job(*state);
        state->lock->leave(state.get());
    });
}

void QuorumDisk::use() {
    enqueue([](State& s) { s.session.use(); });
}

void QuorumDisk::encrypt() {
    enqueue([](State& s) { s.session.encrypt(); });
}

void QuorumDisk::let_go() {
    thread_.let_go();
    for (auto const& event : std::exchange(state_->owed, {})) state_->options.on_event(event);
    if (auto const sealed = std::exchange(state_->sealed, nullptr)) sealed(Error{replaced});
    thread_.run([state = std::move(state_)] {});  // its last owner waits until clusterd-disk has closed the old disk: that is for the old thread
}

void QuorumDisk::set_expected_uuid(Uuid const& cluster) {
    std::lock_guard const guard(state_->mutex);
    state_->expected = cluster;
}

void QuorumDisk::cycle(std::uint64_t id, Slot const& mine) {
    state_->owed.push_back(event::CycleDone{.id = id, .ok = false, .error = replaced});
    enqueue([id, mine](State& s) {
        event::CycleDone done;
        done.id = id;
        done.started = s.options.clock();
        auto const ready = s.ready();
        auto const peer = ready ? s.session.cycle(mine, done.started) : Result<Slot>(Error{ready.error()});
        done.ok = bool(peer);
        if (peer) done.peer = *peer;
        else done.error = peer.error();
        s.note(done.ok, done.error, s.options.clock() - done.started, &s.cycles);
        s.report(std::move(done));
    });
}

void QuorumDisk::read(std::uint64_t id, ReadExtras extras) {
    state_->owed.push_back(event::DiskReadDone{.id = id, .ok = false, .error = replaced});
    enqueue([id, extras](State& s) {
        auto done = s.read(id, extras);
        bool const is_routine = extras.test_write && done.ok && done.error.empty() && !s.session.only_looks();
        s.report(std::move(done));
        if (is_routine) (void)s.session.replace_clear_text();  // After a failure, the next routine read tries again.
    });
}

void QuorumDisk::test_write(std::function<void()> done) {
    enqueue([done = std::move(done)](State& s) {
        // It does not read the slots, because only a read that the core sees may make a new disk writable.
        if (s.session.is_open() && s.session.may_write_at_all())
            if (auto const tested = s.session.test_write(); !tested) s.note(false, tested.error(), {}, nullptr);
        s.back->post(done);
    });
}

void QuorumDisk::store_decision(std::uint64_t id, DecisionPtr decision, std::uint8_t area) {
    state_->owed.push_back(event::DiskDecisionStored{.id = id, .ok = false, .area = area, .error = replaced});
    enqueue([id, decision = std::move(decision), area](State& s) {
        Instant const began = s.options.clock();
        auto ready = s.ready();
        if (ready && !decision) ready = Error{"no cluster state to store on the quorum disk"};
        auto const stored = ready ? s.session.store_decision(*decision, area) : ready;
        event::DiskDecisionStored done{id, bool(stored), area, stored ? "" : stored.error()};
        s.note(done.ok, done.error, s.options.clock() - began, nullptr);
        s.report(std::move(done));
    });
}

void QuorumDisk::load_decisions(std::uint64_t id, DecisionId known) {
    state_->owed.push_back(event::DiskDecisionsLoaded{.id = id, .ok = false, .error = replaced});
    enqueue([id, known](State& s) {
        Instant const began = s.options.clock();
        auto const ready = s.ready();
        auto const newest = ready ? s.session.load_decisions(known) : Result<DecisionPtr>(Error{ready.error()});
        event::DiskDecisionsLoaded done{id, bool(newest), newest ? *newest : nullptr, newest ? "" : newest.error()};
        s.note(done.ok, done.error, s.options.clock() - began, nullptr);
        s.report(std::move(done));
    });
}

void QuorumDisk::use_keys(KeyRing const& keys, std::function<void(Result<Done>)> sealed) {
    enqueue([keys](State& s) { s.session.use(keys); });
    if (keys.stage != KeyStage::changed) return sealed(Done{});
    state_->sealed = std::move(sealed);
    reseal(0);
}

void QuorumDisk::reseal(int part) {
    enqueue([this, part](State& s) {
        auto const ready = s.ready();
        auto const done = ready ? s.session.reseal(part) : ready;
        s.back->post([this, part, done] {
            if (done && part + 1 < DiskSession::reseal_parts) return reseal(part + 1);
            if (auto const sealed = std::exchange(state_->sealed, nullptr)) sealed(done);
        });
    });
}

QuorumHealth QuorumDisk::health() const {
    QuorumHealth health;
    if (auto const since = thread_.busy_since()) health.in_flight = boot_now() - *since;
    std::lock_guard const guard(state_->mutex);
    health.state = state_->result;
    health.message = state_->message;
    health.warning = state_->warning;
    health.fault = state_->fault;
    health.refusal = state_->refusal;
    health.only_writes_fail = state_->only_writes_fail;
    if (!health.in_flight || *health.in_flight <= state_->options.slow) return health;
    bool const hung = *health.in_flight > state_->options.hung;
    if (hung) health.fault = DiskFault::unreachable, health.only_writes_fail = false;
    if (hung || health.state == QuorumState::ok) {
        health.state = hung ? QuorumState::failed : QuorumState::slow;
        health.message = "the " + disk_or_witness(state_->options.path) + " " + state_->options.path + " has not responded for " + std::to_string(to_ms(*health.in_flight)) + " ms";
    }
    return health;
}

LatencyStats QuorumDisk::latency() const {
    std::lock_guard const guard(state_->mutex);
    return state_->cycles.stats();
}
LatencyStats QuorumDisk::read_latency() const {
    std::lock_guard const guard(state_->mutex);
    return state_->reads.stats();
}

}  // namespace clusterd
