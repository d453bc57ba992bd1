// See postgres.hpp.
#include "agents/postgres.hpp"

#include "agents/database_login.hpp"
#include "agents/postgres_login.hpp"
#include "agents/text.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

class Postgres final : public Agent {
public:
    explicit Postgres(HealthSpec const& health) : login_(health, 5432) {
        if (login_.database.empty()) login_.database = login_.user;
    }

    CheckOutcome check(Instant deadline) override {
        if (!login_.server.broken.empty()) return {Health::unknown, login_.server.broken};
        auto const& library = load_libpq();
        if (!library) return {Health::unknown, library.error()};
        if (login_.user.empty()) return probe(*library, deadline);
        bool const was_pooler = pooler_;
        CheckOutcome outcome = log_in_and_query(*library, deadline);
        return pooler_ && !was_pooler ? log_in_and_query(*library, deadline) : outcome;
    }

private:
    using Kind = PostgresProblem::Kind;

    CheckOutcome probe(PostgresLibrary const& library, Instant deadline) const {
        PostgresSession session;
        PostgresLogin attempt(library, deadline);
        // Most servers know this name. An unknown one would add a line to the server's log for each check.
        auto const problem = attempt.log_in(session, {login_.address, login_.port, "postgres", "postgres", {}, {}});
        return !problem || attempt.authentication_began() ? accepts_clients() : judge_login(*problem);
    }

    CheckOutcome log_in_and_query(PostgresLibrary const& library, Instant deadline) {
        // The server must give up when we do. Otherwise a query that waits for a lock would leave a connection for each check.
        std::string const timeout = "statement_timeout=" + std::to_string(std::max(1, ms_left(deadline)));
        auto const password = login_.read_password();  // An error matters only if the server asks for the password.
        PostgresSession session;
        PostgresLogin attempt(library, deadline);
        auto const problem = attempt.log_in(
            session,
            {login_.address, login_.port, login_.user, login_.database, password ? *password : "", pooler_ ? "" : "-c " + timeout});
        if (problem) {
            if (problem->message.starts_with("unsupported startup parameter")) pooler_ = true;
            if (problem->kind == Kind::needs_password && !password) return login_.outcome(Health::unknown, password.error());
            return judge_login(*problem);
        }
        // LOCAL, because a pooler hands the session to other clients afterwards. PgBouncer's own console has no such statement.
        return run_query(session, pooler_ && login_.database != "pgbouncer" ? "SET LOCAL " + timeout + "; " : "", deadline);
    }

    CheckOutcome accepts_clients() const { return login_.outcome(Health::ok, "accepts clients"); }

    CheckOutcome judge_other(PostgresProblem const& problem) const {
        return login_.outcome(problem.kind == Kind::cannot_check ? Health::unknown : Health::failed, problem.message);
    }

    // An error concerns either all clients of the server, or only this login.
    CheckOutcome judge_login(PostgresProblem const& problem) const {
        if (problem.kind == Kind::needs_password)
            return login_.outcome(Health::unknown, fmt::format("the server requires a password for {}; set the attribute 'password-file'", login_.user));
        if (problem.kind != Kind::server_error) return judge_other(problem);
        std::string const& state = problem.sqlstate;
        std::string const category = state.substr(0, 2);
        std::string const text = fmt::format("{} ({})", problem.message, state);
        // PgBouncer has one SQLSTATE for all of its errors.
        auto const pooler_reports = [&](char const* part) { return state == "08P01" && text.find(part) != std::string::npos; };
        if (state == "53300" || pooler_reports("no more connections allowed")) return login_.outcome(Health::degraded, text);
        CheckOutcome failure = login_.outcome(Health::failed, text);
        failure.starting = state == "57P03";
        if (pooler_reports("cannot connect to server") || pooler_reports("server login has been failing")) return failure;
        if (category == "57" || category == "53" || category == "58" || category == "XX") return failure;
        if (login_.user.empty()) return accepts_clients();
        return login_.outcome(Health::unknown,
                              fmt::format("the login as {} to database {} was refused: {}", login_.user, login_.database, text));
    }

    CheckOutcome run_query(PostgresSession& session, std::string const& preamble, Instant deadline) const {
        std::string const query = one_line(login_.query, 80);
        auto const row = session.query(preamble + login_.query, deadline);
        if (!row) {
            PostgresProblem const problem = problem_of(session);
            if (problem.kind != Kind::server_error) return judge_other(problem);
            return login_.outcome(Health::failed, fmt::format("{}: {} ({})", query, problem.message, problem.sqlstate));
        }
        std::string const version = one_line(session.server_version(), 20);
        std::string const value = row->values.empty() ? "" : row->values.front().value_or("null");
        return login_.outcome(Health::ok, fmt::format("the query succeeded{}: {}: {}", version.empty() ? "" : " (PostgreSQL " + version + ")",
                                                      query, one_line(row->exists ? value : "done", 80)));
    }

    DatabaseLogin login_;
    bool pooler_ = false;  // The server has rejected statement_timeout as a startup option, as PgBouncer does.
};

}  // namespace

AgentPtr make_postgres_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) { return std::make_unique<Postgres>(health); }

}  // namespace clusterd
