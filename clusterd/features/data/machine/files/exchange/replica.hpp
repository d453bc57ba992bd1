// One node's side of a set of files: its tree, its archive and its ledger. It answers the calls of an exchange. Everything blocks.
#pragma once

#include "clusterd/features/data/machine/files/disk/scanner.hpp"
#include "clusterd/features/data/machine/files/exchange/admission.hpp"
#include "clusterd/features/data/machine/files/exchange/calls.hpp"

namespace clusterd::files {

class Replica {
public:
    // Each may be empty.
    struct Hooks {
        std::function<Rejection()> validate = {};
        DirectoryVisitor visit = {};
        std::function<void(bool begins)> writing = {};
        // The files are in place, and starts are still held back. This is repeated after a crash.
        std::function<void(Changes const& changes)> placed = {};
        std::function<void(Changes const& changes, std::string const& origin)> written = {};
        std::function<void()> concluded = {};
        std::function<Paths(Paths const&)> packaged = {};
        Admission* admission = nullptr;
        Admission::Test test = {};  // It needs `admission`.
    };

    Replica(FilesSpec files, std::string const& archive_path, Disk& disk, Hooks hooks);

    // Completes a change that was interrupted, or that was admitted together with another set's.
    void finish_writing();
    // Scans the tree, and records what has changed as a version.
    void refresh();
    void distrust_time_stamps() { scanner_.forget(); }
    // The changes up to now count for the previous role. Until the first call, the role is the one in the ledger.
    void set_owner(bool owner);
    // The changes that this node made as the owner are no longer copied automatically.
    void withdraw_offers();
    // What leads back to a version, or to the common version if `version` is 0.
    Changes way_back(std::uint64_t version) const;
    void revert(Changes const& changes, std::string const& origin);

    // `request` may be any bytes.
    std::string serve(std::string_view request);

    Ledger const& ledger() const { return ledger_; }
    Archive const& archive() const { return archive_; }
    TreeState tree_state() const;
    std::string const& too_long() const { return too_long_; }  // See Scan.
    // The ledger could not be stored, so the object must be replaced.
    bool is_spoiled() const { return is_spoiled_; }

private:
    View answer(LookCall const& call);
    Rejection answer(ValidateCall const& call);
    std::set<Hash> answer(LackCall call) const;
    std::vector<Piece> answer(ReadCall call);
    bool answer(StoreCall const& call);
    Hash answer(ProposeCall const& call);
    bool answer(AdoptCall const& call);
    bool answer(ConcludeCall const& call);
    std::string answer(GreetCall const& call);
    Rejection answer(SubmitCall const& submitted);
    Paths answer(TiesCall const& call) const;
    Paths answer(PackagedCall const& call) const;

    void take_due_change();
    bool is_first_copy(CommitCall const& call) const;
    Rejection admit(Changes const& writes, std::string const& origin);
    void check_unchanged(std::uint64_t version);
    void check_link() const;
    std::string small_content(Entry const& entry) const;
    Rejection harmful_change(std::string const& path, Entry const& before, Entry const& after) const;
    void check_agreement(Agreement const& agreement) const;
    Changes checked_writes(CommitCall const& call);
    void set_common(Manifest common);
    void record(Changes const& changes, std::string const& origin, bool offered);
    void save();

    FilesSpec files_;
    Disk& disk_;
    Hooks hooks_;
    Archive archive_;
    Scanner scanner_;
    Ledger ledger_;
    Hash common_id_{};
    bool owner_;
    Paths mounts_;
    std::vector<Entry> parents_;
    std::string too_long_;
    // As of the last scan, and as of the last time that a comparison has judged the link. See GreetCall.
    std::string linked_directory_, judged_directory_;
    std::set<Hash> arrived_;    // The contents of the change that was tested last.
    bool is_refusing_ = false;  // A change was refused in the current exchange.
    bool is_scanned_ = false;
    bool has_garbage_ = true;
    bool is_spoiled_ = false;
};

}  // namespace clusterd::files
