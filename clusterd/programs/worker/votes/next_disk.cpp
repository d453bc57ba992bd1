#include "clusterd/programs/worker/votes/next_disk.hpp"

#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include <utility>

namespace clusterd {

namespace {

constexpr std::uint64_t look_id = 0;                                            // the core's requests count from 1
constexpr Duration kept_for = std::chrono::seconds(10);                         // for the configuration that is to name it

}  // namespace

NextDisk::NextDisk(Loop& loop, std::string node, std::string peer, Callbacks callbacks) : loop_(loop), node_(std::move(node)), peer_(std::move(peer)), callbacks_(std::move(callbacks)) {}
NextDisk::~NextDisk() = default;

std::optional<std::vector<QuorumSeen>> NextDisk::look(QuorumPlace const& place, bool first, bool last) {
    if (first) {
        bool const both_ask = peer_asks_ && place_ == place;
        if (peer_asks_ && !both_ask) refuse(place_);
        asked_ = place;
        theirs_.reset();
        callbacks_.tell(peer_line(PeerMessage::quorum_disk_request, quorum_place_json(place)));
        open(place);
        peer_asks_ = both_ask;
    }
    auto const in_vain = [&place](std::string const& node, char const* why) { return QuorumSeen{node, place.path, 0, why}; };
    if (asked_ && asked_ != place) return std::vector{in_vain(node_, "another operator has started to check a different third vote. Try again")};
    if (looking() && !last) return {};  // without asked_ it lasted too long, and all is forgotten
    constexpr char const* silent = "the node did not report in time whether the third vote is readable. The access may hang on that node";
    return std::vector{own_ ? *own_ : in_vain(node_, silent), theirs_ ? *theirs_ : in_vain(peer_, silent)};
}

bool NextDisk::take(std::string const& line) {
    PeerLine const received = read_peer_line(line);
    if (received.type == PeerMessage::quorum_disk_request) {
        auto const place = parse_quorum_place(received.payload);
        if (place && looking() && asked_ != *place) {
            refuse(*place);
        } else if (place) {
            if (asked_ != *place) asked_.reset();  // that was answered
            open(*place);
            peer_asks_ = true;
        }
        return true;
    }
    if (received.type != PeerMessage::quorum_disk_result) return false;
    auto const seen = parse_quorum_seen(received.payload);
    if (!seen || !asked_ || seen->path != asked_->path) return true;
    theirs_ = *seen;
    callbacks_.told();
    return true;
}

bool NextDisk::take(Event const& event) {
    auto const* const read = std::get_if<event::DiskReadDone>(&event);
    if (!read || read->id != look_id) return false;
    if (!disk_) return true;  // let go of
    own_ = QuorumSeen{node_, place_.path, read->ok ? read->disk : 0, read->error};
    if (!read->ok) unusable_ = loop_.at(loop_.now().mono, [this] { close(); });  // not within a call of its own
    if (std::exchange(peer_asks_, false)) callbacks_.tell(peer_line(PeerMessage::quorum_disk_result, quorum_seen_json(*own_)));
    if (asked_) callbacks_.told();
    return true;
}

void NextDisk::refuse(QuorumPlace const& place) {
    callbacks_.tell(peer_line(PeerMessage::quorum_disk_result, quorum_seen_json({node_, place.path, 0, "an operator on the other node is checking a different third vote right now. Try again"})));
}

void NextDisk::open(QuorumPlace const& place) {
    drop();
    place_ = place;
    disk_ = callbacks_.open(place);
    disk_->read(look_id);
    forget_ = loop_.at(loop_.now().mono + kept_for, [this] {
        asked_.reset();
        drop();
    });
}

void NextDisk::close() {
    unusable_.reset();
    if (auto const disk = std::exchange(disk_, nullptr)) disk->let_go();
}

void NextDisk::drop() {
    own_.reset();
    peer_asks_ = false;
    close();
}

std::unique_ptr<QuorumDisk> NextDisk::give(QuorumPlace const& place) {
    if (!disk_ || place_ != place || !own_ || own_->disk == 0) return nullptr;
    disk_->use();
    return std::move(disk_);
}

}  // namespace clusterd
