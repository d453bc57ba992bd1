// The worker's one notion of "something on this machine has changed", for the readiness checks, the self-check, the comparison
// and the trials.
//
// Changes of watched files and of mounts arrive as events. Listening ports and the kernel's settings have none, so one reading
// stamps them regularly for all subscribers, together with the paths that the subscribers name. No program is started for that.
#pragma once

#include "clusterd/duties/scheduler.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/inotify.hpp"

#include <optional>

namespace clusterd {

class MachineChanges {
public:
    static constexpr Duration reading_interval = std::chrono::seconds(20);

    struct Interest {
        bool events = false;  // Those of the watched files and of the mounts.
        bool ports = false;
    };

    // It must not outlive the MachineChanges. `changed` must not destroy a subscription.
    class Subscription {
    public:
        Subscription(MachineChanges& changes, Interest interest, std::function<void()> changed);
        ~Subscription();
        Subscription(Subscription const&) = delete;
        Subscription& operator=(Subscription const&) = delete;

        // Asks for a call when the sum of the paths' machine::stamp_of() differs from `stamp`.
        void expect(std::vector<std::string> paths, std::uint32_t stamp);

    private:
        friend class MachineChanges;
        MachineChanges& changes_;
        Interest interest_;
        std::function<void()> changed_;
        std::shared_ptr<std::vector<std::string> const> paths_;
        std::uint32_t stamp_ = 0;
    };

    MachineChanges(Loop& loop, Scheduler& scheduler);

    // Jobs add the watches to this inotify instance, because that reads the disk. It is never closed, because that can block.
    int watches() const { return inotify_.fd(); }
    // While this is off, events of files wake nobody. An owner's files may change all the time.
    void listen_to_files(bool wanted);
    bool has_untold_events() const { return first_event_ != forever; }
    void read_now() { reading_.run_within(Duration{0}); }

private:
    using PathStamps = std::vector<std::pair<std::shared_ptr<std::vector<std::string> const>, std::uint32_t>>;

    void await_files();
    void drain_files();
    void note_event();
    void read();
    void tell(PathStamps const& stamps, std::size_t ports);

    Loop& loop_;
    std::vector<Subscription*> subscriptions_;
    os::Inotify inotify_;
    UniqueFd mounts_, mount_events_;
    Instant first_event_ = forever;  // Since the subscribers were last told.
    std::optional<std::size_t> ports_;
    std::unique_ptr<IoThread> thread_;  // It exists during a reading.
    ScheduledTask reading_;
    Loop::HandlePtr files_readable_, mounts_readable_, pause_, quiet_;
};

}  // namespace clusterd
