#include "resources/replication/mariadb/live_options.hpp"

#include "config/profiles/layouts.hpp"
#include "resources/replication/mariadb/answers.hpp"
#include "resources/replication/mariadb/preconditions.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <strings.h>
#include <algorithm>
#include <cctype>

namespace clusterd::mariadb {
namespace {

ServerOptions without_owned_options(Settings const& settings, ServerOptions options) {
    std::erase_if(options, [&](auto const& option) {
        return option.first != "event-scheduler" && settings.overrides(option.first, option.second);
    });
    return options;
}

std::string variable_of_option(std::string name) {
    std::ranges::replace(name, '-', '_');
    return name;
}

// SQL knows neither a size such as 2G nor an option without a value.
std::string sql_for_option(std::string const& value, std::string const& type) {
    if (value.empty()) return type == "BOOLEAN" ? "ON" : "''";
    if (type == "VARCHAR") return literal(value);
    if (strcasecmp(value.c_str(), "true") == 0 || strcasecmp(value.c_str(), "false") == 0) return value;
    if (value.find_first_not_of("0123456789.", value.starts_with('-') ? 1 : 0) == std::string::npos) return value;
    std::size_t const unit =
        std::string_view("KMGT").find(static_cast<char>(std::toupper(static_cast<unsigned char>(value.back()))));
    auto const count = parse_number(std::string_view(value).substr(0, value.size() - 1));
    return count && unit != std::string_view::npos ? fmt::format("{} * {}", *count, 1ULL << (10 * (unit + 1))) : literal(value);
}

}  // namespace

std::string LiveOptions::present_stamp() const {
    auto const& [first, second, third] = layouts::mariadb_configuration;
    return stamp_of_files({settings_.config, first, second, third});
}

void LiveOptions::note_start(ServerOptions const& options) {
    options_ = without_owned_options(settings_, options);
    loaded_.reset(options_);
    stamp_.clear();
    pending_.clear();
}

bool LiveOptions::enables_events() const {
    auto const found = options_.find("event-scheduler");
    if (found == options_.end()) return false;
    return found->second.empty() || found->second == "1" || strcasecmp(found->second.c_str(), "on") == 0;
}

void LiveOptions::watch(bool is_primary, Login const& login, Instant deadline) {
    if (stamp_ != present_stamp() || (has_waiting_change_ && !is_primary))
        (void)review(is_primary ? Action::inspect : Action::apply_to_replica, login, deadline);
}

Result<Done> LiveOptions::reload(bool is_primary, Login const& login, Instant deadline) {
    auto done = review(is_primary ? Action::apply_to_primary : Action::apply_to_replica, login, deadline);
    if (!done || !options_.contains("ssl-cert")) return done;
    Session server;
    done = server.open(login);
    return done ? server.run({"FLUSH LOCAL SSL"}, deadline) : done;
}

// A change can be slow, so it does not use the connection that controls the server.
Result<Done> LiveOptions::review(Action action, Login const& login, Instant deadline) {
    stamp_ = present_stamp();
    has_waiting_change_ = false;
    auto const options = check_installation(settings_);
    if (!options) return options.failure();
    options_ = without_owned_options(settings_, *options);
    if (!loaded_.is_known()) loaded_.reset(options_);
    Session server;
    std::map<Outcome, std::vector<std::string>> names;
    for (std::string const& name : loaded_.changes(options_)) {
        auto const opened = server.is_open() ? Done{} : server.open(login);
        Outcome const outcome = opened ? review_option(action, name, server, deadline) : Outcome::waiting;
        if (!server.is_open()) {
            stamp_.clear();
            return Error{opened ? "the server has not finished changing " + variable_of_option(name) : opened.error()};
        }
        if (outcome == Outcome::applied) loaded_.update(options_, {name});
        names[outcome].push_back(variable_of_option(name));
    }
    has_waiting_change_ = names.contains(Outcome::waiting);
    pending_ = fmt::format("{}", fmt::join(names[Outcome::needs_restart], ", "));
    if (!names.contains(Outcome::rejected)) return Done{};
    return Error{fmt::format("MariaDB rejects the new value of {}", fmt::join(names[Outcome::rejected], ", "))};
}

LiveOptions::Outcome LiveOptions::review_option(Action action, std::string const& name, Session& server, Instant deadline) const {
    std::string const variable = variable_of_option(name);
    auto facts = server.first_row(
        "SELECT VARIABLE_TYPE AS type FROM information_schema.SYSTEM_VARIABLES WHERE READ_ONLY = 'NO' AND VARIABLE_NAME = " +
            literal(variable),
        deadline);
    // The settings of parallel replication can change only while replication is stopped.
    if (!facts || facts->empty() || name.find("-parallel-") != std::string::npos) return Outcome::needs_restart;
    if (action == Action::inspect) return Outcome::waiting;
    std::string value = options_.contains(name) ? sql_for_option(options_.at(name), (*facts)["type"]) : "DEFAULT";
    if (name == "event-scheduler") value = enables_events() && action == Action::apply_to_primary ? "ON" : "OFF";
    // How far the buffer pool can grow or shrink is decided at the start.
    bool const is_pool = name == "innodb-buffer-pool-size";
    std::string const target = sql_identifier(variable);
    if (is_pool && !server.run({"SET sql_mode = 'STRICT_ALL_TABLES'"}, deadline)) return Outcome::waiting;
    bool const accepted = static_cast<bool>(server.run({fmt::format("SET GLOBAL {} = {}", target, value)}, deadline));
    if (!is_pool) return accepted ? Outcome::applied : Outcome::rejected;
    auto const warnings = server.query("SHOW WARNINGS", deadline);
    (void)server.run({"SET sql_mode = ''"}, deadline);
    return accepted && warnings && warnings->empty() ? Outcome::applied : Outcome::needs_restart;
}

}  // namespace clusterd::mariadb
