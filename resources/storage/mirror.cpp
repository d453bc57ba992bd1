// See mirror.hpp. DRBD's programs are run, by the guard; nothing of DRBD is linked.
#include "resources/storage/mirror.hpp"

#include "clusterd/platform/os/files.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_commands.hpp"
#include "resources/storage/last_good_settings.hpp"
#include "resources/storage/lone_promotion.hpp"
#include "resources/storage/mirror_words.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration look_takes = std::chrono::seconds(30), peer_steps_down = std::chrono::seconds(30);
constexpr Duration peer_connects = std::chrono::seconds(5);

// Beside this program, or where the package has it.
std::string clusterctl() {
    std::error_code why;
    auto const here = std::filesystem::read_symlink("/proc/self/exe", why).parent_path();
    auto const beside = here / "clusterctl";
    return std::filesystem::exists(beside, why) ? beside.string() : "/usr/bin/clusterctl";
}

class Mirror final : public Driver {
public:
    Mirror(ResourceSpec const& resource, DriverContext context)
        : resource_(resource), context_(std::move(context)), attributes_(resource_.attributes), drbd_(attributes_.text("drbd")), watch_(context_.guard, context_.events, context_.changed) {
        char const* const run = std::getenv("CLUSTERD_RUN_DIR");
        settings_.env = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", fmt::format("CLUSTERD_SOCKET={}/clusterd.sock", run ? run : "/run/clusterd")};
        if (char const* const state = std::getenv("CLUSTERD_STATE_DIR")) records_ = release_records(state, drbd_);
    }

    DriverOutcome probe(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        bool const is_released = is_being_released();  // Such a primary would write without a mark.
        auto const state = look(shot, before_deadline(deadline));
        if (!state) return {ResourceState::unknown, say(state.error()), true};
        if (state->primary && !is_released) return watched();
        drop_empty_cgroup(context_.guard, resource_.name);
        return {ResourceState::offline, {}, true};
    }

    DriverOutcome start(Instant deadline) override {
        watch_.end();
        Instant const until = before_deadline(deadline);
        OneShot shot(context_.guard, context_.events);
        shot.keep(256 << 10);
        while (is_being_released() && boot_now() < until) std::this_thread::sleep_for(std::chrono::milliseconds(100));
        if (is_being_released()) return {ResourceState::failed, say("this node's copy has not been demoted since the emergency stop; see fuser -vm /dev/drbd*"), false};
        auto state = look(shot, until);
        // A node that lost its permit lets go of it only after all else.
        for (Instant const patience = std::min(until, boot_now() + peer_steps_down); state && state->peer_primary && boot_now() < patience; state = look(shot, until)) std::this_thread::sleep_for(std::chrono::milliseconds(200));
        // After a boot, DRBD knows which copy is newer only once it has connected.
        Instant const connected_by = std::min(until, boot_now() + peer_connects);
        for (; state && state->disk == "Consistent" && state->written_kib == 0 && boot_now() < connected_by; state = look(shot, until))
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
        if (!state) return {ResourceState::failed, say(state.error()), false};
        if (!state->there) return {ResourceState::failed, say(fmt::format("DRBD resource {0} is not up on this node; run: systemctl enable --now drbd, or drbdadm up {0}", drbd_)), false};
        auto const dump = settings_of_mirror(drbd_, [&] { return run(shot, "status", {"drbdadm", "-d", "dump", drbd_}, until); });
        if (!dump) return {ResourceState::failed, say(dump.error()), false};
        if (auto const lacks = what_mirror_lacks(*dump); !lacks.empty()) return {ResourceState::failed, say(lacks.front().message + ": " + lacks.front().next), false};
        if (state->disk != "UpToDate" && state->disk != "Consistent") return {ResourceState::failed, say(fmt::format("this node's copy is {}, so the copy is missing data that the other node has", state->disk)), false};
        if (!state->mirrored() && !drbd_asks_for_mark(*state) && !peer_counts_as_old(shot, until)) return {ResourceState::failed, say("the other node's copy isn't up to date, and the cluster has not yet marked that copy as outdated; see clusterctl status"), true};
        // A former owner whose disk hangs cannot step down. Without the connection, DRBD suspends its writes.
        if (state->peer_primary && peer_counts_as_old(shot, until)) {
            [[maybe_unused]] auto const cut = run(shot, "start", drbdadm_command(drbd_, {"disconnect", "--force"}), until);
        }
        if (std::error_code why; std::filesystem::exists(records_.released, why) && ((!std::filesystem::remove(records_.released, why) && why) || !os::sync_directory_of(records_.released)))
            return {ResourceState::failed, say(records_.released + " cannot be removed"), false};
        LonePromotion const hurried(drbd_, *state, [&](std::vector<std::string> argv) {
            (void)run(shot, "status", std::move(argv), boot_now() + look_takes);
        });
        for (auto const& command : role_commands(drbd_, *state, "primary"))
            if (auto const done = promote(shot, command, until); !done) return {ResourceState::failed, say(done.error()), false};
        return watched();
    }

    DriverOutcome stop(Instant deadline) override {
        watch_.end();
        Instant const until = before_deadline(deadline);
        OneShot shot(context_.guard, context_.events);
        auto const state = look(shot, until);
        if (!state) return {ResourceState::unknown, say(state.error()), true};
        if (state->primary)
            for (auto const& command : role_commands(drbd_, *state, "secondary"))
                if (auto const done = run(shot, "stop", command, until); !done) return {ResourceState::failed, say(done.error()), true};
        drop_empty_cgroup(context_.guard, resource_.name);
        return {ResourceState::offline, {}, true};
    }

    std::string obstacle(Instant deadline) override {
        if (find_program("drbdsetup").empty()) return {};  // the start reports that
        OneShot shot(context_.guard, context_.events);
        auto const state = look(shot, std::min(before_deadline(deadline), boot_now() + look_takes));
        if (state && !state->primary) drop_empty_cgroup(context_.guard, resource_.name);
        return state ? mirror_obstacle(*state, drbd_) : std::string();
    }

private:
    bool is_being_released() const {
        std::error_code why;
        return std::filesystem::exists(records_.releasing, why) || why;
    }
    std::string say(std::string const& what) const { return fmt::format("mirror {}: {}", resource_.name, what); }

    // `kind`: the guard runs a status or stop also where nothing may be online.
    Result<std::string> run(OneShot& shot, char const* kind, std::vector<std::string> argv, Instant until) const {
        std::string const command = argv[0] + " " + argv[argv[1] == "-d" ? 2 : 1];
        OneShotResult const result = shot.run(resource_.name, kind, std::move(argv), settings_, until);
        if (result.succeeded()) return result.output;
        if (result.end == OneShotResult::End::not_run)
            return Error{fmt::format("{} can't be run: {}; install the package {}", command, result.error, machine::drbd_tools_package())};
        if (result.end != OneShotResult::End::exited) return Error{command + " timed out; see dmesg"};
        return Error{fmt::format("{} {}: {}", command, exit_in_words(result.wait_status), result.output)};
    }
    Result<MirrorState> look(OneShot& shot, Instant until) const {
        auto const events = run(shot, "status", {"drbdsetup", "events2", "--now", "--statistics", drbd_}, until);
        if (!events) {
            if (!std::filesystem::exists("/proc/drbd")) return MirrorState{};  // the kernel's module isn't even loaded
            return Error{events.error()};
        }
        return read_mirror_state(*events);
    }

    // The promotion then waits for DRBD's handler. Only of a mirror that clusterd has started is it known that the kernel has the fencing of the files.
    bool drbd_asks_for_mark(MirrorState const& state) const {
        return state.connection == "Connecting" && state.peer_disk == "DUnknown" && is_written_by_clusterd(drbd_);
    }
    // DRBD asks that itself, but for a peer that it remembers as outdated, of which the cluster may have been told otherwise since (accept-loss).
    bool peer_counts_as_old(OneShot& shot, Instant until) const {
        CommandSettings settings = settings_;
        settings.env.push_back("DRBD_RESOURCE=" + drbd_);
        OneShotResult const result = shot.run(resource_.name, "start", {clusterctl(), "mirror", "fence-peer"}, settings, until);
        return result.end == OneShotResult::End::exited && WIFEXITED(result.wait_status) && WEXITSTATUS(result.wait_status) == 4;
    }

    // SELinux may deny DRBD's handler the daemon's socket. In this state, --force does only what the handler's answer would have done.
    Result<std::string> promote(OneShot& shot, std::vector<std::string> command, Instant until) const {
        auto done = run(shot, "start", command, until);
        auto const is_whole_and_alone = [&] {
            auto const state = look(shot, until);
            return state && state->is_whole_and_alone();
        };
        if (done || !is_whole_and_alone() || !peer_counts_as_old(shot, until) || !is_whole_and_alone()) return done;
        command.emplace_back("--force");
        return run(shot, "start", std::move(command), until);
    }

    DriverOutcome watched() {
        told_.clear();
        behind_ = {};
        watch_.begin({{attributes_.duration("check-every", std::chrono::seconds(5)), [this](OneShot& shot) { return look_again(shot); }}});
        return {ResourceState::online, {}, true};
    }
    DriverOutcome look_again(OneShot& shot) {
        auto state = look(shot, boot_now() + look_takes);
        if (!state) return {ResourceState::unknown, say(state.error()), true};
        if (!state->primary) return {ResourceState::failed, say("this node is no longer the DRBD primary; the DRBD role was changed outside the cluster"), true};
        Instant const now = boot_now();
        double const seconds = std::chrono::duration<double>(now - behind_.at).count();
        double const speed = behind_.kib > state->behind_kib ? static_cast<double>(behind_.kib - state->behind_kib) / seconds : 0;
        behind_ = {now, state->behind_kib};
        if (std::error_code why; std::filesystem::exists(own_suspension_record(drbd_), why)) state->frozen_by_command = false;
        std::string const trouble = mirror_trouble(*state, drbd_, speed);
        if (trouble != told_) context_.changed({ResourceState::online, trouble.empty() ? trouble : say(trouble), true, mirror_obstacle(*state, drbd_)});
        told_ = trouble;
        return {ResourceState::online, {}, true};
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    std::string const drbd_;
    CommandSettings settings_;
    std::string told_;  // what isn't well, last time; the watch's
    ReleaseRecords records_;
    struct {
        Instant at = long_ago;
        std::uint64_t kib = 0;
    } behind_;  // likewise
    StatusWatch watch_;
};

}  // namespace

DriverPtr make_mirror_driver(ResourceSpec const& resource, DriverContext context) { return std::make_unique<Mirror>(resource, std::move(context)); }

}  // namespace clusterd
