// How long clients of a group had no answer when it went from one node to the other: measured after each move and failover, told with its time line.
//
// The node that the group left asks, since it is a client like any other then; where it is lost, the new owner asks itself. Asked is what the
// group's own checks ask (config/client_address.hpp), by TCP, and no more once somebody has answered: nobody's log fills with empty connections.
// Called by the worker on the loop's thread; never blocks.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "config/client_address.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace clusterd {

// What came of it.
struct ClientAnswer {
    std::string failover;         // its id
    std::int64_t first_ms = 0;    // from "all online" to the first answer
    std::int64_t without_ms = 0;  // since who answered before was stopped or failed, or the other node was last heard
    bool operator==(ClientAnswer const&) const = default;
};

class ClientWatch {
public:
    ClientWatch(Loop& loop, std::string self, std::function<void(ClientAnswer const&)> measured);
    ~ClientWatch();

    void configure(Spec const& spec);
    void gone(std::string const& resource);  // it failed here, or is being taken offline
    void came(std::string const& resource);  // it is online here
    // It is over. `alone`: the other node is lost, so it can't ask.
    // `cut_off`: this node has lost the group's network, so it would measure its own outage.
    void over(FailoverRecord const& record, bool alone, bool cut_off = false);

private:
    struct Question;
    void ask(std::shared_ptr<Question> const& q);
    void connected(Question& q, std::uint64_t attempt);  // or refused
    void answered(Question const& q);

    Loop& loop_;
    std::string self_;
    std::function<void(ClientAnswer const&)> measured_;
    struct Asked {
        ClientAddress where;
        std::optional<Instant> gone;
        std::string gone_first;  // the resource that was
    };
    std::map<std::string, Asked> asked_;                     // by group; one whose checks ask nobody has none
    std::map<std::string, std::string> group_of_;            // the resources that answer there, and those that have the addresses
    std::map<std::string, std::shared_ptr<Question>> open_;  // by group: a later one ends what is asked for an earlier
};

// The answer as a line to the peer, who has the same record.
std::string to_line(ClientAnswer const& answer);
std::optional<ClientAnswer> parse_client_answer(std::string const& line);

}  // namespace clusterd
