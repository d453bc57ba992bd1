// The local API: HTTP with JSON on a Unix socket, for clusterctl. Everything is answered from memory on the loop's thread; a
// request that waits (a command's outcome, new events) is parked and costs nothing.
//
// The shell's main makes one ApiServer and implements ApiBackend. Promises: never blocks the loop; each caller gets what its
// groups allow (api/access.hpp); sizes, connections and waiting times are bounded. docs of the endpoints: api/routes.hpp.
#pragma once

#include "clusterd/adapters/api/access.hpp"
#include "clusterd/adapters/api/duty_requests.hpp"
#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/key_news.hpp"
#include "clusterd/wire/node_addresses.hpp"
#include "clusterd/wire/plan.hpp"
#include "clusterd/wire/quorum_look.hpp"
#include "clusterd/wire/readiness.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

// What the API asks the shell. Called on the loop's thread, answered from memory at once.
struct ApiBackend {
    virtual ~ApiBackend() = default;
    virtual Status status() = 0;
    // The id is in the command. What becomes of it comes through ApiServer::command_update, maybe already from within this call.
    virtual void submit(Command command) = 0;
    virtual void abandon(std::string const& id) = 0;  // nobody waits for it any more
    // Oldest first. After an id: what is newer (all that is kept, where the id isn't known any more). Without: the newest `limit`.
    virtual std::vector<EventRecord> events(std::string const& after_id, std::size_t limit) = 0;
    virtual std::vector<FailoverRecord> failovers() = 0;  // oldest first
    virtual TimingInfo timing() = 0;
    virtual std::vector<NodeAddress> node_addresses() { return {}; }
    // What would come of it, as plan_json(); `fail` takes a node, too. nullopt: it is being found out, and event_recorded() tells when to ask again.
    virtual std::optional<std::string> plan(Command const& command) = 0;
    // For Prometheus. null: it is being written, and event_recorded() tells when to ask again.
    virtual std::shared_ptr<std::string const> metrics() = 0;
    virtual std::string config_xml() = 0;  // of the configuration that counts; empty = none known
    virtual bool revisions_read() { return true; }        // else the next two aren't asked
    virtual std::vector<ConfigRevision> revisions() = 0;  // that counted on this node, oldest first, without their XML
    virtual std::optional<std::string> revision_xml(std::uint64_t revision) = 0;  // none: it isn't kept
    virtual Readinesses readiness() = 0;      // as last told by each node
    virtual void look_at_readiness() = 0;     // both look again; it takes some seconds
    virtual QuorumVote quorum_vote() = 0;
    // Do both nodes read it? `first`: they begin to look. nullopt: they still do, and event_recorded() tells when to ask again. `last`: nobody will, so tell what is known.
    virtual std::optional<std::vector<QuorumSeen>> look_at_quorum_disk(QuorumPlace const& place, bool first, bool last) = 0;
    // What `quorum force` would go on with and what could be lost, as text for a person.
    virtual std::string force_preview() = 0;
    virtual Result<Done> force() = 0;
    virtual KeyInfo key() = 0;
    virtual Result<Done> change_key() = 0;  // begins it
    virtual void refused(std::string const& message) = 0;  // somebody may not do what they asked for: for the record
    // Switch that node off; or a person has made sure that it is. Only where it is lost.
    virtual Result<Done> fence(std::string const& node, bool confirmed, std::string const& user) = 0;
    virtual Result<Done> switch_on(std::string const& node, std::string const& user) = 0;
    // The role that a request needs; nullopt if there is no such request.
    virtual std::optional<api::Access> duty_needs(api::DutyAddress const&) { return std::nullopt; }
    // `done` is called once, and is followed by event_recorded() unless it is called at once.
    virtual void ask_duty(api::DutyAddress const&, std::string const& /*body*/, std::string const& /*user*/, std::function<void(Result<std::string>)> const& /*done*/) {}
};

struct ApiLimits {
    std::size_t connections = 64;
    std::size_t header_bytes = 8 * 1024;
    std::size_t body_bytes = 8 * 1024 * 1024;  // the largest configuration, as JSON
    Duration request = std::chrono::seconds(15);  // a whole request, from the moment the connection is idle; also a whole answer
    Duration farewell = std::chrono::seconds(1);  // that a client has to hang up after its last answer; as many may do so as may be connected
    Duration longest_wait = std::chrono::seconds(60);
    Duration keep_finished = std::chrono::minutes(5);  // what became of a command stays readable for so long
    std::size_t commands = 1000;
    std::size_t updates_per_command = 200;
};

struct ApiCounters {
    std::uint64_t requests = 0;
    std::uint64_t forbidden = 0;  // requests that their caller may not make
    std::uint64_t bad = 0;        // malformed, too large or too slow
    std::uint64_t refused_full = 0;
};

class ApiServer {
public:
    // Listens at once; a stale socket is removed first. Throws std::runtime_error naming the path where that can't be done.
    // The loop and the backend outlive the server.
    // `groups` may connect besides the owner.
    ApiServer(AsioLoop& loop, std::string socket_path, ApiBackend& backend, ApiLimits limits = {}, api::AccessGroups const& groups = api::find_access_groups());
    ~ApiServer();  // closes every connection and removes its socket
    ApiServer(ApiServer const&) = delete;
    ApiServer& operator=(ApiServer const&) = delete;

    // The shell performs effect::CommandUpdate and effect::RecordEvent here, too: they wake who waits. Loop's thread only.
    void command_update(effect::CommandUpdate update);
    void event_recorded(EventRecord const& event);
    void expect_command(std::string const& id);  // Lets callers follow a command that the daemon gives itself.
    ApiCounters counters() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace clusterd
