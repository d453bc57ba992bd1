#include "clusterd/programs/clusterctl/client/ask_duty.hpp"

#include "clusterd/wire/api.hpp"

#include <thread>

namespace clusterd::tool {

Reply try_duty(Daemon& daemon, std::string const& request, std::string const& body, std::string const& node) {
    std::string const path = "/v1/requests/" + request + (node.empty() ? "" : "/" + Daemon::escaped(node));
    Reply reply = daemon.request("POST", path, body, answer_within());
    if (!reply.ok()) return reply;
    auto const id = parse_accepted(reply.body);
    if (!id) throw Stop{exit_failed, id.error()};
    while (reply.status == 202)
        reply = daemon.request("GET", "/v1/answers/" + *id + "?wait_ms=5000", "", answer_within() + std::chrono::seconds(5));
    return reply;
}

std::string ask_duty(Daemon& daemon, std::string const& request, std::string const& body, std::string const& node,
                     std::function<bool()> const& retries) {
    Reply reply = try_duty(daemon, request, body, node);
    while (reply.status == 409 && retries && retries()) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        reply = try_duty(daemon, request, body, node);
    }
    if (reply.status == 404)
        throw Stop{exit_failed,
                   "the running clusterd is too old for this command. Upgrade it, and run 'systemctl reload clusterd'"};
    if (!reply.ok()) throw failure_of(reply);
    return std::move(reply.body);
}

}  // namespace clusterd::tool
