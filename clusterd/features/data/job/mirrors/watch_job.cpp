#include "clusterd/core/copies/standby_cost.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/half_growth.hpp"
#include "clusterd/features/data/job/mirrors/half_release.hpp"
#include "clusterd/features/data/job/mirrors/own_suspension.hpp"
#include "clusterd/features/data/job/mirrors/preconditions.hpp"
#include "clusterd/features/data/job/mirrors/settings_refresh.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/data/job/storage_probes.hpp"
#include "clusterd/features/data/model/messages/mirror_watch.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_commands.hpp"

#include <fmt/ranges.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <array>

namespace clusterd::mirrors {
namespace {

constexpr unsigned drbd_major_number = 147;
constexpr Duration write_sample_pace = std::chrono::milliseconds(200);
constexpr Duration unsettled_look_pace = std::chrono::seconds(1), settled_look_pace = std::chrono::seconds(10);
constexpr Duration settings_refresh_pace = std::chrono::minutes(1);

// `drbdsetup events2` prints a line for each change. The lines say when to look. Only a split brain leaves no trace in the state.
class DrbdEvents {
public:
    int fd() const { return output_ ? output_.get() : -1; }

    // Without the module, the program would try to load it.
    void start(std::string const& mirror) {
        std::array<int, 2> ends{};
        if (output_ || ::access("/proc/drbd", F_OK) != 0 || ::pipe2(ends.data(), O_CLOEXEC) != 0) return;
        output_ = UniqueFd(ends[0]);
        UniqueFd const input(ends[1]);
        auto started = os::ChildProcess::start({.argv = {"drbdsetup", "events2", mirror},
                                                .program = find_program("drbdsetup"),
                                                .descriptors = {{0, os::null_device}, {1, ends[1]}, {2, os::null_device}},
                                                .parent_death_signal = SIGKILL});
        if (started) process_ = std::move(*started);
    }

    // Call it when fd() is readable.
    bool has_news() {
        std::array<char, 16384> lines{};
        if (ssize_t const length = ::read(fd(), lines.data(), lines.size()); length > 0) {
            constexpr std::string_view report = " helper:split-brain\n";
            unsearched_.append(lines.data(), static_cast<std::size_t>(length));
            has_seen_split_ = has_seen_split_ || unsearched_.find(report) != std::string::npos;
            unsearched_.erase(0, unsearched_.size() - std::min(unsearched_.size(), report.size() - 1));
            return true;
        }
        output_.reset();
        process_ = {};
        return false;
    }

    bool has_seen_split() const { return has_seen_split_; }
    void forget_split() { has_seen_split_ = false; }

private:
    UniqueFd output_;
    os::ChildProcess process_;
    std::string unsearched_;  // A read may end within a line.
    bool has_seen_split_ = false;
};

class MirrorWatch {
public:
    MirrorWatch(JobChannel& channel, MirrorOrder const& first)
        : channel_(channel), mirror_(first.mirror), release_(first.mirror, first.state_directory), suspension_(first.mirror) {
        obey(first.act);
    }

    void watch_once() {
        while (auto const line = channel_.try_receive()) obey(value_or_throw(parse_mirror_order(*line)).act);
        bool const is_unsettled = release_.lasts() || events_.fd() < 0 || has_just_changed_;
        Instant const look_due = looked_ + (is_unsettled ? unsettled_look_pace : settled_look_pace);
        std::array<pollfd, 2> inputs{{{channel_.fd(), POLLIN, 0}, {events_.fd(), POLLIN, 0}}};
        ::poll(inputs.data(), inputs.size(), ms_left(sends_writes() ? std::min(look_due, sampled_ + write_sample_pace) : look_due));
        if (boot_now() >= look_due) events_.start(mirror_);
        if (bool const has_news = inputs[1].revents != 0 && events_.has_news(); has_news || boot_now() >= look_due) {
            has_just_changed_ = has_news;
            look();
        }
        if (sends_writes() && boot_now() >= sampled_ + write_sample_pace) sample_writes();
        if (MirrorSight const seen = sight(); std::exchange(told_, seen) != seen) channel_.send(mirror_json(seen));
    }

private:
    bool sends_writes() const { return state_.primary && state_.has_met_peer() && !state_.frozen; }

    void look() {
        state_ = ::access("/proc/drbd", F_OK) == 0 ? state_of_mirror(mirror_) : MirrorState{};
        looked_ = boot_now();
        release_.advance(state_);
        suspension_.follow(state_);
        if (state_.there) follow_settings();
        if (sends_writes()) return;
        cost_ = {};
        waiting_since_ = forever;
        waited_ = waited_for_any_ = {};
    }

    void follow_settings() {
        bool const is_due = refreshed_ < looked_ - settings_refresh_pace && !state_.frozen;
        if (is_due) refreshed_ = looked_;
        settings_ = refresh_settings(mirror_, is_due ? Refresh::always : Refresh::if_changed);
        register_settings(mirror_, state_.minors, settings_);
    }

    // DRBD is asked whom the writes wait for only when the kernel's counters have stood still.
    void sample_writes() {
        DiskCounters sum;
        for (std::uint32_t const volume : state_.minors) {
            DiskCounters const each = read_disk_counters(makedev(drbd_major_number, volume));
            sum.writes += each.writes;
            sum.write_ms += each.write_ms;
            sum.pending_writes += each.pending_writes;
        }
        Instant const now = boot_now();
        bool const was_paused = std::exchange(sampled_, now) < now - StallMeter::stall_after;
        if (sum.has_written_since(std::exchange(counters_, sum)) || sum.pending_writes == 0 || was_paused) waiting_since_ = forever;
        if (sum.pending_writes > 0) waiting_since_ = std::min(waiting_since_, now);
        Duration const waited = now - std::min(waiting_since_, now);
        bool const is_long = waited >= StandbyCost::shortest_wait;
        bool const is_own = waited > Duration{} && state_of_mirror(mirror_).pending_on_own_disk > 0;
        cost_.sample(now, waited, is_own);
        waited_for_any_ = is_long ? waited : Duration{};
        waited_ = is_own ? Duration{} : waited_for_any_;
    }

    MirrorSight sight() const {
        return {.is_primary = state_.primary,
                .is_suspended = state_.frozen,
                .is_suspended_by_keeper = suspension_.lasts(),
                .is_suspended_by_user = state_.frozen_by_command && !suspension_.lasts(),
                .has_disk = state_.has_disk(),
                .has_current_disk = state_.disk == "UpToDate",
                .stands_alone = state_.there && (state_.connection == "StandAlone" || state_.connection.empty()),
                .is_connected = state_.has_met_peer(),
                .is_mirrored = state_.mirrored(),
                .reports_split = events_.has_seen_split(),
                .is_being_released = release_.lasts(),
                .has_proof = release_.has_proof(state_),
                .waited = waited_,
                .waited_for_any = waited_for_any_,
                .is_standbys_fault = cost_.is_standbys_fault(),
                .is_too_slow = cost_.is_too_high(),
                .settings_fault = settings_.fault,
                .addresses = settings_.addresses};
    }

    void obey(MirrorAct act) {
        std::string error;
        try {
            perform(act);
        } catch (std::runtime_error const& failure) {
            error = failure.what();
        }
        look();
        MirrorSight answer = told_ = sight();
        answer.is_answer = true;
        answer.error = error;
        channel_.send(mirror_json(answer));
    }

    void perform(MirrorAct act) {
        switch (act) {
            case MirrorAct::look:
                return;
            case MirrorAct::suspend:
                return suspension_.begin(state_);
            case MirrorAct::resume:
                return resume_writes(state_);
            case MirrorAct::release:
            case MirrorAct::release_with_proof:
                return release_.begin(act == MirrorAct::release_with_proof);
            case MirrorAct::disconnect:
                require_no_wait_for_size(mirror_);
                return run_tool(drbdadm_command(mirror_, {"disconnect", "--force"}));
            case MirrorAct::connect:
                return connect({"connect"});
            case MirrorAct::discard:
                if (!release_.has_proof(state_of_mirror(mirror_))) throw std::runtime_error("this node's half has changed");
                return connect({"connect", "--discard-my-data"});
            case MirrorAct::test_disk:
                return test_disk();
        }
    }

    // Without its address, DRBD would log the attempt and give up at once.
    void connect(std::vector<std::string> const& words) {
        events_.forget_split();
        if (!settings_.addresses.empty() && std::ranges::none_of(settings_.addresses, has_own_address))
            throw std::runtime_error(fmt::format("it connects when its link between {} has its address on this node again",
                                                 fmt::join(settings_.addresses, " and ")));
        run_tool(drbdadm_command(mirror_, words));
    }

    void test_disk() const {
        std::string const disk = locate_storage({.drbd = mirror_}, {}).path;
        Instant const began = boot_now();
        for (int read = 0; read < 2; ++read) test_block_device(disk);
        if (boot_now() - began >= StandbyCost::shortest_wait) throw std::runtime_error("the disk is slow");
    }

    JobChannel& channel_;
    std::string const mirror_;
    HalfRelease release_;
    OwnSuspension suspension_;
    DrbdEvents events_;
    SettingsInUse settings_;
    MirrorState state_;
    MirrorSight told_;
    Instant looked_ = long_ago, refreshed_ = long_ago;
    bool has_just_changed_ = false;  // The last of several quick changes may come without a line.

    DiskCounters counters_;
    StandbyCost cost_;
    Instant sampled_ = long_ago, waiting_since_ = forever;
    Duration waited_{}, waited_for_any_{};
};

}  // namespace

void run_watch_job(JobChannel& channel) {
    MirrorWatch watch(channel, value_or_throw(parse_mirror_order(channel.receive())));
    for (;;) watch.watch_once();
}

}  // namespace clusterd::mirrors
