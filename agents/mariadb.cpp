// See mariadb.hpp.
#include "agents/mariadb.hpp"

#include "agents/database_login.hpp"
#include "agents/mariadb_packets.hpp"
#include "agents/mariadb_password.hpp"
#include "agents/text.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <initializer_list>
#include <optional>

namespace clusterd {
namespace {

// One connection. After a call has returned false, `problem` holds the result of the check.
struct MariadbSession {
    explicit MariadbSession(Endpoint const& endpoint) : to(endpoint), server(endpoint) {}

    bool fail(std::string const& what, Health health = Health::failed) {
        problem = {health, to.where + ": " + what};
        return false;
    }

    bool send(std::uint8_t sequence, std::string_view body) {
        problem = server.say(write_mariadb_packet(sequence, body), deadline);
        return problem.result == Health::ok;
    }
    bool reply(std::string_view body) { return send(static_cast<std::uint8_t>(packet.sequence + 1), body); }

    bool receive() {
        for (timed_out = false;;) {
            if (auto next = read_mariadb_packet(pending)) {
                if (next->size == 0) return fail(fmt::format("the response is not from MariaDB: \"{}\"", one_line(pending, 100)));
                pending.erase(0, next->size);
                packet = std::move(*next);
                return true;
            }
            switch (server.hear(pending, deadline)) {
                case Connection::Heard::more:
                    break;
                case Connection::Heard::late:
                    timed_out = true;
                    return fail("connected, but no response in time");
                case Connection::Heard::closed:
                    return fail("the server closed the connection");
                case Connection::Heard::error:
                    return fail(std::strerror(server.error()));
            }
        }
    }

    Endpoint const& to;
    Connection server;
    Instant const opened = boot_now();
    Instant deadline;
    std::string pending;
    MariadbPacket packet;  // the last one received
    bool timed_out = false;
    CheckOutcome problem;
};

class MariadbCheck final : public Agent {
public:
    explicit MariadbCheck(HealthSpec const& health) : login_(health, 3306) {}

    CheckOutcome check(Instant deadline) override {
        // The file is read first, because giving up after connecting would count as an abandoned handshake.
        auto const password = login_.read_password();
        if (!password) return {Health::unknown, password.error()};
        bool greeted = resume_overdue_session(deadline);
        if (!session_) {
            session_.emplace(login_.server);
            session_->deadline = deadline;
            session_->problem = session_->server.open(deadline);
            greeted = session_->problem.result == Health::ok && session_->receive();
        }
        CheckOutcome outcome = greeted ? log_in_and_query(*session_, *password) : session_->problem;
        if (greeted || !session_->timed_out) session_.reset();
        return outcome;
    }

private:
    // Closing a connection whose greeting is late would abandon a handshake, so the next check continues with it. The age limit
    // is for a connection to a machine that has vanished. Returns true if the greeting has arrived.
    bool resume_overdue_session(Instant deadline) {
        if (!session_) return false;
        session_->deadline = deadline;
        bool const recent = boot_now() - session_->opened < std::chrono::seconds(10);
        bool const greeted = recent && session_->receive();
        if (!recent || (!greeted && !session_->timed_out)) session_.reset();
        return greeted;
    }

    CheckOutcome log_in_and_query(MariadbSession& session, std::string const& password) {
        if (session.packet.is_error()) return judge_refusal(session.packet);
        auto const greeting = read_mariadb_greeting(session.packet.body);
        if (!greeting) return login_.outcome(Health::failed, "the response is not a MariaDB greeting");
        if (!log_in(session, greeting->challenge, password)) return session.problem;
        if (session.packet.is_error()) {
            // The server treats an unknown user like one of its accounts, chosen by the name. If that account has a password of
            // before MySQL 4.1, the refusal (1275) counts as an abandoned handshake, so the next check uses another name.
            if (read_mariadb_error(session.packet.body).code == 1275) probe_user_ = fmt::format("clusterd_probe{}", ++renames_);
            return judge_refusal(session.packet);
        }
        CheckOutcome outcome = login_.user.empty() ? accepts_clients() : run_query(session, one_line(greeting->version, 40));
        session.send(0, "\x01");  // Without COM_QUIT, the server logs an aborted connection.
        return outcome;
    }

    // Responds to the server until it accepts or refuses the login. A plugin that we lack gets an empty password.
    bool log_in(MariadbSession& session, MariadbChallenge const& first, std::string const& password) const {
        std::string const proof = mariadb_password_proof(first, password).value_or("");
        if (!session.reply(write_mariadb_login(login_.user.empty() ? probe_user_ : login_.user, proof, login_.database)))
            return false;
        std::string unsupported;
        for (int round = 0; round < 8; ++round) {
            if (!session.receive()) return false;
            if (session.packet.is_error() && !unsupported.empty() && !login_.user.empty())
                return session.fail(fmt::format("the check does not support the authentication plugin {}. Check that the account "
                                                "{} exists and uses mysql_native_password or ed25519",
                                                one_line(unsupported, 40), login_.user),
                                    Health::unknown);
            if (session.packet.is_ok() || session.packet.is_error()) return true;
            auto const challenge = read_mariadb_plugin_switch(session.packet.body);
            auto const response = challenge ? mariadb_password_proof(*challenge, password) : std::nullopt;
            if (challenge && !response) unsupported = challenge->plugin;
            if (!session.reply(response.value_or(std::string(1, '\0')))) return false;
        }
        return session.fail("the server neither accepts nor refuses the login", Health::unknown);
    }

    CheckOutcome accepts_clients() const { return login_.outcome(Health::ok, "accepts clients"); }

    CheckOutcome judge_refusal(MariadbPacket const& packet) const {
        MariadbError const error = read_mariadb_error(packet.body);
        auto const is = [&](std::initializer_list<int> codes) {
            return std::find(codes.begin(), codes.end(), error.code) != codes.end();
        };
        std::string const text = fmt::format("{} (error {})", one_line(error.message, 200), error.code);
        // Too many connections, or this host is blocked. A restart would disconnect all other clients.
        if (is({1040, 1129})) return login_.outcome(Health::degraded, text);
        // Out of memory or threads, or shutting down.
        if (is({1037, 1041, 1053, 1135})) return login_.outcome(Health::failed, text);
        if (login_.user.empty()) return accepts_clients();
        return login_.outcome(Health::unknown, fmt::format("the login as {} was refused: {}", login_.user, text));
    }

    CheckOutcome run_query(MariadbSession& session, std::string const& version) const {
        // The server must give up when we do. Otherwise a query that waits for a lock would leave a connection for each check.
        double const seconds = std::max(1, ms_left(session.deadline)) / 1000.0;
        if (!session.send(0,
                          fmt::format("\x03/*M!100102 SET STATEMENT max_statement_time={:.3f} FOR */ {}", seconds, login_.query)))
            return session.problem;
        std::optional<std::string> value;
        // A result is a list of columns and a list of rows, each with an end marker. Other statements get a single OK packet.
        for (int packets = 0, lists = 0; lists < 2; ++packets) {
            if (!session.receive()) return session.problem;
            if (session.packet.is_error()) {
                MariadbError const error = read_mariadb_error(session.packet.body);
                return login_.outcome(Health::failed, fmt::format("{}: {} (error {})", one_line(login_.query, 80),
                                                                  one_line(error.message, 200), error.code));
            }
            if (packets == 0 && session.packet.is_ok()) break;
            if (boot_now() > session.deadline && value)
                return login_.outcome(Health::failed, "the server did not send the complete query result in time");
            if (session.packet.is_end_of_rows())
                ++lists;
            else if (lists == 1 && !value)
                value = read_mariadb_first_value(session.packet.body);
        }
        return login_.outcome(Health::ok, fmt::format("the query succeeded (server version {}): {}: {}", version,
                                                      one_line(login_.query, 80), one_line(value.value_or("done"), 80)));
    }

    DatabaseLogin const login_;
    std::string probe_user_ = "clusterd_probe";
    unsigned renames_ = 0;
    std::optional<MariadbSession> session_;  // Between checks, only one that still waits for the greeting.
};

}  // namespace

AgentPtr make_mariadb_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) {
    return std::make_unique<MariadbCheck>(health);
}

}  // namespace clusterd
