#include "resources/replication/copy_stamps.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/detached_work.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <sstream>
#include <utility>

namespace clusterd {
namespace {

constexpr char const* copy_stamp_file = "clusterd.stamp";
// A record has a fixed size within one sector, so overwriting it is atomic and needs no free space.
constexpr std::size_t stamp_record_size = 128;
constexpr Duration copy_stamp_interval = std::chrono::seconds(1);

std::uint64_t stamp_series_of(std::string const& node, std::string const& directory) {
    return stable_hash(node + ":" + directory) | 1U;
}

// The server's user can redirect both names, so only what belongs to that user is opened. Backup programs and pg_rewind need the
// file to be that user's, too.
UniqueFd open_copy_stamp(CopyProgress const& copy, int flags) {
    UniqueFd const directory(::open(copy.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat facts{};
    if (!directory || fstat(directory.get(), &facts) != 0 || facts.st_uid != copy.owner) return {};
    if ((flags & O_CREAT) != 0) {
        auto const hand_over = [&](int file) { return fchown(file, facts.st_uid, facts.st_gid) == 0 ? fsync(file) : -1; };
        (void)os::replace_file_in(directory.get(), copy.directory, copy_stamp_file, std::string(stamp_record_size, ' '),
                                  {.mode = 0640, .sync = hand_over});
    }
    UniqueFd file(openat(directory.get(), copy_stamp_file, (flags & ~O_CREAT) | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!file || fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_uid != copy.owner) return {};
    return file;
}

KnownStamps read_stamp_record(UniqueFd const& file) {
    auto const text = os::read_up_to(file.get(), stamp_record_size);
    return KnownStamps::parse(text ? *text : "");
}

bool write_stamp_record(UniqueFd const& file, KnownStamps const& stamps) {
    return file && os::write_all(file.get(), fmt::format("{:{}}\n", stamps.text(), stamp_record_size - 1)) &&
           fdatasync(file.get()) == 0;
}

bool remember_stamps(std::string const& path, KnownStamps const& stamps) {
    if (access(path.c_str(), F_OK) != 0) (void)os::replace_file(path, "");
    return write_stamp_record(UniqueFd(::open(path.c_str(), O_WRONLY | O_CLOEXEC)), stamps);
}

}  // namespace

std::uint64_t stable_hash(std::string const& text) {
    std::array<unsigned char, crypto_shorthash_KEYBYTES> const key{};
    std::uint64_t hash = 0;
    crypto_shorthash(reinterpret_cast<unsigned char*>(&hash), reinterpret_cast<unsigned char const*>(text.data()), text.size(),
                     key.data());
    return hash;
}

std::string KnownStamps::text() const {
    return fmt::format("{} {} {} {} {} {}", own.series, own.count, peer.series, peer.count, resumed_from, resumed_at);
}

KnownStamps KnownStamps::parse(std::string const& text) {
    KnownStamps read;
    std::istringstream words(text.size() <= stamp_record_size ? text : "");
    words >> read.own.series >> read.own.count >> read.peer.series >> read.peer.count >> read.resumed_from >> read.resumed_at;
    return words ? read : KnownStamps{};
}

CopyStamps::CopyStamps(std::string node, std::string memory_file)
    : node_(std::move(node)),
      memory_file_(std::move(memory_file)),
      known_(read_stamp_record(UniqueFd(::open(memory_file_.c_str(), O_RDONLY | O_CLOEXEC)))),
      stored_(known_) {}

// Only a server's first stamp creates the file, because somebody may be emptying the directory later.
void CopyStamps::raise_stamp(CopyProgress const& progress, CopyStamp found, CopyStamp known_to_peer) {
    auto const time_of_day = static_cast<std::uint64_t>(to_ms(std::chrono::system_clock::now().time_since_epoch()));
    CopyStamp const next{stamp_series_of(node_, progress.directory),
                         std::max({time_of_day, found.count, known_.own.count, known_to_peer.count}) + 1};
    bool const is_first = !std::exchange(stamped_changes_, progress.changes);
    if (is_first) {
        known_.resumed_from = found.series == next.series ? found.count : next.count;
        known_.resumed_at = next.count;
    }
    raising_ = run_detached([progress, next, is_first] {
        UniqueFd file = open_copy_stamp(progress, O_WRONLY);
        if (!file && is_first) file = open_copy_stamp(progress, O_WRONLY | O_CREAT);
        return write_stamp_record(file, {.own = next}) ? next : CopyStamp{};
    });
}

std::string CopyStamps::look(Instant now, CopyView const& cluster, CopyProgress const& progress, CopyState& state) {
    if (CopyStamp const raised = has_result(raising_) ? raising_.get() : CopyStamp{}; raised.series != 0) {
        known_.own = raised;
        is_rebuilt_ = is_rebuilt_ && !stamped_changes_;
    }
    std::string const peers_text = cluster.peer ? copy_property(cluster.peer->attributes, copy_stamps_key) : "";
    KnownStamps const peers = KnownStamps::parse(peers_text);
    bool const is_primary = state.role == CopyRole::primary;
    if (!is_primary && state.role != CopyRole::replica) stamped_changes_.reset();
    note_peer(peers, !is_primary && cluster.peer && cluster.peer->role == CopyRole::primary);

    CopyStamp const found =
        raising_.valid() || is_rebuilt_ ? CopyStamp{} : read_stamp_record(open_copy_stamp(progress, O_RDONLY)).own;
    was_replaced_ = state.role == CopyRole::stopped && last_found_ && *last_found_ != found;
    if (!progress.directory.empty()) last_found_ = found;
    // For a primary, the peer's word comes too late. The peer then preserves its own copy.
    bool const went_back = found.is_before(known_.own) || (!is_primary && found.is_before(peers.peer));
    bool const both_know_stamps = !peers_text.empty() || known_.own.series != 0;
    bool const is_due =
        (is_primary || state.streaming) && stamped_changes_ != progress.changes && (now >= next_stamp_ || !stamped_changes_);
    if (is_due && both_know_stamps && !went_back && !raising_.valid()) {
        next_stamp_ = now + copy_stamp_interval;
        raise_stamp(progress, found, peers.peer);
    }
    remember();
    state.attributes[copy_stamps_key] = known_.text();
    if (went_back) return "Its files have gone back to an earlier state, as after the restore of a snapshot or a backup.";
    return peer_went_back_ ? "The primary was started on an earlier state of its files, so this copy may have newer data." : "";
}

// The remembered stamp is the evidence, so it stays until the copy is preserved.
void CopyStamps::note_peer(KnownStamps const& peers, bool peer_is_primary) {
    bool const same_series = known_.peer.series == peers.own.series;
    peer_went_back_ =
        peer_is_primary && same_series && peers.resumed_from < known_.peer.count && known_.peer.count < peers.resumed_at;
    if (!peer_went_back_ && peers.own.series != 0 && !peers.own.is_before(known_.peer)) known_.peer = peers.own;
}

// After a failure, the next stamp is another attempt.
void CopyStamps::remember() {
    if (memory_file_.empty() || (storing_.valid() && !has_result(storing_))) return;
    if (known_.own == stored_.own && known_.peer == stored_.peer) return;
    stored_ = known_;
    storing_ = run_detached([path = memory_file_, stamps = known_] { return remember_stamps(path, stamps); });
}

Result<Done> CopyStamps::settle(CopyProgress const& progress) {
    if (std::exchange(peer_went_back_, false)) known_.peer = {};
    UniqueFd const file = open_copy_stamp(progress, O_RDONLY);
    if (!file || write_stamp_record(open_copy_stamp(progress, O_WRONLY), {})) return Done{};
    return Error{fmt::format("cannot write {}/{}: {}", progress.directory, copy_stamp_file, std::strerror(errno))};
}

}  // namespace clusterd
