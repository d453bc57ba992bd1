// Which request gets which answer, and who may ask. Plain values in and out; the server does the HTTP. Every field: docs/openapi.json.
//
//   GET    /v1/status                                 the status document
//   GET    /v1/events?after=ID&limit=&wait_ms=        {events[]}; waits for the first new one
//   GET    /v1/failovers   /v1/failovers/ID           {failovers[]}, or the one
//   GET    /v1/timing                                 timing, measured times, the inequalities
//   GET    /v1/config                                 the XML that counts (text)
//   GET    /v1/config/revisions                       {revisions[]} that counted on this node, without their XML;   /N: the XML (text)
//   POST   /v1/commands {verb,target,to,drain,failback,user,reason}   {id};   apply: {verb,config,base,confirm_ms,user}, the XML and the hash of what it was compared with;
//                                                     maintenance: {verb,target,on,for_ms,persistent,user}, without a target all groups, 0 ms without an end
//   GET    /v1/addresses                              {addresses}: the nodes' own addresses
//   GET    /v1/readiness                              {own,peer}: what keeps each node from taking over;   POST: both look again
//   POST   /v1/plan?wait_ms= {verb,target,to,drain}   what would come of it: move, pause, resume, online, offline, fail RESOURCE or NODE
//   GET    /v1/commands/ID?after=N&wait_ms=           {id,outcome,updates[{n,outcome,message,code}]}; waits for the first new one
//   DELETE /v1/commands/ID                            nobody waits for it any more
//   POST   /v1/fence {node, user, confirmed}          switch that lost node off; confirmed: a person has made sure that it is
//   GET    /metrics                                   for Prometheus (text)
//   GET    /v1/quorum                                 {cluster,disk}: the identities of the cluster and of the disk that has the third vote
//   POST   /v1/quorum/look?wait_ms= {path,...}        {nodes[]}: does each node read the disk, or witness, there?
//   GET    /v1/quorum/force                           what it would go on with (text);   POST {node}: do it
//   GET    /v1/key                                    {key,changing,waits_for}: the key's name;   POST /v1/key/rotate: a new one
//   POST   /v1/requests/DUTY/VERB[/NODE] {...}        {id}: asks a duty of the worker;   GET /v1/answers/ID?wait_ms=: its answer, once, or 202
// What each takes (looking, operating, root) stands in the table of routes.cpp; a refused one is recorded.
// For every caller but root, secrets are removed from configurations and from every JSON response (redaction.hpp).
// Errors are {error}, with {code} if the reason has one: 400 not understood, 403 not allowed, 404 unknown, 405 method, 409 refused, 413 too large, 503 too many.
#pragma once

#include "clusterd/adapters/api/access.hpp"
#include "clusterd/adapters/api/api.hpp"
#include "clusterd/adapters/api/commands.hpp"
#include "clusterd/adapters/api/redaction.hpp"
#include "clusterd/adapters/api/request.hpp"

#include <optional>
#include <span>

namespace clusterd::api {

struct Answer {
    unsigned status = 200;
    std::string body;
    bool json = true;
};

class Routes;

struct Call {
    Request const& request;
    std::string id;  // what stands in the place of {id}
    Caller const& caller;
    Instant now;
    bool first, at_last;  // of the times that this request is asked
};

struct Route {
    Method method;
    std::string_view path;  // may end with {id}
    Access needs;           // of a command what its verb needs, too
    std::optional<Answer> (Routes::*handler)(Call const& call);
};

class Routes {
public:
    Routes(ApiBackend& backend, CommandLog& commands) : backend_(backend), commands_(commands), redaction_(backend) {}

    static std::span<Route const> all();  // docs/openapi.json is held against it

    // nullopt: nothing to tell yet. Asked again whenever something happened; with `at_last` it always answers.
    std::optional<Answer> answer(Request const& request, Caller const& caller, Instant now, bool first, bool at_last);

private:
    Answer refuse(std::string_view what, Access needed, Caller const& caller, Instant now);
    std::string configuration_for(Caller const& caller, std::string xml);

    std::optional<Answer> status(Call const& call);
    std::optional<Answer> events(Call const& call);
    std::optional<Answer> failovers(Call const& call);
    std::optional<Answer> failover(Call const& call);
    std::optional<Answer> timing(Call const& call);
    std::optional<Answer> addresses(Call const& call);
    std::optional<Answer> config(Call const& call);
    std::optional<Answer> revisions(Call const& call);
    std::optional<Answer> revision(Call const& call);
    std::optional<Answer> give_command(Call const& call);
    std::optional<Answer> command(Call const& call);
    std::optional<Answer> abandon(Call const& call);
    std::optional<Answer> plan(Call const& call);
    std::optional<Answer> readiness(Call const& call);
    std::optional<Answer> look_at_readiness(Call const& call);
    std::optional<Answer> metrics(Call const& call);
    std::optional<Answer> key(Call const& call);
    std::optional<Answer> change_key(Call const& call);
    std::optional<Answer> fence(Call const& call);
    std::optional<Answer> quorum_vote(Call const& call);
    std::optional<Answer> look_at_quorum_disk(Call const& call);
    std::optional<Answer> force_preview(Call const& call);
    std::optional<Answer> force(Call const& call);
    std::optional<Answer> ask_duty(Call const& call);
    std::optional<Answer> duty_answer(Call const& call);

    ApiBackend& backend_;
    CommandLog& commands_;
    DutyRequests duty_requests_;
    RefusalLog refusals_;
    Redaction redaction_;
};

}  // namespace clusterd::api
