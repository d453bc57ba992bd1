// See disk.hpp.
#include "resources/storage/disk.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"
#include "resources/common/patience.hpp"
#include "resources/common/state_file.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/missing_device.hpp"
#include "resources/storage/rescan.hpp"
#include "resources/storage/reservation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <random>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration keys_every = std::chrono::seconds(1);   // that a disk was taken is seen so soon, however seldom it is read
constexpr Duration release_has = std::chrono::seconds(1);  // of a stop's time; the next owner can do without
constexpr Duration rescan_takes = std::chrono::seconds(3);
constexpr Duration claim_has =
    std::chrono::seconds(45);  // Linux' own target may wait 30 s before it aborts what the other node had under way
constexpr std::string_view online_word = "online";  // of the state file; ":KEY" follows where it is reserved

class Disk final : public Driver {
public:
    Disk(ResourceSpec const& resource, DriverContext context)
        : resource_(resource),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          path_(attributes_.text("device")),
          reserves_(attributes_.text("protection") == "reservation"),
          limit_(attributes_.duration("check-timeout", std::chrono::seconds(10))),
          file_(StateFile::usual_path("disk", resource.name)),
          claim_{std::strtoull(attributes_.text("key").c_str(), nullptr, 16), attributes_.text("peer", "the other node")},
          reader_(path_, reserves_) {
        if (auto const uuid = parse_uuid(attributes_.text("uuid"))) uuid_ = *uuid;
        if (auto const size = parse_integer(attributes_.text("size"))) size_ = static_cast<std::uint64_t>(*size);
    }
    ~Disk() override { end_watch(); }

    // Where it isn't online here the disk isn't asked: one that hangs on a standby is nobody's trouble.
    DriverOutcome probe(Instant deadline) override {
        if (!remembered()) {
            end_watch();
            return {ResourceState::offline, {}, true};
        }
        if (watching_) return {ResourceState::online, {}, true};
        end_watch();  // that told a failure
        Instant const until = before_deadline(deadline);
        Seen seen = look(until);
        if (seen.wrong.empty() && reserves_) seen = look_at_reservation(until);
        if (!seen.wrong.empty()) return failed(seen);
        watch();
        return {ResourceState::online, {}, true};
    }

    DriverOutcome start(Instant deadline) override {
        if (watching_ && remembered()) return {ResourceState::online, {}, true};
        end_watch();
        Instant const until = before_deadline(deadline);
        Seen seen = look(until);
        // It may have been enlarged, and a volume on it needs the new size. A size that is the expected one stays.
        if (!seen.hangs && seen.wrong.empty() == (size_ == 0)) {
            rescan_disk_until(path_, std::min(until, boot_now() + std::min(limit_, rescan_takes)));
            if (size_ != 0) seen = look(until);
        }
        if (seen.wrong.empty() && reserves_) seen = reserve(until);
        if (!seen.wrong.empty()) return failed(seen);
        std::string const state = std::string(online_word) + (reserves_ ? fmt::format(":{:016x}", claim_.key) : "");
        if (std::string const error = file_.write(state); !error.empty()) {
            release();
            return {ResourceState::failed, say(error), true};
        }
        watch();
        return {ResourceState::online, {}, true};
    }

    // Also while it hangs: that changes nothing any more, and a reservation that is left on it the next owner ends.
    DriverOutcome stop(Instant) override {
        end_watch();
        bool const was_online = remembered();
        if (std::string const error = file_.remove(); !error.empty()) return {ResourceState::failed, say(error), true};
        if (!was_online) return {ResourceState::offline, {}, true};
        Seen const left = release();
        bool const news = !left.wrong.empty() && !left.hangs && left.wrong != told_;
        return {ResourceState::offline, news ? say(left.wrong) : std::string(), true};
    }

    std::string obstacle(Instant) override { return watching_ ? std::string() : missing_device_obstacle(path_); }

private:
    struct Seen {
        std::string wrong;  // empty: nothing
        bool hangs = false;
        bool restart_here = false;  // mostly another try on this node would find the same
    };

    std::string say(std::string const& what) const { return fmt::format("disk {}: {}", resource_.name, what); }
    DriverOutcome failed(Seen const& seen) {
        told_ = seen.wrong;
        return {ResourceState::failed, say(seen.wrong), seen.restart_here};
    }

    // Was it online here when this was written down? Then it is also known under which key.
    bool remembered() {
        std::string const state = file_.read();
        if (!state.starts_with(online_word)) return false;
        if (state.size() <= online_word.size()) return true;
        ReservationKey const key = std::strtoull(state.c_str() + online_word.size() + 1, nullptr, 16);
        if (key != claim_.key) claim_.key = key;  // a watch may be reading it, which is of the same
        return true;
    }

    Seen look(Instant deadline) {
        Instant const until = std::min(deadline, boot_now() + limit_);
        auto const patience = std::chrono::ceil<std::chrono::milliseconds>(until - boot_now());
        auto const seen = reader_.look(until);
        if (!seen.in_time) return silent("a read request", patience);
        return {seen.device ? what_is_wrong(*seen.device) : seen.device.error()};
    }
    Seen silent(char const* what, Duration patience) const {
        return {fmt::format(
                    "{} does not respond: {} did not complete within {}; check the disk's cable or network path, and see `dmesg`",
                    path_, what, format_duration(patience)),
                true};
    }
    std::string what_is_wrong(BlockDevice const& device) const {
        if (size_ != 0 && device.size != size_)
            return fmt::format("{} has {} bytes, not {}: the device is a different disk, or the disk was resized", path_,
                               device.size, size_);
        if (uuid_.empty()) return {};
        DiskIdentity const is = identify_disk(device.first_bytes);
        if (!is.error.empty()) return path_ + ": " + is.error;
        if (is.kind.empty())
            return fmt::format("{} has no ext2/3/4 or xfs filesystem and no GPT, so the device is not the disk with the UUID {}",
                               path_, uuid_);
        if (is.uuid != uuid_)
            return fmt::format(
                "the UUID of the {} on {} is {}, not {}: the device is a different disk, or the disk was reformatted",
                is.kind == "GPT" ? is.kind : is.kind + " filesystem", path_, is.uuid, uuid_);
        return {};
    }

    // `work` is told whether the disk is still to be this node's: not once nobody waits for the call any more, and not after the
    // permit.
    using Work = ReservationStanding (*)(std::string const& path, ClaimOf const& mine, std::function<bool()> const& wanted);
    Seen ask_for_reservation(Work work, Instant deadline, Duration limit) {
        Instant const until = std::min(deadline, boot_now() + limit);
        auto const patience = std::chrono::ceil<std::chrono::milliseconds>(until - boot_now());
        auto const standing = reservations_.run(
            [work, path = path_, mine = claim_, permit_end = context_.permit_end](auto const& waited_for) {
                return work(path, mine, [&] { return waited_for() && (!permit_end || boot_now() < permit_end()); });
            },
            until, false);
        if (!standing) return silent("a reservation request", patience);
        return {standing->why, false, standing->kind == ReservationStanding::Kind::forgotten};
    }
    Seen reserve(Instant deadline) {
        new_paths_.claims();
        claim_.key = key_of_claim(claim_.key, static_cast<std::uint16_t>(std::random_device{}()));
        return ask_for_reservation(
            [](auto const& path, auto const& mine, auto const& wanted) {
                auto const claimed = claim_disk(path, mine, wanted);
                return claimed ? ReservationStanding{} : ReservationStanding{ReservationStanding::Kind::taken, claimed.error()};
            },
            deadline, std::max(limit_, claim_has));
    }
    Seen look_at_reservation(Instant deadline) { return ask_for_reservation(look_at_claim, deadline, limit_); }
    // Who has it meanwhile, if somebody has: a node that was frozen learns it here, since an emergency stop comes before any look.
    Seen release() {
        if (!reserves_) return {};
        return ask_for_reservation(
            [](auto const& path, auto const& mine, auto const&) {
                ReservationStanding const standing = look_at_claim(path, mine, [] { return false; });
                [[maybe_unused]] auto const released = release_disk(path, mine.key);
                return standing.kind == ReservationStanding::Kind::taken ? standing : ReservationStanding{};
            },
            boot_now() + release_has, limit_);
    }

    void watch() {
        stopping_ = false;
        watching_ = true;
        watcher_ = std::thread([this] { look_again_and_again(); });
    }
    void end_watch() {
        {
            std::lock_guard lock(mutex_);
            stopping_ = true;
        }
        wake_.notify_all();
        reader_.cancel();
        reservations_.cancel();
        if (watcher_.joinable()) watcher_.join();
        watching_ = false;
        reader_.resume();
        reservations_.resume();
    }
    void look_again_and_again() {
        Duration const every = attributes_.duration("check-every", std::chrono::seconds(5));
        Duration const pace = reserves_ ? std::min(every, keys_every) : every;
        for (Instant next_read = boot_now() + every;;) {
            {
                std::unique_lock lock(mutex_);
                if (wake_.wait_for(lock, pace, [this] { return stopping_; })) return;
            }
            Seen seen;
            if (reserves_) seen = twice([this] { return look_at_reservation(boot_now() + limit_); });
            if (reserves_ && seen.wrong.empty())
                new_paths_.look(claim_.key,
                                [permit_end = context_.permit_end] { return !permit_end || boot_now() < permit_end(); });
            if (seen.wrong.empty() && boot_now() >= next_read) {
                seen = twice([this] { return look(boot_now() + limit_); });
                next_read = boot_now() + every;
            }
            if (seen.wrong.empty()) continue;
            {
                std::lock_guard lock(mutex_);
                if (stopping_) return;
            }
            watching_ = false;
            DriverOutcome outcome = failed(seen);
            outcome.obstacle = missing_device_obstacle(path_);
            context_.changed(outcome);
            return;
        }
    }
    // One error may be of a path that multipath is just leaving.
    template <class Look>
    static Seen twice(Look const& look) {
        Seen const seen = look();
        return seen.wrong.empty() || seen.hangs ? seen : look();
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    std::string const path_;
    bool const reserves_;
    Duration const limit_;
    StateFile const file_;
    ClaimOf claim_;     // the watch only reads it
    std::string told_;  // what was wrong last; the watch's while it runs
    std::string uuid_;
    std::uint64_t size_ = 0;
    BlockReader reader_;
    Patience<ReservationStanding> reservations_{"reservation"};
    NewPaths new_paths_{path_};
    std::mutex mutex_;
    std::condition_variable wake_;
    bool stopping_ = false;
    std::atomic<bool> watching_{false};
    std::thread watcher_;
};

}  // namespace

DriverPtr make_disk_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Disk>(resource, std::move(context));
}

}  // namespace clusterd
