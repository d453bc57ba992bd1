// What is done on the quorum disk, synchronously, one step after the other: the body of the disk's I/O thread.
//
// It promises: nothing is written to a disk that isn't this cluster's; a slot that is bad, lost, rolled back or wiped is an error,
// never a free one; a slot isn't written that would take back what this node wrote before; a decision or configuration that the
// node's own slot on the disk names is never overwritten.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/adapters/quorum/disk_file.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/wire/decision.hpp"
#include "clusterd/wire/disk.hpp"

#include <array>
#include <functional>
#include <optional>
#include <set>

namespace clusterd {

using ParseConfig = std::function<Result<ConfigPtr>(std::string xml)>;

class DiskSession {
public:
    struct Settings {
        std::string path;
        std::string cluster;
        NodeIndex self = NodeIndex::a;
        Key key;  // the cluster's; the disk's own is derived
        ParseConfig parse_config;
        DiskOpener opener = open_disk;
        std::function<Instant()> clock = boot_now;
        std::string lock_dir;     // for DiskFile::lock; empty: it isn't asked
        bool read_first = false;  // in another disk's place: nothing is written before read_slots() has told which one this is
        bool only_look = false;   // nothing is written, and the lock isn't asked, before use()
    };
    explicit DiskSession(Settings settings);

    // What was only looked at is used from now on: as if it had just been made with `read_first`.
    void use() {
        settings_.only_look = false;
        settings_.read_first = true;
        accepted_ = 0;
        close();
    }
    // All zero: any with the right cluster name.
    void expect(Uuid const& cluster) { expected_ = cluster; }
    // Opens the disk where it isn't open. The header is read and held against cluster and uuid every time slots are read.
    Result<Done> open();
    void close() { file_.reset(); }
    bool is_open() const { return file_ != nullptr; }
    bool only_looks() const { return settings_.only_look; }
    // After an error: the disk is there and never was initialised.
    bool uninitialised() const { return uninitialised_; }
    DiskFault fault() const { return fault_; }  // After an error: its kind.
    Error refusal() const { return fault_ == DiskFault::refused ? refusal_ : Error{}; }
    bool went_back() const { return went_back_; }  // After an error: the disk has older contents than it had before.
    // Since the last successful write, a test write has failed, or two cycles in a row could not write.
    bool writes_fail() const { return failed_writes_ >= 2; }
    bool only_writes_fail() const { return write_failed_last_ && writes_fail(); }  // After an error: the disk can be read.
    DiskFile::Facts const* facts() const { return file_ ? &file_->facts() : nullptr; }
    StoreId disk() const { return header_.disk; }  // 0: none was read yet

    struct Slots {
        Slot own, peer;
        StoreId disk = 0;
        Uuid cluster{};
    };
    Result<Slots> read_slots();
    // After read_slots(): writes this node's scratch record in the same way as a slot.
    Result<Done> test_write();
    // The next read accepts the slots, however old they are.
    Result<Done> accept_older_contents();
    // Of an open disk: an error while commands from before the machine's boot may still be pending, and nothing is written.
    Result<Done> boot_wait_is_over() const;
    Result<Done> may_write_at_all() const;  // Of an open disk.
    // Write my slot, then read both: the peer's, and mine as a proof that the write arrived. `started` is taken just before the
    // write, also where it fails.
    Result<Slot> cycle(Slot const& mine, Instant& started);
    Result<Done> store_decision(Decision const& decision, std::uint8_t area);
    // The newest of what both slots name, where that is newer than `known`; else null. A configuration that can't be parsed is an error. What is older isn't even
    // read: it may have lain there for years, unreadable by now, or written by a version before.
    Result<DecisionPtr> load_decisions(DecisionId known = {});

    // The peer can read encrypted configurations, so no other is written any more. One that this node has on the disk says the same.
    void encrypt() { encrypts_ = true; }
    // After read_slots(): takes one step towards a disk on which this node has no configuration in clear text (clear_text.cpp).
    Result<Done> replace_clear_text();

    // Another cluster key counts, or two of them: reseal.cpp.
    void use(KeyRing const& cluster_keys) { keys_ = subkeys(cluster_keys, Purpose::quorum_disk); }
    // Seals what this node has on the disk with the key that seals now: the same content, written once more. The peer's is the peer's to seal.
    // In parts, from 0, so that cycles get their turn in between.
    static constexpr int reseal_parts = 5;
    Result<Done> reseal(int part);

private:
    struct Seen {  // of one node's slot, on the disk `of`: what may never go back
        StoreId of = 0;
        Incarnation incarnation = 0;
        std::uint64_t beat = 0;
        Term alone_term = 0;
        DecisionId newest = {};
    };

    Result<Slots> read_front();  // with retries; checks header and both slots, and remembers them
    Result<Slots> read_front_once();
    Result<Done> check_header(std::string_view block);
    Result<Done> check_not_back(NodeIndex node, Slot const& slot);
    Error note_failure(Error error);
    void remember(NodeIndex node, Slot const& slot);
    Result<Done> is_known() const;
    Result<Done> may_write(Slot const& mine) const;
    Result<Slot> opened_slot(std::string_view bytes, NodeIndex node) const;  // sealed with either key
    Result<AreaHeader> opened_area(std::string_view head, AreaKind kind, NodeIndex node) const;
    Result<Done> write_and_prove(std::uint64_t offset, std::string const& bytes);
    // Nothing there: no header in the optional.
    Result<std::optional<AreaHeader>> area_header(NodeIndex node, AreaKind kind, std::uint8_t area);
    Result<std::string> area_content(NodeIndex node, AreaHeader const& header);
    Result<Done> store_config(Config const& config, Slot const& own);
    Result<std::set<Hash>> needed_configs(Slot const& own);
    Result<Done> encrypt_config_area(AreaHeader const& plain, std::optional<AreaHeader> const& replaced, std::set<Hash> const& needed);
    Result<bool> erase_config_area(std::uint8_t area, std::size_t from);  // False if it was empty from there on.
    Result<DecodedDecision> named_decision(NodeIndex node, Slot const& slot);
    Result<DecisionPtr> load_decisions_once(DecisionId known);
    Result<ConfigPtr> find_config(Hash const& hash, NodeIndex first);
    std::uint64_t offset_of(NodeIndex node, AreaKind kind, std::uint8_t area) const;
    std::uint64_t size_of(AreaKind kind) const;
    Error about(std::string const& what) const { return Error{"the " + disk_or_witness(settings_.path) + " " + settings_.path + ": " + what}; }
    Error about(Error const& why) const { return {about(why.message).message, why.code}; }

    Settings settings_;
    KeyRing keys_;
    Uuid expected_{};
    std::unique_ptr<DiskFile> file_;
    DiskHeader header_;  // as read last; valid while disk != 0
    bool uninitialised_ = false;
    bool went_back_ = false;
    bool write_failed_last_ = false;
    int failed_writes_ = 0;
    DiskFault fault_ = DiskFault::other;
    Error refusal_ = {};
    StoreId accepted_ = 0;  // the disk that read_slots() last told; cycles on another one are refused until it told that
    std::array<Seen, 2> seen_{};
    Seen attempted_;  // of my own writes, whether they arrived or not
    std::array<std::optional<Hash>, 2> config_there_{};  // known to stand intact in my configuration areas of the disk `config_there_of_`
    StoreId config_there_of_ = 0;
    bool encrypts_ = false;
    StoreId without_clear_text_ = 0;  // The disk on which replace_clear_text() has finished.
};

}  // namespace clusterd
