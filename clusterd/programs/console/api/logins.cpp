#include "clusterd/programs/console/api/logins.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/administrators.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/password_request.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/cluster/call_line.hpp"

#include <sys/socket.h>
#include <algorithm>
#include <condition_variable>
#include <cstdio>

namespace clusterd::console {
namespace {

Result<std::string> ask_verifier(std::string const& path, std::string const& request) {
    auto const verifier = connect_line(path);
    if (!verifier) return verifier.failure();
    if (auto const written = os::write_all(verifier->get(), request); !written) return written.failure();
    shutdown(verifier->get(), SHUT_WR);
    auto verdict = os::read_up_to(verifier->get(), 16);
    if (verdict && verdict->empty()) return Error{"it closed the connection"};
    return verdict;
}

std::uint32_t stamp_of_accounts() {
    std::uint32_t stamp = 0;
    for (char const* const path : {"/etc/passwd", "/etc/shadow", "/etc/group", "/etc/clusterd", os::administrators_file})
        stamp += machine::stamp_of(path);
    return stamp;
}

HttpResponse login_failure(std::string const& message) {
    return error_response(401, "login-failed", message);
}

}  // namespace

void log_line(std::string const& text) {
    std::fprintf(stderr, "%s\n", printable_ascii(text).c_str());
}

Logins::Logins(Cluster& cluster, LoginSettings settings)
    : cluster_(cluster), settings_(std::move(settings)), sessions_(settings_.limits), reviewed_stamp_(stamp_of_accounts()) {
    if (!settings_.password_socket.empty()) reviewer_ = std::jthread([this](std::stop_token const& stop) { keep_reviewing(stop); });
}

// An open page sends no requests. An expiry date or a directory service changes no file, and needs the regular review.
void Logins::keep_reviewing(std::stop_token const& stop) {
    constexpr unsigned rounds_in_a_minute = 30;
    std::mutex unused;
    std::unique_lock lock(unused);
    std::condition_variable_any pause;
    for (unsigned round = 1; !pause.wait_for(lock, stop, std::chrono::seconds(2), [&stop] { return stop.stop_requested(); });
         ++round)
        review_sessions(round % rounds_in_a_minute == 0);
}

// A verifier that is busy ends a session only if there is a reason for doubt.
void Logins::review_sessions(bool is_regular) {
    if (settings_.password_socket.empty() || (!is_regular && stamp_of_accounts() == reviewed_stamp_)) return;
    std::lock_guard const lock(review_mutex_);
    std::uint32_t const stamp = stamp_of_accounts();
    bool const has_changed = stamp != reviewed_stamp_;
    auto const has_ended = [&](Identity const& identity) {
        if (identity.method != LoginMethod::password) return false;
        Verdict const verdict = check_password(identity.user, identity.address, review_mark);
        auto const* const refusal = std::get_if<HttpResponse>(&verdict);
        bool const ends =
            refusal != nullptr ? refusal->status == 401 || has_changed : std::get<Identity>(verdict).role < identity.role;
        if (ends) log_line("a session of " + identity.user + " was ended, because the account or its role is no longer confirmed");
        return ends;
    };
    if (is_regular || has_changed) sessions_.close_if(has_ended, Clock::now());
    reviewed_stamp_ = stamp;
}

std::vector<std::string> Logins::methods_for(HttpRequest const& request) const {
    std::vector<std::string> methods;
    if (settings_.tokens) methods.emplace_back("token");
    if (request.certificate_name) methods.emplace_back("certificate");
    if (!settings_.password_socket.empty()) methods.emplace_back("password");
    return methods;
}

Logins::Verdict Logins::check_token(std::string const& token) {
    if (!settings_.tokens) return login_failure("this server does not use one-time tokens");
    Answer const answer = cluster_.call({}, {Call::Kind::login, token.substr(0, 100)});
    if (!answer.ok())
        return login_failure(
            "this link has expired or was already used. To get a new link, press Enter in the terminal that runs "
            "'clusterctl console'");
    json::value const granted = parse_json(answer.body);
    return Identity{text_member(granted, "user"), static_cast<Role>(number_member(granted, "role")), LoginMethod::token,
                    text_member(granted, "credential")};
}

Logins::Verdict Logins::check_certificate(HttpRequest const& request) const {
    if (!request.certificate_name) return login_failure("your browser did not present a client certificate");
    if (request.certificate_name->empty()) return login_failure("your certificate has no common name, which the history needs");
    auto const& operators = settings_.operators;
    bool const operates = std::find(operators.begin(), operators.end(), *request.certificate_name) != operators.end();
    Role const role = std::min(operates ? Role::operate : Role::look, settings_.highest_role);
    return Identity{*request.certificate_name, role, LoginMethod::certificate};
}

Logins::Verdict Logins::check_password(std::string const& user, std::string const& password, std::string const& address) const {
    if (settings_.password_socket.empty()) return login_failure("logins with a password are not enabled on this server");
    std::string const request = encode_password_request({user, password, address});
    auto const verdict = parse_password_request(request) ? ask_verifier(settings_.password_socket, request) : std::string("denied");
    if (!verdict) {
        log_line("cannot reach clusterd-login at " + settings_.password_socket + ": " + verdict.error() +
                 ". Check that clusterd-login.socket is active, and that clusterd-remote is in the group clusterd-login");
        return error_response(503, "busy", "passwords cannot be checked at the moment. See 'journalctl -u clusterd-remote'");
    }
    if (*verdict == "administer")
        return Identity{user, settings_.highest_role == Role::look ? Role::look : Role::apply, LoginMethod::password};
    if (*verdict != "look" && *verdict != "operate")
        return login_failure("the user name or the password is wrong, or the user has no role in the console");
    return Identity{user, std::min(*verdict == "look" ? Role::look : Role::operate, settings_.highest_role), LoginMethod::password};
}

HttpResponse Logins::too_many_attempts(std::string const& address) {
    if (throttle_.is_worth_logging(address, Clock::now()))
        log_line("logins from " + address + " are refused after too many failures");
    HttpResponse refusal = error_response(429, "too-many-attempts", "too many logins have failed. Try again in a minute");
    refusal.headers.emplace_back("Retry-After", "60");
    return refusal;
}

std::variant<std::string, HttpResponse> Logins::log_in(HttpRequest const& request) {
    json::value const body = parse_json(request.body);
    bool const by_certificate = flag_member(body, "certificate");
    bool const by_token = member(body, "token").is_string();
    if (!by_certificate && !by_token && !member(body, "password").is_string())
        return error_response(400, "bad-request", "a login needs the member 'token', 'certificate', or 'user' and 'password'");
    std::string const user = by_token ? "" : text_member(body, "user");
    bool const by_password = !by_certificate && !by_token;
    if (by_password && !throttle_.admit(request.client_address, user, Clock::now()))
        return too_many_attempts(request.client_address);
    Verdict verdict = by_certificate ? check_certificate(request)
                      : by_token     ? check_token(text_member(body, "token"))
                                     : check_password(user, text_member(body, "password"), request.client_address);
    if (auto* const refusal = std::get_if<HttpResponse>(&verdict)) {
        // A token is too long to guess, and all local users share one address, so a valid token is never refused.
        if (by_token && !throttle_.admit(request.client_address, user, Clock::now()))
            return too_many_attempts(request.client_address);
        // The name is left out, because users sometimes type their password there.
        if (!by_certificate) log_line("a login from " + request.client_address + " failed");
        return std::move(*refusal);
    }
    if (by_password) throttle_.succeeded(request.client_address, user);
    Identity& identity = std::get<Identity>(verdict);
    if (by_password) identity.address = request.client_address;
    log_line(identity.user + " logged in from " + request.client_address + (identity.role == Role::look ? " (read-only)" : ""));
    return sessions_.open(identity, Clock::now());
}

std::optional<HttpResponse> Logins::confirm_password(HttpRequest const& request, Identity& identity) {
    if (request.password.empty() || identity.role != Role::apply || identity.method != LoginMethod::password) return std::nullopt;
    if (!throttle_.admit(request.client_address, identity.user, Clock::now())) return too_many_attempts(request.client_address);
    std::string const password = percent_decoded(request.password).value_or("");
    Verdict verdict = check_password(identity.user, password, request.client_address);
    if (auto* const refusal = std::get_if<HttpResponse>(&verdict)) {
        if (refusal->status != 401) return std::move(*refusal);
        log_line(identity.user + " gave a wrong password for a change from " + request.client_address);
        return error_response(403, "wrong-password", "the password is wrong, or you are no longer an administrator");
    }
    throttle_.succeeded(request.client_address, identity.user);
    identity = {identity.user, std::get<Identity>(verdict).role, LoginMethod::password, password, request.client_address};
    return std::nullopt;
}

void Logins::log_out(HttpRequest const& request) {
    auto const session = sessions_.close(bearer_token(request), Clock::now());
    if (!session) return;
    if (settings_.tokens) cluster_.call(session->identity, {Call::Kind::logout});
    log_line(session->identity.user + " logged out");
}

std::optional<Session> Logins::session_of(HttpRequest const& request) {
    review_sessions(false);
    auto session = sessions_.find(bearer_token(request), Clock::now());
    bool const needs_certificate = session && session->identity.method == LoginMethod::certificate;
    if (needs_certificate && request.certificate_name != session->identity.user) return std::nullopt;
    return session;
}

}  // namespace clusterd::console
