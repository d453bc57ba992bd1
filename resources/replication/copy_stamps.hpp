// Notices that a copy has gone back in time although its files look untouched, as after the rollback of a disk's snapshot.
//
// While the data changes, a stamp in the data directory is raised about once a second. Only when that is on the disk do the state
// directories of both nodes remember it. So a power cut never leaves a stamp that is lower than a remembered one, but a restore
// does.
#pragma once

#include "resources/replication/engine.hpp"

#include <future>

namespace clusterd {

inline constexpr char const* copy_stamps_key = "stamps";

struct CopyStamp {
    std::uint64_t series = 0;  // It stands for the node and the directory, because a rebuild brings the peer's stamp along.
    std::uint64_t count = 0;   // It follows the time of day in milliseconds, but never falls.

    bool is_before(CopyStamp const& other) const { return series != 0 && series == other.series && count < other.count; }
    bool operator==(CopyStamp const&) const = default;
};

// What one node knows. The stamp's file, the state directory's file and the attribute all have this form.
struct KnownStamps {
    CopyStamp own = {};
    CopyStamp peer = {};
    // When the server was last started, its stamp went from one count to the other. Its data has seen no count between them.
    std::uint64_t resumed_from = 0;
    std::uint64_t resumed_at = 0;

    std::string text() const;
    // Text that is invalid or too long gives no stamps.
    static KnownStamps parse(std::string const& text);
    bool operator==(KnownStamps const&) const = default;
};

class CopyStamps {
public:
    // If `memory_file` is empty, nothing is remembered beyond this process.
    CopyStamps(std::string node, std::string memory_file);

    // Raises the stamp if that is due, and adds the attribute. Returns why the copy must be preserved, or an empty string.
    std::string look(Instant now, CopyView const& cluster, CopyProgress const& progress, CopyState& state);
    // The last look() has found another stamp than the one before it, and no server was running.
    bool was_replaced_while_stopped() const { return was_replaced_; }
    // The copy has become foreign, so the reason that look() gave is dealt with.
    Result<Done> settle(CopyProgress const& progress);
    // Until the copy replicates again, its stamp may be any that the peer's directory had.
    void note_rebuild() {
        is_rebuilt_ = true;
        stamped_changes_.reset();
    }

private:
    void raise_stamp(CopyProgress const& progress, CopyStamp found, CopyStamp known_to_peer);
    void note_peer(KnownStamps const& peers, bool peer_is_primary);
    void remember();

    std::string const node_;
    std::string const memory_file_;
    KnownStamps known_, stored_;
    std::future<CopyStamp> raising_;
    std::future<bool> storing_;
    std::optional<std::uint64_t> stamped_changes_;  // It is absent until the first stamp of the running server.
    Instant next_stamp_ = long_ago;
    std::optional<CopyStamp> last_found_;
    bool was_replaced_ = false;
    bool is_rebuilt_ = false;
    bool peer_went_back_ = false;
};

// It is the same in every build and version, so it may be stored.
std::uint64_t stable_hash(std::string const& text);

}  // namespace clusterd
