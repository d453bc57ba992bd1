// The nodes' cores and shells talking over the sync channel: values in, values out. Used by the shell.
//
// Decisions travel with their configuration's hash; its XML goes ahead of the first decision that names it in each session. So what
// is delivered is complete: a decision whose configuration can't be had here is not delivered at all, and a note says why.
#pragma once

#include "clusterd/adapters/link/sync_channel.hpp"

#include <set>

namespace clusterd {

inline constexpr std::size_t long_xml = 32u << 10;  // bytes: such a configuration takes milliseconds to read

class Replica {
public:
    // None of them may destroy the replica.
    struct Callbacks {
        std::function<void(Incarnation peer)> up;
        std::function<void(std::string const& reason)> down;
        std::function<void(SyncMessage)> message;
        std::function<void(std::string)> aux;                            // the shell's own frames, as they were sent
        std::function<ConfigPtr(Hash const&)> known;                     // null: not known here
        std::function<Result<ConfigPtr>(std::string const& xml)> parse;  // called only for what isn't known
        // The same for a long one, off the loop; `done` is called on it, later, while this Replica is there. May be empty.
        std::function<void(std::string xml, std::function<void(Result<ConfigPtr> const&)> done)> parse_aside;
        std::function<void(Severity, Reason const&)> note;                 // for the record; may be empty
        std::function<bool(int link)> link_up;                           // may be empty
        std::function<Instant(int link)> last_gap = {};  // Links::last_gap; may be empty
    };

    Replica(Loop& loop, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& cluster_key, Callbacks callbacks);
    ~Replica();
    Replica(Replica&&) noexcept;
    Replica& operator=(Replica&&) noexcept;

    bool send(SyncMessage const& message);  // false: the channel is down, the message is gone
    bool send_aux(std::string_view frame);  // likewise; at most 8 MiB - 1
    // See SyncChannel for these three.
    void use_links(LinkSet const& set);
    void use_timing(Timing const& timing);
    bool test_link(int link);
    void heard_peer();
    void use_keys(KeyRing const& cluster_keys);
    bool up() const;
    SyncInfo info() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd
