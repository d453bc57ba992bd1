#include "clusterd/programs/console/local/gatekeeper.hpp"

#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/wire/json_builder.hpp"

namespace clusterd::console {

Answer Gatekeeper::answer(SignedCall const& message, Clock::time_point now) {
    Call const& call = message.call;
    bool const is_login = call.kind == Call::Kind::login;
    auto const session = is_login ? tokens_.close(call.target, now) : credentials_.find(message.credential, now);
    if (!session) return {401, error_response(401, "login-required", "you are not logged in, or your session has expired").body};
    if (is_login) {
        JsonObject const login{
            {"user", caller_.user}, {"role", static_cast<int>(caller_.role)}, {"credential", credentials_.open(caller_, now)}};
        return {200, login.text()};
    }
    if (call.kind != Call::Kind::logout) return cluster_.call(caller_, call);
    credentials_.close(message.credential, now);
    return {200, "{}"};
}

}  // namespace clusterd::console
