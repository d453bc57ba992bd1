// The text messages that the two workers exchange on the sync channel, in addition to the core's SyncMessage.
//
// A message is one line: a keyword and, for some types, a space and a payload. The keywords are an interface between versions and
// must never change. A worker ignores a line that it does not understand, so new types can be added.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace clusterd {

enum class PeerMessage {
    lets_go,            // See event::PeerLetsGo.
    do_you_store,       // See Word in events.hpp.
    this_is_stored,     // See Word in events.hpp.
    macs,               // The MAC addresses of the sender's interfaces.
    own_addresses,      // The sender's IP addresses, without the floating ones.
    wants_connections,  // See client_connections.hpp.
    connections,        // See adapters/connections/connection_list.hpp.
    readiness_request,  // See standby.hpp.
    readiness,
    key_news,  // See wire/key_news.hpp.
    new_key,
    quorum_disk_request,  // See next_disk.hpp.
    quorum_disk_result,
    change_facts,     // See live_links.hpp.
    client_answer,    // See client_watch.hpp.
    revisions_known,  // See revisions.hpp.
    revisions_more,
    revision,
    reads_seventh_format,  // The sender has version 0.7.0 or a newer one. See mixed_versions.hpp.
    has_one_behaviour,     // The sender is newer than version 0.7.0.
    reach,                 // See wire/reach_message.hpp.
    duty,                  // See wire/duty_message.hpp.
    event,                 // An entry of the event log as JSON. It has no keyword, so an unknown line also has this type.
};

// Refers to the line that it was read from.
struct PeerLine {
    PeerMessage type;
    std::string_view payload;
    std::string const& text;
};

std::string peer_line(PeerMessage type, std::string_view payload = {});
PeerLine read_peer_line(std::string const& text);
PeerLine read_peer_line(std::string&& text) = delete;

class PeerMessages {
public:
    struct Channel {
        std::function<bool()> is_up;
        std::function<void(std::string_view line)> send;
    };
    using Handler = std::function<void(PeerLine const&)>;

    explicit PeerMessages(Channel channel);

    void on(PeerMessage type, Handler handler);
    void receive(std::string const& line) const;

    // A message is dropped while the channel is down.
    bool connected() const { return channel_.is_up(); }
    void send(PeerMessage type, std::string_view payload = {}) const;
    void send_line(std::string_view line) const;

private:
    Channel channel_;
    std::map<PeerMessage, Handler> handlers_;
};

}  // namespace clusterd
