// Mounts, watches and unmounts a filesystem. See filesystem.hpp.
#include "resources/storage/filesystem.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/seal_mounts.hpp"
#include "clusterd/platform/os/bound_sockets.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/patience.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/damage.hpp"
#include "resources/storage/expected_filesystem.hpp"
#include "resources/storage/fullness.hpp"
#include "resources/storage/kernel_holders.hpp"
#include "resources/storage/missing_device.hpp"
#include "resources/storage/mount_watch.hpp"
#include "resources/storage/namespace_mounts.hpp"
#include "resources/storage/position_keeper.hpp"
#include "resources/storage/quota.hpp"
#include "resources/storage/rescan.hpp"
#include "resources/storage/sealed_mount.hpp"
#include "resources/storage/stray_mount.hpp"
#include "resources/volumes/plain_mount.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

using guard::DeviceNumber;

constexpr Duration holders_have = std::chrono::seconds(2);  // from SIGTERM to SIGKILL
constexpr auto look_again = std::chrono::milliseconds(20);
constexpr Duration ends_wait = std::chrono::milliseconds(100);           // for holders' ends; one may also let go without ending
constexpr Duration looking_takes = std::chrono::seconds(1);              // for who they are
constexpr Duration looking_at_the_end = std::chrono::milliseconds(100);  // of what is left until the deadline
constexpr Duration rescan_has = std::chrono::seconds(5);
constexpr std::size_t most_named = 6;

std::string program_of(int pid) {
    std::ifstream file(fmt::format("/proc/{}/comm", pid));
    std::string name;
    std::getline(file, name);
    return name;
}

// Until all of them have ended, or `until`.
void wait_for_ends(std::vector<int> const& pids, Instant until) {
    for (int pid : pids) {
        int const fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
        if (fd < 0) continue;  // it has ended
        pollfd ended{fd, POLLIN, 0};
        poll(&ended, 1, ms_left(until));
        close(fd);
    }
}

class Filesystem final : public Driver {
public:
    Filesystem(ResourceSpec const& resource, DriverContext context)
        : resource_(resource),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          stray_({resource_.name, attributes_.text("device"), attributes_.text("mount"),
                  [this](Instant deadline) { return end(deadline, holders_have); }, context_.report_stray,
                  [this](DeviceNumber device) { return adopt(device); }}) {
        path_ = attributes_.text("device");
        point_ = attributes_.text("mount");
        while (point_.size() > 1 && point_.ends_with('/')) point_.pop_back();
        read_only_ = has_option("ro");
        on_group_storage_ = is_on_group_storage(resource);
    }
    ~Filesystem() override {  // Each of the two threads uses the other's object.
        stray_.unwatch();
        watch_.reset();
    }

    DriverOutcome probe(Instant deadline) override {
        return unless_stray(deadline, false, [this] { return find_out(); });
    }
    DriverOutcome start(Instant deadline) override {
        return unless_stray(deadline, true, [&] { return mount(deadline); });
    }
    DriverOutcome stop(Instant deadline) override {
        if (online_) positions_.end(before_deadline(deadline));
        return unless_stray(deadline, false, [&] { return end(deadline, holders_have); });
    }
    DriverOutcome kill(Instant deadline) override {
        return unless_stray(deadline, false, [&] { return end(deadline, Duration{0}); });
    }
    // The device is read only after a start has found the wrong filesystem, so that a standby leaves it alone.
    std::string obstacle(Instant deadline) override {
        if (online_) return {};
        if (std::string missing = missing_device_obstacle(path_); !missing.empty()) return missing;
        return is_foreign_ ? objection(deadline) : positions_.objection(before_deadline(deadline));
    }
    void adjust(ResourceSpec const& resource) override { on_group_storage_ = is_on_group_storage(resource); }

private:
    std::string objection(Instant deadline) {
        std::string text = objection_to_identity(resource_, MountPolicy::of(resource_.name), std::min(before_deadline(deadline), boot_now() + rescan_has));
        is_foreign_ = !text.empty();
        return text;
    }

    // A mount that the cluster did not make is removed first. If it stays, no action touches it or takes it for the resource.
    DriverOutcome unless_stray(Instant deadline, bool starting, std::function<DriverOutcome()> const& action) {
        using Kind = StrayMount::Outcome::Kind;
        stray_.unwatch();
        StrayMount::Outcome const stray = mounted_ ? StrayMount::Outcome{} : stray_.clear(deadline);
        DriverOutcome outcome{ResourceState::offline, {}, true};
        if (stray.kind == Kind::none)
            outcome = action();
        else if (starting || stray.kind == Kind::writable)
            outcome = {ResourceState::failed, say(stray.message), false};
        online_ = outcome.state == ResourceState::online;
        stray_.watch(outcome.state == ResourceState::offline);
        return outcome;
    }

    // Called on the thread of stray_, which never runs during an action.
    bool adopt(DeviceNumber device) {
        if (!own(device, false)) return false;
        watch_.reset();  // The loss of the previous mount must be reported before this one, and the loss of this one after it.
        online_ = true;
        context_.changed({ResourceState::online, {}, true});
        watch(device);
        return true;
    }

    DriverOutcome find_out() {
        auto const device = find_device();
        if (!device) {
            watch_.reset();
            return is_missing_ && !mounted_here() ? DriverOutcome{ResourceState::offline, {}, true} : unknown(device.error());
        }
        auto const seen = look(*device);
        if (!seen) return unknown(seen.error());
        if (*seen == Seen::nowhere) {
            watch_.reset();
            auto const given_up = is_free();
            if (!given_up) return unknown(given_up.error());
            if (!*given_up) return failed(in_use());
            mounted_.reset();
            [[maybe_unused]] auto const disowned = context_.guard.disown_mount(resource_.name);
            return {ResourceState::offline, {}, true};
        }
        if (auto const known = own(*device, false); !known) return unknown(known.error());
        if (*seen == Seen::elsewhere) return failed("the device is mounted at another mount point: " + where(*device));
        return online(*device);
    }

    DriverOutcome mount(Instant deadline) {
        Instant const until = before_deadline(deadline);
        auto const device = find_device();
        if (!device) return failed(device.error());
        auto const seen = look(*device);
        if (!seen) return failed(seen.error());
        if (*seen == Seen::elsewhere)
            return failed("the device is mounted at another mount point: " + where(*device) +
                          "; unmount the device from that mount point");
        if (auto const known = own(*device, true); !known) return failed(known.error());
        if (*seen == Seen::here) return online(*device);
        if (auto const other = other_on_point(); !other.empty()) return failed(other);
        auto const given_up = is_free(true);
        if (!given_up) return failed(given_up.error());
        if (!*given_up) return failed(in_use());
        if (auto const foreign = objection(deadline); !foreign.empty()) return failed(foreign);
        // The new size of an enlarged filesystem may be only in its journal, so the superblock cannot tell whether this is needed.
        rescan_disk_until(path_, std::min(until, boot_now() + rescan_has));
        if (auto const cut = truncated(until)) return *cut;
        QuotaPlan quotas = plan_quotas(quota_subject(until));
        if (auto const broken = check(until); broken.state != ResourceState::offline) return truncated(until).value_or(broken);
        std::string without_quotas = prepare_quotas(quotas, until);
        std::vector<std::string> argv = {"mount", "-t", attributes_.text("type")};
        if (!quotas.options.empty()) argv.insert(argv.end(), {"-o", quotas.options});
        argv.insert(argv.end(), {"--", path_, point_});
        auto const result = run("start", argv, until);
        if (!result.succeeded() && result.output.find("Structure needs cleaning") != std::string::npos)
            return truncated(until).value_or(needs_repair(said("mount", result)));
        if (!result.succeeded()) return truncated(until).value_or(failed(said("mount", result)));
        auto const after = look(*device);
        if (!after) return unknown(after.error());
        if (*after != Seen::here) return failed("mount(8) succeeded, but the filesystem isn't mounted at " + point_);
        if (std::string const older = positions_.begin(until); !older.empty()) {
            mounted_ = *device;
            DriverOutcome const left = end(deadline, Duration{0});
            return left.state == ResourceState::offline ? DriverOutcome{ResourceState::failed, say(older), false} : left;
        }
        if (!quotas.files.empty()) without_quotas = open_quota_files(quotas, until);
        drop_empty_cgroup(context_.guard, resource_.name);  // mount(8)'s
        DriverOutcome outcome = online(*device);
        if (!without_quotas.empty()) outcome.message = say("the quotas are not enforced: " + without_quotas);
        return outcome;
    }

    // A check would take everything beyond the end of the device for damage.
    std::optional<DriverOutcome> truncated(Instant until) const {
        std::string const cut = truncation_of(path_, until);
        if (cut.empty()) return {};
        return DriverOutcome{ResourceState::failed, say(cut + "; " + truncation_advice), false};
    }

    QuotaSubject quota_subject(Instant until) const {
        auto const seen = BlockReader(path_).look(until);
        return {attributes_.text("type"), attributes_.text("options"), attributes_.text("quota"),
                seen.device ? seen.device->first_bytes : ""};
    }

    // Both return why there are no quotas, or nothing. The service matters more, so the filesystem is mounted anyway.
    std::string prepare_quotas(QuotaPlan& quotas, Instant until) const {
        if (!quotas.adds_feature) return {};
        std::string obstacle = obstacle_to_quotas("ext4");
        if (obstacle.empty())
            if (auto const result = run("start", {"tune2fs", "-O", "quota", path_}, until); !result.succeeded())
                obstacle = said("tune2fs", result);
        if (!obstacle.empty()) quotas.options = attributes_.text("options");
        return obstacle;
    }
    std::string open_quota_files(QuotaPlan const& quotas, Instant until) const {
        std::vector<std::string> count{"quotacheck", "--no-remount", "--use-first-dquot", point_};
        std::vector<std::string> enforce{"quotaon", point_};
        bool must_count = quotas.is_stale;
        for (std::string const& kind : quotas.files) {
            count.push_back("--" + kind);
            enforce.push_back("--" + kind);
            must_count = must_count || access((point_ + "/" + quota_file_name(quotas.options, kind)).c_str(), F_OK) != 0;
        }
        // If the count takes too long, the old files still have the limits.
        if (must_count) run("start", count, boot_now() + (until - boot_now()) / 2);
        auto const result = run("start", enforce, until);
        return result.succeeded() ? "" : said("quotaon", result);
    }

    enum class Seen { nowhere, here, elsewhere };

    std::string say(std::string const& what) const {
        return fmt::format("filesystem {} ({} at {}): {}", resource_.name, path_, point_, what);
    }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    DriverOutcome unknown(std::string const& what) const { return {ResourceState::unknown, say(what), true}; }

    bool has_option(std::string const& name) const {
        std::string const all = "," + attributes_.text("options") + ",";
        return all.find("," + name + ",") != std::string::npos;
    }

    Result<DeviceNumber> find_device() {
        struct stat st{};
        is_missing_ = false;
        if (stat(path_.c_str(), &st) != 0) {
            is_missing_ = errno == ENOENT;
            return Error{fmt::format("{}: {}", path_, std::strerror(errno))};
        }
        if (!S_ISBLK(st.st_mode)) return Error{path_ + " is not a block device"};
        return DeviceNumber{major(st.st_rdev), minor(st.st_rdev)};
    }

    Result<Seen> look(DeviceNumber device) const {
        bool here = false, elsewhere = false;
        if (!guard::for_each_mount(device, [&](char const* at, bool) { (point_ == at ? here : elsewhere) = true; }))
            return Error{"cannot read /proc/self/mountinfo"};
        return here ? Seen::here : elsewhere ? Seen::elsewhere : Seen::nowhere;
    }
    static std::string where(DeviceNumber device) {
        std::string all;
        guard::for_each_mount(device, [&](char const* at, bool) { all += (all.empty() ? "" : ", ") + std::string(at); });
        return all;
    }

    // A mount point is where nothing else is mounted, or this would hide it.
    std::string other_on_point() const {
        struct stat here{}, above{};
        if (stat(point_.c_str(), &here) != 0) return fmt::format("{}: {}; create the mount point", point_, std::strerror(errno));
        if (!S_ISDIR(here.st_mode)) return point_ + " is not a directory";
        if (stat((point_ + "/..").c_str(), &above) == 0 && here.st_dev != above.st_dev)
            return fmt::format("another filesystem is mounted at {}; see `findmnt {}`", point_, point_);
        return {};
    }

    // The kernel lets nobody have it exclusively while it is mounted anywhere, in whatever namespace, lazily or not, or otherwise
    // used.
    // `forget`: what this node's cache still holds of it, from before the other node wrote to it. It holds it as long as anybody (a
    // monitoring tool, multipathd) has the device open; e2fsck would find a superblock that doesn't fit the journal.
    Result<bool> is_free(bool forget = false) const {
        int const fd =
            open(path_.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC | (forget ? 0 : O_NONBLOCK));  // DRBD 9 would wait for its peer
        if (fd >= 0) {
            bool const forgotten = !forget || ioctl(fd, BLKFLSBUF, 0) == 0;
            Error const error{fmt::format("{}: cannot drop this node's cache of the device: {}", path_, std::strerror(errno))};
            close(fd);
            if (!forgotten) return error;
            return true;
        }
        if (errno == EBUSY) return false;
        if (errno == ENOENT && !forget) return true;            // nobody has what isn't there
        if (device_is_inactive(errno) && !forget) return true;  // DRBD's, and secondary here: it would not be, if anybody had it
        return Error{fmt::format("{}: {}", path_, std::strerror(errno))};
    }
    std::string in_use() const {
        return fmt::format(
            "the device is in use on this node, although no mount is visible. The device may be lazily unmounted, mounted in "
            "another namespace, or part of a RAID, LVM or swap; see `lsblk {}`",
            path_);
    }

    Result<Done> own(DeviceNumber device, bool to_start) const {
        return context_.guard.own_mount(resource_.name, point_, device.major, device.minor, to_start);
    }

    OneShotResult run(char const* kind, std::vector<std::string> const& argv, Instant until) const {
        return OneShot(context_.guard, context_.events).run(resource_.name, kind, argv, {}, until);
    }
    static std::string said(char const* what, OneShotResult const& result) {
        switch (result.end) {
            case OneShotResult::End::not_run:
                return fmt::format("{} can't be run: {}", what, result.error);
            case OneShotResult::End::too_late:
            case OneShotResult::End::cancelled:
                return fmt::format("{} did not finish in time; check that the device responds. {}", what, result.output);
            case OneShotResult::End::exited:
                break;
        }
        return fmt::format("{} {}: {}", what, exit_in_words(result.wait_status), result.output);
    }

    // offline: it may be mounted.
    DriverOutcome check(Instant until) const {
        std::string const policy = attributes_.text("fsck", "auto");
        if (policy == "never" || !attributes_.text("type").starts_with("ext")) return {ResourceState::offline, {}, true};
        std::vector<std::string> argv = {"e2fsck", "-p"};
        if (policy == "always") argv.emplace_back("-f");
        argv.push_back(path_);
        auto const result = run("start", argv, until);
        if (result.end == OneShotResult::End::exited && WIFEXITED(result.wait_status) && WEXITSTATUS(result.wait_status) < 4)
            return {ResourceState::offline, {}, true};
        bool const damaged =
            result.end == OneShotResult::End::exited && WIFEXITED(result.wait_status) && WEXITSTATUS(result.wait_status) == 4;
        bool const could_read = result.output.find("Error reading") == std::string::npos;
        if (damaged && could_read && superblock_has_errors(path_, until)) return needs_repair(said("e2fsck", result));
        return {ResourceState::failed, say(said("e2fsck", result)), !damaged};
    }
    DriverOutcome needs_repair(std::string const& evidence) const {
        return {.state = ResourceState::failed,
                .message = say(fmt::format("it is damaged; it needs a repair: clusterctl repair {}; {}", resource_.name, evidence)),
                .restart_here = false,
                .needs_repair = true};
    }

    DriverOutcome online(DeviceNumber device) {
        watch_.reset();
        Intervention const seen = measure_room();
        watch(device, seen);
        return {.state = ResourceState::online, .message = {}, .intervention = seen};
    }
    Intervention measure_room() { return on_group_storage_ && fullness_.measure(point_, boot_now()) ? Intervention::full : Intervention::none; }
    void watch(DeviceNumber device, Intervention told = Intervention::none) {
        mounted_ = device;
        watch_.reset();
        auto const lost = [this, device](std::string const& what) {
            stray_.note_failure();
            context_.changed({ResourceState::failed, say(what), !mount_that_hides(device, point_)});
        };
        watch_ = std::make_unique<MountWatch>(device, point_, read_only_, lost, [this, told]() mutable {
            Intervention const seen = measure_room();
            if (std::exchange(told, seen) != seen) context_.changed({.state = ResourceState::online, .message = {}, .intervention = seen});
        });
    }

    struct Holders {
        std::vector<int> pids;
        std::string names;
    };
    // To know it for certain every file that a process has open is asked about, and one on a dead server's never answers: then
    // names have to do.
    Holders holders(DeviceNumber device, Duration patience) {
        Holders found;
        auto const asked = holders_.run(
            [device, point = point_](auto const&) {
                std::vector<int> pids;
                guard::for_each_holder(device, point.c_str(), [&pids](int pid) { pids.push_back(pid); });
                if (pids.empty()) guard::for_each_listener_on(device, [&pids](int pid) { pids.push_back(pid); });
                return pids;
            },
            boot_now() + patience, false);
        if (asked)
            found.pids = *asked;
        else if (guard::is_mounted(device))
            guard::for_each_process([&](int pid) {
                if (guard::seems_to_hold(pid, point_.c_str())) found.pids.push_back(pid);
            });
        for (std::size_t i = 0; i < found.pids.size() && i < most_named; ++i)
            found.names += fmt::format("{}{} ({})", i ? ", " : "", program_of(found.pids[i]), found.pids[i]);
        if (found.pids.size() > most_named) found.names += fmt::format(" and {} more", found.pids.size() - most_named);
        return found;
    }

    DriverOutcome end(Instant deadline, Duration patience) {
        watch_.reset();
        // An e2fsck or mount that a host before this one had begun runs on without it. An umount may be writing out yet: that is
        // waited for below.
        if (auto const busy = context_.guard.count(resource_.name); !busy || *busy > 0) [[maybe_unused]]
            auto const left = context_.guard.kill_all(resource_.name);
        auto device = find_device();
        // It was taken away while it was mounted, and may be back under another number: what is mounted is what has to end.
        if (mounted_ && (!device || !(*device == *mounted_)) && guard::is_mounted(*mounted_)) device = *mounted_;
        // A device that is gone may still be mounted; its number isn't known any more, so what the guard remembers of it stays.
        if (!device) return is_missing_ && !mounted_here() ? end_commands({}) : unknown(device.error());
        Instant const until = deadline == forever ? boot_now() + std::chrono::minutes(1) : before_deadline(deadline);
        Instant const kill_from = boot_now() + patience;
        std::string why;    // of the last umount(8) that ended
        std::string ended;  // who held it and was told to end
        for (bool asked = false;;) {
            auto const seen = look(*device);
            if (!seen) return unknown(seen.error());
            if (*seen == Seen::nowhere) return gone(*device, until, kill_from, ended);
            // Whoever uses the mount on top keeps its files.
            if (auto const cover = mounted_ == *device ? mount_that_hides(*device, point_) : std::nullopt;
                cover && run("stop", {"umount", "--lazy", "--", cover->mount_point}, until).succeeded())
                continue;
            std::string point;
            if (auto const points = mount_points_of(*device); !points.empty()) point = points.front();
            auto const result = run("stop", {"umount", "-R", "--", point}, until);
            if (result.succeeded()) {
                mounted_ = *device;  // gone() may now remove the copies of this mount.
                continue;
            }
            bool const in_time = result.end == OneShotResult::End::exited;
            if (!in_time && !why.empty()) return failed(why);
            auto const held = holders(*device, in_time ? looking_takes : looking_at_the_end);
            why = said("umount", result) + (held.names.empty() ? "" : "; the filesystem is in use by " + held.names);
            for (KernelHolder const& holder : kernel_holders_of(point_))
                why += fmt::format("; it is held by {} (run: {})", holder.description, holder.command);
            bool const by_force = boot_now() >= kill_from;
            if (!asked || by_force)
                for (int pid : held.pids)
                    if (program_of(pid) != "cluster-agent")
                        ::kill(pid, by_force ? SIGKILL : SIGTERM);  // a check of it, which is over soon; the host has others
            asked = true;
            if (ended.empty()) ended = held.names;
            if (boot_now() >= until || !in_time) return failed(why);
            if (held.pids.empty())
                std::this_thread::sleep_for(look_again);
            else
                wait_for_ends(held.pids, std::min(boot_now() + ends_wait, until));
        }
    }

    bool mounted_here() const {
        auto const mounts = os::read_mount_table();
        return mounts && std::ranges::any_of(*mounts, [this](os::MountEntry const& mount) { return mount.mount_point == point_ && !os::is_seal(mount) && !os::is_package_scratch(mount); });
    }

    // Unmounted to all that can be seen. The kernel says whether it really is.
    // A copy of the mount in another namespace, or an open file after a lazy unmount, would keep the device in use for ever. They
    // are removed only if this driver has had the device mounted: on a standby, the same name may belong to a local disk that a
    // container uses.
    DriverOutcome gone(DeviceNumber device, Instant until, Instant kill_from, std::string ended) {
        for (Instant next_attempt = boot_now() + ends_wait;;) {
            auto const given_up = is_free();
            if (!given_up) return unknown(given_up.error());
            if (*given_up) break;
            if (boot_now() >= until) return failed(in_use());
            if (mounted_ == device && boot_now() >= next_attempt) {
                holders_.run([device](auto const& wanted) { return detach_in_other_namespaces(device, wanted); },
                             std::min(until, boot_now() + looking_takes), false);
                auto const held = holders(device, looking_takes);
                for (int pid : held.pids)
                    if (program_of(pid) != "cluster-agent") ::kill(pid, boot_now() >= kill_from ? SIGKILL : SIGTERM);
                if (ended.empty()) ended = held.names;
                next_attempt = boot_now() + looking_takes;
            }
            std::this_thread::sleep_for(look_again);
        }
        mounted_.reset();
        [[maybe_unused]] auto const disowned = context_.guard.disown_mount(resource_.name);
        return end_commands(ended.empty() ? std::string()
                                          : say("the filesystem was in use by " + ended +
                                                "; these processes were killed so that the filesystem could be unmounted"));
    }
    // What is left of them would mount or check the device after the stop.
    DriverOutcome end_commands(std::string offline) {
        DriverOutcome left = end_processes(context_.guard, resource_.name, [this](std::string const& what) { return say(what); });
        if (left.state == ResourceState::offline) left.message = std::move(offline);
        return left;
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    std::string path_, point_;
    bool read_only_ = false;
    bool is_missing_ = false;              // of find_device(): there is no such device
    std::optional<DeviceNumber> mounted_;  // as this host saw it last
    bool is_foreign_ = false;              // of objection(): the device has the wrong filesystem
    std::atomic<bool> on_group_storage_{false};
    Fullness fullness_;
    std::unique_ptr<MountWatch> watch_;
    Patience<std::vector<int>> holders_{"holders"};
    std::atomic<bool> online_{false};
    PositionKeeper positions_{resource_.name, attributes_.text("device"), attributes_.text("mount")};
    StrayMount stray_;  // last, because its thread calls end()
};

}  // namespace

DriverPtr make_filesystem_driver(ResourceSpec const& resource, DriverContext context) {
    os::load_mount_library();
    if (!can_be_shut_down(Attributes(resource.attributes).text("type")))
        return with_sealed_mount_point(make_plain_mount_driver(resource, context), resource, context);
    return with_sealed_mount_point(std::make_unique<Filesystem>(resource, context), resource, context);
}

}  // namespace clusterd
