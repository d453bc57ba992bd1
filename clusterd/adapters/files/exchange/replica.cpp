#include "clusterd/adapters/files/exchange/replica.hpp"

#include "clusterd/adapters/files/disk/tree_writer.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <chrono>

namespace clusterd::files {
namespace {

// `rm -r *` empties a tree although it leaves the hidden names.
enum class Fullness : std::uint8_t { empty, only_hidden, filled };

Fullness fullness_of(Manifest const& manifest) {
    Fullness found = Fullness::empty;
    for (auto const& [path, entry] : manifest) {
        if (entry.size == 0 && entry.target.empty()) continue;
        if (!path.starts_with('.')) return Fullness::filled;
        found = Fullness::only_hidden;
    }
    return found;
}

}  // namespace

Replica::Replica(FilesSpec files, std::string const& archive_path, Disk& disk, Hooks hooks)
    : files_(std::move(files)),
      disk_(disk),
      hooks_(std::move(hooks)),
      archive_(archive_path, disk),
      scanner_(files_, archive_, hooks_.visit),
      ledger_(archive_.load()),
      owner_(ledger_.owner) {
    // A path that a new configuration excludes has not been deleted.
    for (Manifest* manifest : {&ledger_.common, &ledger_.current, &ledger_.unwritten, &ledger_.proposed.changes})
        std::erase_if(*manifest, [this](auto const& each) { return is_excluded(files_, each.first); });
    std::erase_if(ledger_.mounts, [this](auto const& path) { return lies_within(path, files_.path) && !covers(files_, path); });
    common_id_ = hash_of(packed(ledger_.common));
}

void Replica::finish_writing() {
    if (ledger_.unwritten.empty()) return;
    if (hooks_.writing) hooks_.writing(true);
    Changes result;
    try {
        result = TreeWriter(files_.path, ledger_.current, archive_, disk_).write(ledger_.unwritten);
    } catch (Failure const&) {
        if (hooks_.writing) hooks_.writing(false);
        throw;
    }
    if (hooks_.writing) hooks_.writing(false);
    Changes const written = std::exchange(ledger_.unwritten, {});
    std::erase_if(result, [&written](auto const& each) { return each.second == written.at(each.first); });
    record(written, ledger_.unwritten_origin, false);
    record(result, "kept here instead", false);
    // This node never had those entries, so they are no common version.
    for (auto const& [path, entry] : result) ledger_.common[path] = {.kind = EntryKind::unknown};
    if (!result.empty()) common_id_ = hash_of(packed(ledger_.common));
    save();
    if (hooks_.written) hooks_.written(written, ledger_.unwritten_origin);
}

void Replica::refresh() {
    is_scanned_ = false;
    finish_writing();
    Scan scan = scanner_.scan();
    mounts_ = std::move(scan.mounts);
    parents_ = std::move(scan.parents);
    is_scanned_ = true;
    Changes const changes = changes_between(ledger_.current, scan.manifest);
    if (changes.empty() && ledger_.owner == owner_ && std::ranges::includes(ledger_.mounts, mounts_)) return;
    bool const is_first = ledger_.versions.empty();
    bool const as_owner = owner_ && (ledger_.owner || is_first);
    char const* const origin = as_owner ? "changed here" : "changed here, on the standby";
    record(changes, is_first ? "first seen" : origin, as_owner);
    ledger_.owner = owner_;
    ledger_.mounts.insert(mounts_.begin(), mounts_.end());
    if (tree_state() != TreeState::whole) ledger_.offered.clear();
    save();
}

void Replica::set_owner(bool owner) {
    if (owner == owner_) return;
    try {
        if (owner_) refresh();
    } catch (Failure const&) {
        ledger_.offered.clear();
    }
    owner_ = owner;
    ledger_.owner = false;
    if (owner)
        refresh();
    else
        save();
}

void Replica::withdraw_offers() {
    if (ledger_.offered.empty()) return;
    ledger_.offered.clear();
    save();
}

Changes Replica::way_back(std::uint64_t version) const {
    Manifest const wanted = version == 0 ? ledger_.common : ledger_.manifest_of(version);
    if (!wanted.contains("") || (wanted.size() == 1 && wanted.at("").kind == EntryKind::unknown))
        throw Failure(version == 0 ? "the nodes have no common version yet; name a version of 'clusterctl files log'"
                                   : files_.path + " did not exist in that version");
    Changes changes = changes_between(ledger_.current, wanted);
    std::erase_if(changes,
                  [this](auto const& each) { return each.second.kind == EntryKind::unknown || is_excluded(files_, each.first); });
    return changes;
}

void Replica::revert(Changes const& changes, std::string const& origin) {
    if (tree_state() == TreeState::unmounted) throw Failure("a filesystem of " + files_.path + " is not mounted; mount it first");
    ledger_.unwritten = changes;
    ledger_.unwritten_origin = origin;
    save();
    finish_writing();
    for (auto const& [path, entry] : changes) {
        if (entry_at(ledger_.current, path) != entry) throw Failure(joined(files_.path, path) + " could not be reverted");
        if (owner_) ledger_.offered.insert(path);
    }
    save();
}

TreeState Replica::tree_state() const {
    if (ledger_.current.empty()) return ledger_.versions.empty() ? TreeState::whole : TreeState::missing;
    if (!std::ranges::includes(mounts_, ledger_.mounts)) return TreeState::unmounted;
    return fullness_of(ledger_.current) < fullness_of(ledger_.common) ? TreeState::emptied : TreeState::whole;
}

std::string Replica::serve(std::string_view request) {
    using Calls = boost::mp11::mp_list<LookCall, ValidateCall, LackCall, ReadCall, StoreCall, ProposeCall, CommitCall, AdoptCall,
                                       ConcludeCall>;
    std::string result;
    boost::mp11::mp_for_each<Calls>([&]<class Call>(Call const&) {
        if (request.starts_with(Call::letter)) result = packed(this->answer(unpacked<Call>(request.substr(1))));
    });
    if (result.empty()) throw Failure("a request about files is unknown; install the same version of clusterd on both nodes");
    return result;
}

View Replica::answer(LookCall const& call) {
    if (call.scan_first || !is_scanned_ || !ledger_.unwritten.empty()) refresh();
    return {.common_id = common_id_,
            .proposed_id = ledger_.proposed_id,
            .version = ledger_.version(),
            .owner = owner_,
            .state = tree_state(),
            .changes = call.list_all ? ledger_.current : changes_between(ledger_.common, ledger_.current),
            .offered = ledger_.offered,
            .parents = parents_};
}

Rejection Replica::answer(ValidateCall const& call) {
    // The second scan also keeps the first part of an `rm -r` from being copied.
    if (!hooks_.validate && !call.deletes) return {};
    Rejection rejection = hooks_.validate ? hooks_.validate() : Rejection{};
    Changes const since = changes_between(ledger_.current, scanner_.scan().manifest);
    if (since.empty() && call.version == ledger_.version()) return rejection;
    throw Interrupted(joined(files_.path, since.empty() ? "" : since.begin()->first) + " keeps changing");
}

std::set<Hash> Replica::answer(LackCall call) const {
    std::erase_if(call.contents, [this](Hash const& content) { return archive_.has(content); });
    return std::move(call.contents);
}

std::vector<Piece> Replica::answer(ReadCall call) {
    std::uint64_t left = 2 * bytes_in_a_call;
    for (Piece& piece : call.pieces) {
        if (piece.size > left) throw Failure("a request for files is too large");
        left -= piece.size;
        if (piece.offset == 0 && !archive_.verify(piece.content)) {
            is_scanned_ = false;
            throw Interrupted("a stored version of " + files_.path + " is damaged");
        }
        piece.bytes = archive_.read(piece.content, piece.offset, piece.size);
    }
    return std::move(call.pieces);
}

bool Replica::answer(StoreCall const& call) {
    for (Piece const& piece : call.pieces) archive_.receive(piece.content, piece.offset, piece.bytes, piece.last);
    return true;
}

Hash Replica::answer(ProposeCall const& call) {
    check_agreement(call.agreement);
    ledger_.proposed = call.agreement;
    ledger_.proposed_id = hash_of(packed(ledger_.common_after(call.agreement)));
    save();
    return ledger_.proposed_id;
}

bool Replica::answer(CommitCall const& call) {
    check_agreement(call.agreement);
    if (!call.replaced.empty()) {
        refresh();
        Changes writes = checked_writes(call);
        TreeWriter(files_.path, ledger_.current, archive_, disk_).create_parents(call.parents);
        ledger_.unwritten = std::move(writes);
        ledger_.unwritten_origin = call.origin;
    }
    set_common(ledger_.common_after(call.agreement));
    finish_writing();
    return true;
}

bool Replica::answer(AdoptCall const& call) {
    if (call.proposed_id != ledger_.proposed_id) throw Interrupted("the common version has changed");
    set_common(ledger_.common_after(ledger_.proposed));
    return true;
}

bool Replica::answer(ConcludeCall const& call) {
    bool const accepts_mounts = call.equal && is_scanned_ && !ledger_.current.empty() && ledger_.mounts != mounts_;
    if (accepts_mounts) ledger_.mounts = mounts_;
    if (std::exchange(ledger_.lacks, call.lacks) != call.lacks || accepts_mounts) save();
    if (call.is_final && hooks_.concluded) hooks_.concluded();
    return true;
}

void Replica::check_agreement(Agreement const& agreement) const {
    if (agreement.from != common_id_) throw Interrupted("the common version has changed");
    for (auto const& [path, entry] : agreement.changes) {
        bool const breaks_root = path.empty() && (entry.kind == EntryKind::link || !entry.exists());
        if (!is_confined(path) || is_excluded(files_, path) || entry.kind > EntryKind::unknown || breaks_root)
            throw Failure("the other node sent a path that does not belong to " + files_.path);
    }
}

Changes Replica::checked_writes(CommitCall const& call) {
    Changes writes;
    Metadata metadata;
    if (call.state != tree_state()) throw Interrupted(files_.path + " keeps changing");
    for (auto const& [path, replaced] : call.replaced) {
        std::string const shown = joined(files_.path, path);
        auto const change = call.agreement.changes.find(path);
        if (change == call.agreement.changes.end() || change->second.kind == EntryKind::unknown)
            throw Failure("the other node sent an incomplete change");
        Entry const& entry = change->second;
        if (entry_at(ledger_.current, path) != replaced) throw Interrupted(shown + " keeps changing");
        if (entry.is_file() && !archive_.has(entry.content)) throw Interrupted("a transfer was interrupted");
        if (entry.exists()) metadata.check_accounts(entry, shown);
        writes[path] = entry;
    }
    return writes;
}

void Replica::set_common(Manifest common) {
    ledger_.common = std::move(common);
    ledger_.proposed = {};
    ledger_.proposed_id = {};
    common_id_ = hash_of(packed(ledger_.common));
    std::erase_if(ledger_.offered,
                  [this](auto const& path) { return entry_at(ledger_.common, path) == entry_at(ledger_.current, path); });
    save();
}

void Replica::record(Changes const& changes, std::string const& origin, bool offered) {
    auto const now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    if (ledger_.add_version(changes, origin, now.count())) has_garbage_ = true;
    for (auto const& [path, entry] : changes) {
        if (offered && (entry.exists() || ledger_.common.contains(path) || ledger_.proposed.changes.contains(path)))
            ledger_.offered.insert(path);
        else
            ledger_.offered.erase(path);
    }
}

void Replica::save() {
    is_spoiled_ = true;
    archive_.save(ledger_);
    is_spoiled_ = false;
    if (std::exchange(has_garbage_, false)) archive_.keep_only(ledger_.needed_contents());
}

}  // namespace clusterd::files
