// What happened: events and failovers, kept in the state directory, shown by the API, told to the log and to the peer.
//
// Ids are NODE-N, counting up over restarts: an event keeps its id on both nodes. Bounded: the newest are in memory, older ones in
// the journals' files until those are rotated away.
#pragma once

#include "clusterd/programs/worker/history/client_watch.hpp"
#include "clusterd/programs/worker/history/log.hpp"
#include "clusterd/adapters/store/journal.hpp"
#include "clusterd/adapters/store/store.hpp"

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace clusterd {

class History {
public:
    History(std::string node, std::string const& state_dir, StateStore& store, Log log);

    EventRecord add(Now now, effect::RecordEvent const& e, std::string const& code = {});  // `code` replaces the reason's
    // A second record of the same move replaces the first one, and keeps its id.
    FailoverRecord add(FailoverRecord record);
    // From the peer: false where it is known already.
    bool take(EventRecord const& event);
    bool take(FailoverRecord const& failover);
    // How long clients waited, known a moment after the record was made.
    void answered(ClientAnswer const& answer);
    void add_resets(std::string const& failover, std::int64_t connections);
    // The id of the first move of the group from this node that was recorded after the call of failover_mark(), or nothing.
    std::string departure_since(std::uint64_t mark, std::string const& group) const;
    std::uint64_t failover_mark() const { return failovers_added_; }

    std::vector<EventRecord> events(std::string const& after_id, std::size_t limit) const;
    std::vector<FailoverRecord> failovers() const;
    std::uint64_t own_failover_count() const { return last_failover_; }
    // Empty: the newest line is on disk. What can't be written is still shown, but a restart forgets it.
    std::string last_error() const;
    // The events of this kind on the node of that name, oldest first. They are valid until the next event is added.
    using ByResource = std::map<std::string, std::vector<EventRecord const*>, std::less<>>;
    ByResource by_resource(EventKind kind, std::string const& node) const;
    // The newest event of this kind since that time whose severity is error, or null.
    EventRecord const* newest_error(EventKind kind, std::int64_t since_ms) const;
    // When that node began a clean stop, if it has not started since as far as this node knows; otherwise 0.
    std::int64_t stopped_at(std::string const& node) const;
    // This node's own newest events, for a peer that was away.
    std::vector<EventRecord> own_events(std::size_t limit) const;
    std::vector<FailoverRecord> own_failovers(std::size_t limit) const;
    void flush_log() const { log_.flush(); }

private:
    void keep(EventRecord const& e);
    void keep(FailoverRecord const& f);
    std::uint64_t number_of(std::string const& id) const;
    struct Writing {  // shared with the store's thread
        std::mutex mutex;
        std::string error;
    };
    void write(std::shared_ptr<Journal> file, std::string line);

    std::string node_;
    StateStore& store_;
    Log log_;
    std::shared_ptr<Journal> event_file_, failover_file_;
    std::shared_ptr<Writing> writing_ = std::make_shared<Writing>();
    std::deque<EventRecord> events_;
    std::deque<FailoverRecord> failovers_;
    std::uint64_t last_event_ = 0, last_failover_ = 0, failovers_added_ = 0;
};

}  // namespace clusterd
