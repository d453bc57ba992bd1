#include "clusterd/features/data/machine/files/exchange/replica.hpp"

#include "clusterd/features/data/machine/files/disk/tree_writer.hpp"
#include "clusterd/features/data/machine/files/model/pem.hpp"
#include "clusterd/features/data/machine/files/model/ties.hpp"
#include "clusterd/platform/machine/cron_text.hpp"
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

void Replica::take_due_change() {
    auto const due = hooks_.admission != nullptr ? hooks_.admission->due(files_.path) : std::nullopt;
    if (!due) return;
    auto const is_usable = [this](auto const& write) {
        return !is_excluded(files_, write.first) && (!write.second.is_file() || archive_.has(write.second.content));
    };
    if (ledger_.unwritten.empty() && due->version == ledger_.version() && std::ranges::all_of(due->writes, is_usable)) {
        ledger_.unwritten = due->writes;
        ledger_.unwritten_origin = due->origin;
        save();
    }
    hooks_.admission->settle(files_.path);
}

void Replica::finish_writing() {
    take_due_change();
    if (ledger_.unwritten.empty()) return;
    if (hooks_.writing) hooks_.writing(true);
    Changes result;
    try {
        result = TreeWriter(files_.path, ledger_.current, archive_, disk_).write(ledger_.unwritten);
    } catch (Failure const&) {
        if (hooks_.writing) hooks_.writing(false);
        throw;
    }
    if (hooks_.placed) hooks_.placed(ledger_.unwritten);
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
    too_long_ = std::move(scan.too_long);
    linked_directory_ = std::move(scan.linked_directory);
    if (judged_directory_.empty()) judged_directory_ = linked_directory_;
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
    using Calls = boost::mp11::mp_list<LookCall, ValidateCall, LackCall, ReadCall, StoreCall, ProposeCall, AdoptCall, ConcludeCall,
                                       GreetCall, SubmitCall, TiesCall, PackagedCall>;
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
    check_link();
    Rejection rejection = hooks_.validate ? hooks_.validate() : Rejection{};
    for (auto const& [path, entry] : changes_between(ledger_.common, ledger_.current))
        if (rejection.why.empty() && !ledger_.is_original(path))
            rejection = harmful_change(path, entry_at(ledger_.common, path), entry);
    // The second scan also keeps the first part of an `rm -r` from being copied.
    if (hooks_.validate || call.deletes || !rejection.why.empty()) check_unchanged(call.version);
    return rejection;
}

std::string Replica::small_content(Entry const& entry) const {
    bool const is_readable = entry.is_file() && entry.size <= largest_pem && archive_.has(entry.content);
    return is_readable ? archive_.read(entry.content, 0, entry.size) : "";
}

Rejection Replica::harmful_change(std::string const& path, Entry const& before, Entry const& after) const {
    std::string const shown = joined(files_.path, path), content = small_content(after);
    if (!after.is_file() || content.size() != after.size) return {};
    std::string const earlier = small_content(before);
    if (machine::loses_cron_guard(shown, earlier, content))
        return {"a job in " + shown + " has lost its guard, and would run on both nodes (run 'clusterctl protect' again)"};
    if (!damages_pem(shown, earlier, content) || is_by_product(shown)) return {};
    return {"the certificate or key in " + shown + " is incomplete"};
}

// This protects a pair in which one node cannot tell where its link leads.
void Replica::check_link() const {
    if (linked_directory_.empty() || linked_directory_ == judged_directory_) return;
    throw Failure(
        "a symbolic link was switched to " + linked_directory_ +
        "; install the same files on the other node, or set 'path' to the directory that contains the link and its targets");
}

void Replica::check_unchanged(std::uint64_t version) {
    Changes const since = changes_between(ledger_.current, scanner_.scan().manifest);
    if (since.empty() && version == ledger_.version()) return;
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

Rejection Replica::answer(SubmitCall const& submitted) {
    CommitCall const& call = submitted.commit;
    check_agreement(call.agreement);
    if (!call.replaced.empty()) {
        refresh();
        Changes writes = checked_writes(call);
        if (!submitted.force) check_link();
        TreeWriter writer(files_.path, ledger_.current, archive_, disk_);
        writer.check_writable(writes);
        writer.create_parents(call.parents);
        Rejection refusal = submitted.force || is_first_copy(call) ? Rejection{} : admit(writes, call.origin);
        is_refusing_ = !refusal.why.empty();
        if (is_refusing_) return refusal;
        ledger_.unwritten = std::move(writes);
        ledger_.unwritten_origin = call.origin;
    }
    set_common(ledger_.common_after(call.agreement));
    finish_writing();
    return {};
}

// The files that a new standby came with are not worth keeping, and its other sets may not have arrived yet.
bool Replica::is_first_copy(CommitCall const& call) const {
    auto const was_never_common = [this](auto const& each) {
        return entry_at(ledger_.common, each.first).kind == EntryKind::unknown && ledger_.is_original(each.first);
    };
    return !owner_ && (call.agreement.from_nothing || std::ranges::any_of(call.replaced, was_never_common));
}

Rejection Replica::admit(Changes const& writes, std::string const& origin) {
    std::set<Hash> contents;
    for (auto const& [path, entry] : writes) {
        contents.insert(entry.content);
        if (!ledger_.current.contains(path)) continue;
        if (Rejection damage = harmful_change(path, ledger_.current.at(path), entry); !damage.why.empty()) return damage;
    }
    if (!hooks_.test) return {};
    bool const is_new = arrived_ != contents;
    if (is_new) hooks_.admission->withdraw(files_.path);
    archive_.make_contents_durable();
    Rejection refusal = hooks_.admission->admit({files_.path, archive_.path(), ledger_.version(), writes, origin}, hooks_.test);
    arrived_ = std::move(contents);
    if (refusal.why.empty()) {
        check_unchanged(ledger_.version());
    } else if (is_new) {
        has_garbage_ = true;
        save();
    }
    return refusal;
}

std::string Replica::answer(GreetCall const& /*call*/) {
    return judged_directory_ = linked_directory_;
}

Paths Replica::answer(TiesCall const& call) const {
    return tied_paths(ledger_, call.held, call.ready, [this](Entry const& file) { return small_content(file); });
}

Paths Replica::answer(PackagedCall const& call) const {
    Paths present = call.paths;
    std::erase_if(present, [this](std::string const& path) { return !entry_at(ledger_.current, path).is_file(); });
    return hooks_.packaged && !present.empty() ? hooks_.packaged(present) : Paths();
}

bool Replica::answer(AdoptCall const& call) {
    if (call.proposed_id != ledger_.proposed_id) throw Interrupted("the common version has changed");
    set_common(ledger_.common_after(ledger_.proposed));
    return true;
}

bool Replica::answer(ConcludeCall const& call) {
    if (call.is_final && !std::exchange(is_refusing_, false) && hooks_.admission != nullptr)
        hooks_.admission->withdraw(files_.path);
    if (call.equal) judged_directory_ = linked_directory_;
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
        if (entry.is_file() && !archive_.verify(entry.content)) throw Interrupted("a transfer was interrupted");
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
    if (!std::exchange(has_garbage_, false)) return;
    std::set<Hash> needed = ledger_.needed_contents();
    needed.insert(arrived_.begin(), arrived_.end());
    archive_.keep_only(needed);
}

}  // namespace clusterd::files
