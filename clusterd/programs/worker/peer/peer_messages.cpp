#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd {
namespace {

enum class PeerPayload { none, follows };

struct PeerKeyword {
    PeerMessage type;
    std::string_view keyword;
    PeerPayload payload;
};

constexpr auto peer_keywords = std::to_array<PeerKeyword>({
    {PeerMessage::lets_go, "lets go", PeerPayload::none},
    {PeerMessage::do_you_store, "do you store", PeerPayload::none},
    {PeerMessage::this_is_stored, "this is stored", PeerPayload::none},
    {PeerMessage::macs, "macs", PeerPayload::follows},
    {PeerMessage::own_addresses, "own-addresses", PeerPayload::follows},
    {PeerMessage::wants_connections, "wants connections", PeerPayload::none},
    {PeerMessage::connections, "connections", PeerPayload::follows},
    {PeerMessage::readiness_request, "ready?", PeerPayload::none},
    {PeerMessage::readiness, "ready", PeerPayload::follows},
    {PeerMessage::key_news, "keys", PeerPayload::follows},
    {PeerMessage::new_key, "new-key", PeerPayload::follows},
    {PeerMessage::quorum_disk_request, "quorum-disk?", PeerPayload::follows},
    {PeerMessage::quorum_disk_result, "quorum-disk", PeerPayload::follows},
    {PeerMessage::change_facts, "change-facts", PeerPayload::follows},
    {PeerMessage::client_answer, "client-answer", PeerPayload::follows},
    {PeerMessage::revisions_known, "revisions-known", PeerPayload::follows},
    {PeerMessage::revisions_more, "revisions-more", PeerPayload::none},
    {PeerMessage::revision, "revision", PeerPayload::follows},
    {PeerMessage::reads_seventh_format, "reads configuration format 7", PeerPayload::none},
    {PeerMessage::has_one_behaviour, "has one behaviour", PeerPayload::none},
    {PeerMessage::reach, "reach", PeerPayload::follows},
    {PeerMessage::duty, "duty", PeerPayload::follows},
});
static_assert(peer_keywords.size() == static_cast<std::size_t>(PeerMessage::event), "Every type except `event` needs a keyword.");

}  // namespace

std::string peer_line(PeerMessage type, std::string_view payload) {
    auto const row = std::ranges::find(peer_keywords, type, &PeerKeyword::type);
    if (row == peer_keywords.end()) return std::string(payload);
    std::string line(row->keyword);
    if (!payload.empty()) line.append(" ").append(payload);
    return line;
}

PeerLine read_peer_line(std::string const& text) {
    for (PeerKeyword const& row : peer_keywords) {
        if (!text.starts_with(row.keyword)) continue;
        std::string_view const rest = std::string_view(text).substr(row.keyword.size());
        if (rest.empty()) return {row.type, rest, text};
        if (row.payload == PeerPayload::follows && rest.front() == ' ') return {row.type, rest.substr(1), text};
    }
    return {PeerMessage::event, text, text};
}

PeerMessages::PeerMessages(Channel channel) : channel_(std::move(channel)) {}

void PeerMessages::on(PeerMessage type, Handler handler) {
    handlers_[type] = std::move(handler);
}

void PeerMessages::receive(std::string const& line) const {
    PeerLine const received = read_peer_line(line);
    if (auto const handler = handlers_.find(received.type); handler != handlers_.end()) handler->second(received);
}

void PeerMessages::send(PeerMessage type, std::string_view payload) const {
    send_line(peer_line(type, payload));
}

void PeerMessages::send_line(std::string_view line) const {
    if (connected()) channel_.send(line);
}

}  // namespace clusterd
