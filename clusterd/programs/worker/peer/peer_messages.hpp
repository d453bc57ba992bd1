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
    has_old_agent_hosts,  // Agent hosts of version 0.1.0 have survived an upgrade in place.
    reads_second_format,  // Each format is that of the release with its number. See config/additions.hpp.
    lets_go,              // See event::PeerLetsGo.
    do_you_store,         // See Word in events.hpp.
    this_is_stored,       // See Word in events.hpp.
    macs,                 // The MAC addresses of the sender's interfaces.
    own_addresses,        // The sender's IP addresses, without the floating ones.
    wants_connections,    // See client_connections.hpp.
    connections,          // See adapters/connections/connection_list.hpp.
    readiness_request,    // See standby.hpp.
    readiness,
    key_news,  // See wire/key_news.hpp.
    new_key,
    quorum_disk_request,  // See next_disk.hpp.
    quorum_disk_result,
    change_facts,     // See live_links.hpp. Version 0.1.0 never sends it.
    client_answer,    // See client_watch.hpp.
    revisions_known,  // See revisions.hpp.
    revisions_more,
    revision,
    has_third_format_hosts,  // Agent hosts of version 0.2.0 or 0.3.0 have survived an upgrade in place.
    reads_fourth_format,
    reads_fifth_format,
    has_fifth_format_hosts,  // Agent hosts of version 0.4.0 or 0.5.0 have survived an upgrade in place.
    reads_sixth_format,      // See config/default_sets.hpp.
    has_seventh_defaults,    // It also keeps a persistent maintenance.
    reach,                   // See wire/reach_message.hpp.
    duty,                    // See wire/duty_message.hpp.
    event,                   // An entry of the event log as JSON. It has no keyword, so an unknown line also has this type.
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
