// Checks tokens, certificates and passwords, and keeps the sessions that result. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/login_throttle.hpp"
#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"
#include "clusterd/programs/console/http/message.hpp"

#include <atomic>
#include <thread>
#include <variant>
#include <vector>

namespace clusterd::console {

struct LoginSettings {
    bool tokens = false;                      // The cluster is the privileged process, which issues one-time tokens.
    std::string password_socket = {};         // The socket of clusterd-login. If it is empty, passwords are refused.
    std::vector<std::string> operators = {};  // The common names of the certificates that may operate.
    Role highest_role = Role::operate;        // With `look`, all logins by certificate and by password are read-only.
    SessionLimits limits = {};
};

// Writes one line to standard error, which is the journal or the terminal.
void log_line(std::string const& text);

class Logins {
public:
    Logins(Cluster& cluster, LoginSettings settings);

    std::vector<std::string> methods_for(HttpRequest const& request) const;
    // Returns the new session's secret, or the refusal.
    std::variant<std::string, HttpResponse> log_in(HttpRequest const& request);
    // If an administrator's request has a password, it becomes the identity's credential, or the result is the refusal. This check
    // only limits the rate and gives a quick answer; the privileged helper verifies the password again.
    std::optional<HttpResponse> confirm_password(HttpRequest const& request, Identity& identity);
    void log_out(HttpRequest const& request);
    // A session that began with a certificate is valid only together with that certificate's name. One that began with a
    // password ends with its account or its role.
    std::optional<Session> session_of(HttpRequest const& request);
    Sessions& sessions() { return sessions_; }

private:
    using Verdict = std::variant<Identity, HttpResponse>;

    HttpResponse too_many_attempts(std::string const& address);
    Verdict check_token(std::string const& token);
    Verdict check_certificate(HttpRequest const& request) const;
    Verdict check_password(std::string const& user, std::string const& password, std::string const& address) const;
    void review_sessions(bool is_regular);
    void keep_reviewing(std::stop_token const& stop);

    Cluster& cluster_;
    LoginSettings const settings_;
    Sessions sessions_;
    LoginThrottle throttle_;
    std::mutex review_mutex_;
    std::atomic<std::uint32_t> reviewed_stamp_;  // Of the account files, before the last review.
    std::jthread reviewer_;                      // It uses the members above.
};

}  // namespace clusterd::console
