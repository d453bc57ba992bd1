// The quorum disk as the daemon uses it: requests are queued to a thread of its own, answers come back as events on the loop.
// The shell makes one per worker; quorum/session.hpp does the work.
//
// It promises: `started` of a cycle is a moment before the write began; no I/O before the flock that says that no older worker's
// I/O can be pending; no call here ever blocks, whatever the disk does; each request is answered once, in order.
#pragma once

#include "clusterd/core/membership/vote_memory.hpp"
#include "clusterd/core/model/latency.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/adapters/quorum/session.hpp"
#include "clusterd/platform/loop/io_thread.hpp"

namespace clusterd {

struct QuorumHealth {
    QuorumState state = QuorumState::none;  // none: not yet looked at
    std::string message;                    // why, and which command to run; empty when ok
    std::string warning;                    // it works, but isn't as it should be (no O_DIRECT)
    std::optional<Duration> in_flight;      // how long the request under way has been waiting
    DiskFault fault = DiskFault::other;     // Why the state is `failed`.
    bool only_writes_fail = false;
    Error refusal = {};  // If the witness refuses this node: `message` without its next step.
};

class QuorumDisk {
public:
    struct Options {
        std::string path, cluster;
        NodeIndex self = NodeIndex::a;
        Key key;                 // the cluster's
        std::string lock_dir;    // holds quorum.lock: a local directory of this node's, made by the caller
        ParseConfig parse_config;  // called on the disk's thread
        std::function<void(Event)> on_event;  // called on the loop; never after the QuorumDisk is gone
        Duration slow = std::chrono::milliseconds(100);  // a request that took, or takes, longer: state slow
        Duration hung = std::chrono::milliseconds(1000); // is under way for longer: state failed
        DiskOpener opener = open_disk;
        std::string io_program;  // clusterd-disk, which makes a disk's system calls instead of `opener` (disk_process.hpp). Empty: none
        std::function<Instant()> clock = boot_now;
        bool only_look = false;  // it is to be read, no more, before use(): it may be the very disk that is used under another name
    };
    QuorumDisk(Options options, Loop& loop);
    // Beside another one, whose place it may take. Nothing is written before read() has told which disk this is, nor while a request of `other` is
    // pending at the very same disk.
    QuorumDisk(Options options, Loop& loop, QuorumDisk const& other);
    void use();  // what was only looked at: from now on it is as if it had just been made
    // Its last call, and it may hang: what is owed is answered as failed, and the I/O under way may go on for as long as it likes.
    void let_go();

    // All zero (the start): any disk with the right cluster name.
    void set_expected_uuid(Uuid const& cluster);

    void cycle(std::uint64_t id, Slot const& mine);                                       // -> event::CycleDone
    void read(std::uint64_t id, ReadExtras extras = {});                                  // -> event::DiskReadDone
    void store_decision(std::uint64_t id, DecisionPtr decision, std::uint8_t area);       // -> event::DiskDecisionStored
    void load_decisions(std::uint64_t id, DecisionId known = {});                                                // -> event::DiskDecisionsLoaded

    void encrypt();  // see DiskSession

    // Writes the scratch record now. When `done` is called on the loop, health() has the result.
    void test_write(std::function<void()> done);

    // From now on: these keys. `sealed` is called, on the loop, once all that this node has on the disk is sealed with `keys.key`, or with why not.
    void use_keys(KeyRing const& keys, std::function<void(Result<Done>)> sealed);

    QuorumHealth health() const;
    LatencyStats latency() const;       // of whole cycles that succeeded
    LatencyStats read_latency() const;  // of reads of both slots that succeeded: all that a joined node does

private:
    class Lock;
    struct State;
    QuorumDisk(Options options, Loop& loop, std::shared_ptr<Lock> lock);
    std::shared_ptr<State> state_;  // before the thread: jobs share it
    IoThread thread_;
    template <class Job>
    void enqueue(Job job);
    void reseal(int part);
};

}  // namespace clusterd
