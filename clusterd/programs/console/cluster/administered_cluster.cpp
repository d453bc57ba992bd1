#include "clusterd/programs/console/cluster/administered_cluster.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/password_request.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/cluster/call_line.hpp"
#include "clusterd/programs/console/cluster/offered.hpp"

#include <fmt/format.h>

namespace clusterd::console {
namespace {

Answer refused_call(unsigned status, std::string_view code, std::string const& message) {
    return {status, error_response(status, code, message).body};
}

// It has no secret and no configuration.
std::string logged_form(Call const& call) {
    switch (call.kind) {
        case Call::Kind::apply:
            if (call.target == Call::kept_revision) return fmt::format("restore revision {}", call.revision);
            return fmt::format("apply a configuration over revision {}", call.revision);
        case Call::Kind::confirm:
            return "confirm the configuration";
        case Call::Kind::preflight:
            return "check a configuration on both nodes";
        case Call::Kind::secret:
            return "store a secret for an alert";
        case Call::Kind::preview:
            return "preview " + call.target;
        case Call::Kind::procedure:
            return fmt::format("{} {}", call.target, call.body.substr(0, call.body.find('\n')));
        default:
            return call.target;
    }
}

}  // namespace

std::optional<Answer> refusal_of_root_request(Identity const& identity) {
    if (identity.role != Role::apply)
        return refused_call(403, "forbidden",
                            "this action requires root or an administrator. Run 'sudo clusterctl console' on a node, or have root "
                            "run 'clusterctl console --enable --administrator USER'");
    if (identity.method == LoginMethod::password && identity.credential.empty())
        return refused_call(403, "password-required", "this action needs your password again");
    return std::nullopt;
}

Answer AdministeredCluster::call(Identity const& identity, Call const& call) {
    if (role_for_call(call) != Role::apply)
        return unprivileged_.call({identity.user, std::min(identity.role, Role::operate), identity.method}, call);
    if (auto refusal = refusal_of_root_request(identity)) return std::move(*refusal);
    return ask_helper(identity, call);
}

Answer AdministeredCluster::ask_helper(Identity const& identity, Call const& call) const {
    auto const line = connect_line(helper_socket_);
    if (!line)
        return refused_call(503, "busy",
                            "the privileged helper cannot be reached (" + line.error() +
                                "). Check it with 'systemctl status clusterd-administer.socket'");
    (void)os::write_all(line->get(), encode_password_request({identity.user, identity.credential, identity.address}));
    auto const verdict = os::read_up_to(line->get(), 1);
    if (!verdict || *verdict != std::string(1, administrator_admitted))
        return refused_call(
            403, "forbidden",
            "the privileged helper has not accepted you as an administrator. See \"journalctl -u 'clusterd-administer@*'\"");
    if (auto answer = call_over(line->get(), {"", call})) return std::move(*answer);
    return refused_call(502, "internal", "the privileged helper ended without a result. Check the status before you try again");
}

void perform_for_administrator(int line, Cluster& cluster, std::string const& user) {
    serve_call(line, [&](SignedCall const& message) {
        if (role_for_call(message.call) != Role::apply)
            return refused_call(403, "forbidden", "the helper does not offer this call");
        fmt::print(stderr, "{}\n", printable_ascii(user + " requested as an administrator: " + logged_form(message.call)));
        Answer answer = cluster.call({user, Role::apply, LoginMethod::password}, message.call);
        if (message.call.kind == Call::Kind::procedure)
            fmt::print(stderr, "The procedure has ended: {}\n", printable_ascii(answer.body));
        return answer;
    });
}

}  // namespace clusterd::console
