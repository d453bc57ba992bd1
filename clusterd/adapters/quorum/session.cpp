#include "clusterd/adapters/quorum/session.hpp"

#include "clusterd/adapters/quorum/refusal.hpp"
#include "clusterd/adapters/quorum/reused_buffers.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/disk_id.hpp"
#include "clusterd/wire/config_hash.hpp"

#include <algorithm>
#include <array>
#include <thread>

namespace clusterd {

namespace {

constexpr int tries = 3;
constexpr auto between_tries = std::chrono::milliseconds(2);

constexpr NodeIndex both_nodes[] = {NodeIndex::a, NodeIndex::b};

std::string node_text(NodeIndex n) { return n == NodeIndex::a ? "node 1" : "node 2"; }
std::string id_text(DecisionId id) { return "(" + std::to_string(id.term) + ", " + std::to_string(id.index) + ")"; }

// The error is in this node's own set-up, so it says nothing about the disk or its path.
bool is_local_fault(ReasonCode code) {
    return code == ReasonCode::disk_helper_not_started || code == ReasonCode::disk_helper_exited || code == ReasonCode::witness_client_unusable;
}

}  // namespace

DiskSession::DiskSession(Settings settings) : settings_(std::move(settings)), keys_(subkeys({settings_.key, KeyStage::one, {}}, Purpose::quorum_disk)) {}

Result<Done> DiskSession::open() {
    if (file_) return Done{};
    uninitialised_ = went_back_ = write_failed_last_ = false;
    fault_ = DiskFault::unreachable;
    auto file = settings_.opener(settings_.path, DiskAccess::read_write);
    if (!file && settings_.only_look && !is_witness(settings_.path) && !is_local_fault(file.failure().code)) return Error{file.error() + ". Check that the disk is attached to both nodes and has the same path on both nodes"};
    if (!file) return note_failure(file.failure());
    auto const bytes = (*file)->facts().bytes;
    BlockBuffer block(disk_block);
    if (bytes >= disk_block)
        if (auto const got = (*file)->read(0, block); !got) return with_remedy(got.failure());
    if (auto const good = check_header(block.view()); !good) return good;
    std::uint64_t const needed = std::max<std::uint64_t>(min_disk_bytes, header_.geometry.total());
    if (bytes < needed) return about("it has only " + std::to_string(bytes) + " bytes but needs " + std::to_string(needed) + ". The disk was shrunk, or the path leads to the wrong device");
    if (!settings_.lock_dir.empty() && !settings_.only_look)
        if (auto const alone = (*file)->lock(settings_.lock_dir + "/quorum-" + std::to_string(header_.disk) + ".lock"); !alone) return about(alone.error());
    file_ = std::move(*file);
    return Done{};
}

Result<Done> DiskSession::check_header(std::string_view block) {
    fault_ = DiskFault::other;
    uninitialised_ = !looks_like_disk_header(block);
    if (uninitialised_ && settings_.only_look) return about("it is not the one that was just initialised. Check that the path leads to the same storage on both nodes");  // never: initialise that one, too
    if (uninitialised_) return about("it isn't initialised");  // Only the diagnosis knows whether initialising it is safe.
    auto header = decode_disk_header(block);
    if (!header && header.failure().code == ReasonCode::newer_format) return about(header.failure());
    if (!header) return about(header.error() + ". Inspect it with: clusterctl quorum show " + settings_.path);
    if (header->cluster != settings_.cluster)
        return about("it belongs to the cluster '" + header->cluster + "', not to '" + settings_.cluster + "'. Check the path in <quorum>");
    if (expected_ != Uuid{} && header->uuid != expected_)
        return about("it belongs to another cluster of the same name (" + uuid_text(header->uuid) + ", expected " + uuid_text(expected_) + "). Check the path in <quorum>");
    header_ = std::move(*header);
    return Done{};
}

Result<DiskSession::Slots> DiskSession::read_front_once() {
    BlockBuffer& front = ReusedBuffers::for_reading(disk_front_bytes);
    fault_ = DiskFault::unreachable;
    went_back_ = write_failed_last_ = false;
    if (auto const got = file_->read(0, front); !got) return note_failure(about(got.failure()));
    if (auto const good = check_header(front.view().substr(0, disk_block)); !good) return good.failure();
    went_back_ = file_->is_restored_copy() && expected_ != Uuid{};  // A pair that has never started could not accept the copy.
    if (went_back_) return about("its data was restored from a copy");
    Slots slots;
    slots.disk = header_.disk;
    slots.cluster = header_.uuid;
    for (auto const node : both_nodes) {
        auto slot = opened_slot(front.view().substr(header_.geometry.slot(node), slot_bytes), node);
        if (!slot && slot.failure().code == ReasonCode::newer_format) return about(slot.failure());
        if (!slot) {
            fault_ = DiskFault::bad_slot;
            return about(slot.error() + ". Both nodes need the same key");
        }
        if (auto const good = check_not_back(node, *slot); !good) return good.failure();
        (node == settings_.self ? slots.own : slots.peer) = *slot;
    }
    return slots;
}

// A slot that is bad, or older than it was, may be one that is being written or read over another path: so it is read again.
Result<DiskSession::Slots> DiskSession::read_front() {
    for (int n = 1;; ++n) {
        auto slots = read_front_once();
        if (slots) {
            remember(settings_.self, slots->own);
            remember(other(settings_.self), slots->peer);
            return slots;
        }
        if (n == tries) {
            close();  // the next request opens it again: a device that was taken away may be back under the same name
            return slots;
        }
        std::this_thread::sleep_for(between_tries);
    }
}

Result<Done> DiskSession::check_not_back(NodeIndex node, Slot const& slot) {
    Seen const& seen = seen_[at(node)];
    if (seen.of != header_.disk) return Done{};
    std::string const whose = "the record of " + node_text(node);
    bool const wiped = slot.incarnation == 0 && seen.incarnation != 0;
    bool const foreign = node == settings_.self && attempted_.of == header_.disk && slot.incarnation != attempted_.incarnation && slot.incarnation != seen.incarnation;
    // A second clusterd would have continued the write counter.
    went_back_ = wiped || slot.alone_term < seen.alone_term || slot.newest < seen.newest || ((foreign || slot.incarnation == seen.incarnation) && slot.beat < seen.beat);
    if (foreign && !went_back_) return about(whose + " (this node) does not contain the data that this node wrote. The storage lost the write, or a second clusterd is running as this node");
    if (wiped) return about(whose + " was wiped. A write was lost, or the data was erased or restored from a copy");
    if (went_back_) return about(whose + " has gone back to an older state (write counter " + std::to_string(slot.beat) + " after " + std::to_string(seen.beat) + "). The storage lost the write, or was restored from a copy");
    return Done{};
}

void DiskSession::remember(NodeIndex node, Slot const& slot) { seen_[at(node)] = Seen{header_.disk, slot.incarnation, slot.beat, slot.alone_term, slot.newest}; }

Error DiskSession::note_failure(Error error) {
    write_failed_last_ = is_write_failure(error);
    if (write_failed_last_) failed_writes_ = 2;
    if (is_witness_refusal(error.code)) fault_ = DiskFault::refused;
    refusal_ = error;
    return with_remedy(std::move(error));
}

Result<Done> DiskSession::accept_older_contents() {
    if (auto const opened = open(); !opened) return opened;
    if (auto const accepted = file_->accept_restored_copy(); !accepted) {
        close();
        return note_failure(about(accepted.failure()));
    }
    seen_ = {};
    attempted_ = {};
    config_there_ = {};
    return Done{};
}

Result<Done> DiskSession::test_write() {
    if (auto const allowed = may_write_at_all(); !allowed) return allowed;
    std::string const content = std::to_string((settings_.clock() - Instant{}).count()) + "\n";
    if (auto const written = file_->test_write(header_.geometry.scratch(settings_.self), content); !written) {
        fault_ = DiskFault::unreachable;
        close();
        return note_failure(as_write_failure(written.failure()));
    }
    failed_writes_ = 0;
    return Done{};
}

Result<DiskSession::Slots> DiskSession::read_slots() {
    if (auto const opened = open(); !opened) return opened.failure();
    auto slots = read_front();
    // A node that lost its store must not found the cluster anew, whatever the other one has decided.
    if (slots && replaces_another(header_.disk) && expected_ == Uuid{} && !slots->own.newest.exists() && !slots->peer.newest.exists())
        return about("it is a replacement for an existing cluster, and this node has no stored state of that cluster. This node is waiting to join the other node");
    if (slots) accepted_ = slots->disk;
    return slots;
}

// To whoever asks: the disk that read_slots() told of.
Result<Done> DiskSession::is_known() const {
    if (settings_.only_look) return about("it is open read-only, because it is not this cluster's third vote yet");
    if (settings_.read_first && accepted_ == 0) return about("it replaces another third vote, and cannot be used until both nodes' records have been read");
    if (accepted_ != 0 && header_.disk != accepted_) return about("it was initialised again, and cannot be used until both nodes' records have been read");
    return Done{};
}

Result<Done> DiskSession::may_write_at_all() const {
    if (auto const known = is_known(); !known) return known;
    return boot_wait_is_over();
}

Result<Done> DiskSession::boot_wait_is_over() const {
    auto const pending = file_->facts().command_time - (settings_.clock() - Instant{});
    if (pending > Duration{})
        return about("this node has just booted, and commands from before the boot may still be pending in the device. The disk becomes usable automatically in " +
                     std::to_string(std::chrono::ceil<std::chrono::seconds>(pending).count()) + " s, when the disk's SCSI timeout has passed");
    return Done{};
}

Result<Done> DiskSession::may_write(Slot const& mine) const {
    if (auto const allowed = may_write_at_all(); !allowed) return allowed;
    Seen const& seen = seen_[at(settings_.self)];
    Term const ever = std::max(seen.alone_term, attempted_.of == header_.disk ? attempted_.alone_term : 0);
    if (mine.alone_term < ever)
        return about("this node's record shows that this node ran alone in leadership term " + std::to_string(ever) + ", so the record is not overwritten with the older term " + std::to_string(mine.alone_term));
    bool const stuck = (mine.incarnation == seen.incarnation && mine.beat <= seen.beat) ||
                       (attempted_.of == header_.disk && mine.incarnation == attempted_.incarnation && mine.beat <= attempted_.beat);
    if (stuck) return about("write number " + std::to_string(mine.beat) + " is already in this node's record, so the write is not repeated");
    return Done{};
}

Result<Slot> DiskSession::cycle(Slot const& mine, Instant& started) {
    started = settings_.clock();
    if (auto const opened = open(); !opened) return opened.failure();
    if (seen_[at(settings_.self)].of != header_.disk)  // a new process, or a new disk: my own slot is read before it is written
        if (auto const front = read_front(); !front) return front.failure();
    if (auto const allowed = may_write(mine); !allowed) return allowed.failure();
    BlockBuffer const& block = ReusedBuffers::for_writing(encode_slot(mine, header_.binding(), settings_.self, keys_.key));
    attempted_ = Seen{header_.disk, mine.incarnation, mine.beat, mine.alone_term};
    started = settings_.clock();  // the permit counts from here
    if (auto const written = file_->write(header_.geometry.slot(settings_.self), block); !written) {
        fault_ = DiskFault::unreachable;
        write_failed_last_ = true;
        failed_writes_ = std::min(failed_writes_ + 1, 2);
        close();
        return about(with_remedy(written.failure()).message);
    }
    failed_writes_ = 0;
    remember(settings_.self, mine);  // from now on an older one there is a lost write
    auto const front = read_front();
    if (!front) return front.failure();
    if (front->own != mine) return about("this node's record does not contain the data that this node wrote. The storage lost the write, or a second clusterd is running as this node");
    return front->peer;
}

std::uint64_t DiskSession::offset_of(NodeIndex node, AreaKind kind, std::uint8_t area) const {
    return kind == AreaKind::decision ? header_.geometry.decision(node, area) : header_.geometry.config(node, area);
}
std::uint64_t DiskSession::size_of(AreaKind kind) const {
    return kind == AreaKind::decision ? header_.geometry.decision_area : header_.geometry.config_area;
}

Result<std::optional<AreaHeader>> DiskSession::area_header(NodeIndex node, AreaKind kind, std::uint8_t area) {
    BlockBuffer block(disk_block);
    if (auto const got = file_->read(offset_of(node, kind, area), block); !got) return about(got.error());
    std::string_view const head = block.view().substr(0, area_header_bytes);
    if (all_zero(head)) return std::optional<AreaHeader>{};
    auto header = opened_area(head, kind, node);
    if (header && (header->kind != kind || header->area != area)) header = Error{"the area contains the header of a different area"};
    if (!header) return about("area " + std::to_string(area) + " of " + node_text(node) + ": " + header.error());
    return std::optional<AreaHeader>{*header};
}

Result<std::string> DiskSession::area_content(NodeIndex node, AreaHeader const& header) {
    BlockBuffer bytes(area_read_bytes(header));
    if (auto const got = file_->read(offset_of(node, header.kind, header.area), bytes); !got) return about(got.error());
    auto content = decode_area_content(bytes.view(), header);
    if (!content) return about("area " + std::to_string(header.area) + " of " + node_text(node) + ": " + content.error());
    return content;
}

// Read back at once: a write that the device took and lost must not count as a vote.
Result<Done> DiskSession::write_and_prove(std::uint64_t offset, std::string const& bytes) {
    BlockBuffer const out(bytes);
    if (auto const written = file_->write(offset, out); !written) {
        close();
        return about(with_remedy(written.failure()).message);
    }
    BlockBuffer back(out.size());
    if (auto const got = file_->read(offset, back); !got) return about(got.error());
    if (back.view() != out.view()) return about("the data written at offset " + std::to_string(offset) + " could not be read back. The device loses writes");
    return Done{};
}

Result<Done> DiskSession::store_config(Config const& config, Slot const& own) {
    if (config_there_of_ != header_.disk) config_there_ = {}, config_there_of_ = header_.disk;
    if (std::count(config_there_.begin(), config_there_.end(), std::optional<Hash>(config.hash)) > 0) return Done{};

    std::optional<Hash> kept;  // what the newest slot's decision names
    if (own.newest.exists()) {
        auto const decision = area_header(settings_.self, AreaKind::decision, own.area);
        if (!decision) return decision.failure();  // nobody knows what must be kept
        if (*decision) kept = (*decision)->config;
    }
    // One sound copy of what is kept must stay. Of the others, first what isn't needed: one that can't be read just now may be all that is left of it.
    enum Worth { none, unread, perhaps_kept, only_copy };
    int free = 0;
    std::array<Worth, 2> worth{};
    std::array<std::size_t, 2> plain_bytes{};
    for (std::uint8_t area = 0; area < 2; ++area) {
        auto const header = area_header(settings_.self, AreaKind::config, area);
        if (!header) worth[area] = unread;
        if (!header || !*header) continue;
        encrypts_ |= (*header)->is_encrypted;
        if (!(*header)->is_encrypted) plain_bytes[area] = area_read_bytes(**header);
        bool const named = kept && (*header)->config == *kept;
        bool const sound = (named || (*header)->config == config.hash) && area_content(settings_.self, **header);
        if (sound && (*header)->config == config.hash) {
            config_there_[area] = config.hash;
            return Done{};
        }
        if (named) worth[area] = !sound ? perhaps_kept : worth[0] == only_copy ? none : only_copy;
    }
    if (worth[1] < worth[0]) free = 1;
    std::uint64_t const room = size_of(AreaKind::config) - area_header_bytes - (encrypts_ ? area_encryption_bytes : 0);
    if (config.xml.size() > room)
        return about("the configuration has " + std::to_string(config.xml.size()) + " bytes, but there is space for only " + std::to_string(room) +
                     ". Use a quorum disk of 64 MiB or more");
    auto const area = static_cast<std::uint8_t>(free);
    config_there_[area].reset();
    AreaHeader header;
    header.kind = AreaKind::config;
    header.area = area;
    header.config = config.hash;
    header.is_encrypted = encrypts_;
    std::string bytes = encode_area(header, config.xml, header_.binding(), settings_.self, keys_.key);
    if (encrypts_) bytes.resize(std::max(bytes.size(), plain_bytes[area]), '\0');
    auto const written = write_and_prove(offset_of(settings_.self, AreaKind::config, area), bytes);
    if (written) config_there_[area] = config.hash;
    return written;
}

Result<Done> DiskSession::store_decision(Decision const& decision, std::uint8_t area) {
    if (area > 1) return about("there is no decision area " + std::to_string(area));
    if (auto const opened = open(); !opened) return opened;
    auto const front = read_front();
    if (!front) return front.failure();
    if (auto const allowed = may_write_at_all(); !allowed) return allowed;
    if (front->own.newest.exists() && front->own.area == area && front->own.newest != decision.id)
        return about("decision " + id_text(decision.id) + " must not overwrite decision " + id_text(front->own.newest) + ", which this node's record refers to");
    std::string const content = encode_decision(decision);
    std::uint64_t const room = size_of(AreaKind::decision) - area_header_bytes;
    if (content.size() > room)
        return about("decision " + id_text(decision.id) + " has " + std::to_string(content.size()) + " bytes, but there is space for only " + std::to_string(room) +
                     ". Use a quorum disk of 64 MiB or more");
    if (decision.config)
        if (auto const stored = store_config(*decision.config, front->own); !stored) return stored;
    AreaHeader header;
    header.area = area;
    header.id = decision.id;
    if (decision.config) header.config = decision.config->hash;
    return write_and_prove(offset_of(settings_.self, AreaKind::decision, area), encode_area(header, content, header_.binding(), settings_.self, keys_.key));
}

Result<DecodedDecision> DiskSession::named_decision(NodeIndex node, Slot const& slot) {
    std::string const what = "the decision " + id_text(slot.newest) + " of " + node_text(node) + " ";
    auto const header = area_header(node, AreaKind::decision, slot.area);
    if (!header) return header.failure();
    if (!*header) return about(what + "is missing: area " + std::to_string(slot.area) + " is empty");
    if ((*header)->id != slot.newest) return about(what + "is missing: area " + std::to_string(slot.area) + " holds " + id_text((*header)->id));
    auto const content = area_content(node, **header);
    if (!content) return content.failure();
    auto decoded = decode_decision(*content);
    if (!decoded) return about(what + "can't be read: " + decoded.error());
    if (decoded->decision.id != slot.newest || decoded->config != (*header)->config) return about(what + "does not match the header of its area");
    return decoded;
}

Result<ConfigPtr> DiskSession::find_config(Hash const& hash, NodeIndex first) {
    std::string found = "no configuration area contains the configuration";
    for (auto const node : {first, other(first)})
        for (std::uint8_t area = 0; area < 2; ++area) {
            auto const header = area_header(node, AreaKind::config, area);
            if (!header || !*header || (*header)->config != hash) continue;
            auto content = area_content(node, **header);
            if (content && hash_config(*content) == hash) return settings_.parse_config(std::move(*content));
            found = content ? "the configuration's area contains different data" : content.error();
        }
    return about("the configuration " + to_hex(hash).substr(0, 12) + " of the newest cluster state can't be read: " + found);
}

Result<DecisionPtr> DiskSession::load_decisions_once(DecisionId known_already) {
    auto const front = read_front();
    if (!front) return front.failure();
    if (auto const known = is_known(); !known) return known.failure();  // what another disk doesn't know was decided all the same
    bool const peers = front->peer.newest > front->own.newest;
    Slot const& slot = peers ? front->peer : front->own;
    if (!slot.newest.exists() || slot.newest <= known_already) return DecisionPtr{};
    NodeIndex const from = peers ? other(settings_.self) : settings_.self;
    auto newest = named_decision(from, slot);
    if (!newest) return newest.failure();
    if (newest->config != Hash{}) {
        auto config = find_config(newest->config, from);
        if (!config) return config.failure();
        newest->decision.config = *config;
    }
    return DecisionPtr(std::make_shared<Decision const>(std::move(newest->decision)));
}

// The other node may go on to its next area while this reads: then the slot has changed too, and all is read again.
Result<DecisionPtr> DiskSession::load_decisions(DecisionId known) {
    for (int n = 1;; ++n) {
        if (auto const opened = open(); !opened) return opened.failure();
        auto decision = load_decisions_once(known);
        if (decision || n == tries) return decision;
        std::this_thread::sleep_for(between_tries);
    }
}

}  // namespace clusterd
