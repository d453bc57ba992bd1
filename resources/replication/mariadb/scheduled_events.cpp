#include "resources/replication/mariadb/scheduled_events.hpp"

#include <fmt/format.h>

namespace clusterd::mariadb {
namespace {

constexpr char const* scheduler_setting = "scheduler";
constexpr char const* without_waiting = "SET STATEMENT lock_wait_timeout = 0 FOR ";

Result<Rows> list_events(Session& server, Instant deadline) {
    return server.query(std::string(without_waiting) +
                            "SELECT db, name, status, definer, execute_at, character_set_client, collation_connection, "
                            "db_collation, sql_mode FROM mysql.event",
                        deadline);
}

std::string name_of_event(Row& event) {
    return sql_identifier(event["db"]) + "." + sql_identifier(event["name"]);
}

std::string update_of_event(Row& event, std::initializer_list<char const*> columns) {
    std::string statement = std::string(without_waiting) + "UPDATE mysql.event SET created = created";
    for (char const* const column : columns) statement += fmt::format(", {} = {}", column, literal(event[column]));
    return statement + fmt::format(" WHERE db = {} AND name = {}", literal(event["db"]), literal(event["name"]));
}

// A role has no host.
std::string definer_of_event(Row& event) {
    std::string const& definer = event["definer"];
    std::size_t const sign = definer.rfind('@');
    std::string const host = sign == std::string::npos ? "" : definer.substr(sign + 1);
    return sql_identifier(definer.substr(0, sign)) + (host.empty() ? "" : "@" + sql_identifier(host));
}

// One failure does not hold back the other statements.
Result<Done> run_unlogged(Session& server, std::vector<std::string> const& statements, Instant deadline) {
    if (statements.empty()) return Done{};
    auto outcome = server.run({"SET sql_log_bin = 0"}, deadline);
    if (!outcome) return outcome;
    for (std::string const& statement : statements)
        if (auto const done = server.run({statement}, deadline); !done) outcome = done;
    if (!server.run({"SET sql_log_bin = 1"}, deadline)) server.close();
    return outcome;
}

}  // namespace

Result<SharedSettings> ScheduledEvents::of_primary(Session& server, bool configured, Instant deadline) {
    auto scheduler = server.first_row("SELECT @@event_scheduler AS state", deadline);
    if (!scheduler) return scheduler.failure();
    auto events = list_events(server, deadline);
    if (!events) return events.failure();
    std::string const& state = (*scheduler)["state"];
    SharedSettings shared{{scheduler_setting, (state == "ON") == configured ? "as configured" : state}};
    for (Row& event : *events) shared[name_of_event(event)] = event["status"] == "ENABLED" ? "ENABLED" : "DISABLED";
    return shared;
}

bool ScheduledEvents::scheduler_is_wanted(bool configured) const {
    std::string const state = primary_.contains(scheduler_setting) ? primary_.at(scheduler_setting) : "";
    return state == "ON" || (configured && state != "OFF");
}

// An event that the primary has not reported yet is new.
std::string ScheduledEvents::wanted_status(Row& event) const {
    if (auto const found = primary_.find(name_of_event(event)); found != primary_.end()) return found->second;
    return !primary_.empty() && event["status"] == "SLAVESIDE_DISABLED" ? "ENABLED" : event["status"];
}

Result<Done> ScheduledEvents::store_statuses(Session& server, Instant deadline) const {
    auto events = list_events(server, deadline);
    if (!events) return events.failure();
    std::vector<std::string> statements;
    for (Row& event : *events) {
        if (event["status"] == wanted_status(event)) continue;
        event["status"] = wanted_status(event);
        statements.push_back(update_of_event(event, {"status"}));
    }
    return run_unlogged(server, statements, deadline);
}

// ALTER EVENT gives the event this session's user and character sets, so they are put back.
Result<Done> ScheduledEvents::activate(Session& server, Instant deadline) const {
    auto events = list_events(server, deadline);
    if (!events) return events.failure();
    std::vector<std::string> statements;
    // The old primary may have run an event for the first time in this very second, and last_executed is not replicated.
    if (!events->empty())
        statements.push_back(std::string(without_waiting) +
                             "UPDATE mysql.event SET created = created, last_executed = starts WHERE starts = UTC_TIMESTAMP()");
    for (Row& event : *events) {
        std::string const status = wanted_status(event);
        // A single execution that the old primary has done may still be in this server's queue.
        if (status != "ENABLED" && status == event["status"] && event["execute_at"].empty()) continue;
        statements.push_back(fmt::format("{}ALTER DEFINER = {} EVENT {} {}", without_waiting, definer_of_event(event),
                                         name_of_event(event), status == "ENABLED" ? "ENABLE" : "DISABLE"));
        statements.push_back(update_of_event(event, {"character_set_client", "collation_connection", "db_collation", "sql_mode"}));
    }
    return run_unlogged(server, statements, deadline);
}

}  // namespace clusterd::mariadb
