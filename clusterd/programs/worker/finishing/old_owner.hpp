// The side of a move that serves the open connections until they have finished.
#pragma once

#include "clusterd/programs/worker/finishing/reset_counts.hpp"
#include "clusterd/programs/worker/finishing/shared.hpp"

namespace clusterd::finishing {

class OldOwner {
public:
    explicit OldOwner(Shared& shared) : shared_(shared) {}

    void perform(effect::FinishConnections const& order);
    void take(Message const& message);
    void end_all();
    // The group may return while its connections are finishing.
    void resource_starts(effect::ResourceAction const& start);
    void resource_changed(event::ResourceChanged const& changed);

    std::optional<FinishingStatus> status_of(std::string const& group) const;

private:
    struct Departure {
        std::string name;
        FinishingGroup group;
        std::uint64_t history_mark = 0;
        std::int64_t connections = 0;
        Instant until = forever;  // It is set when the peer is ready.
        Instant earliest_end = forever;
        Addresses arrived = {};
        std::set<std::uint64_t> starts = {};  // The actions that bring addresses back.
        Loop::HandlePtr timer = {};
        std::optional<std::vector<std::unique_ptr<Job>>> reloads = {};  // It is set once the servers were asked to close.
    };
    using Ticket = std::int64_t;

    Departure* find(Ticket ticket);
    void listed(Message const& open);
    void peer_is_ready(Ticket ticket, Departure& departure);
    void count_after(Ticket ticket, Duration delay);
    void count(Ticket ticket);
    void counted(Ticket ticket, Result<std::size_t> const& open, Duration took);
    void keep_open(Addresses const& addresses, bool keep) const;
    void fail(Ticket ticket, std::string const& why);
    void end(Ticket ticket);
    void ended(Ticket ticket, Departure const& departure, std::size_t reset);
    void record(Severity severity, std::string const& group, Reason const& reason) const;
    std::string const& own_name() const;

    Shared& shared_;
    ResetCounts resets_{shared_};
    std::map<Ticket, Departure> departures_;
};

}  // namespace clusterd::finishing
