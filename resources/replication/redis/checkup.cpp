#include "resources/replication/redis/checkup.hpp"

#include "agents/service_activity.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/redis/setting_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::redis {
namespace {

constexpr Duration new_connection_interval = std::chrono::seconds(10), connection_retry = std::chrono::seconds(1);
constexpr Duration new_connection_timeout = std::chrono::milliseconds(250);
constexpr Duration settings_review_interval = std::chrono::seconds(5), idle_review_interval = std::chrono::minutes(1);
constexpr int tolerated_connection_failures = 2;

void add_sentences(std::string& text, std::string const& more) {
    text += (text.empty() || more.empty() ? "" : " ") + more;
}

std::string unused_configuration_warning(Settings const& settings) {
    if (!settings.config.empty() || !settings.stays_without_configuration()) return {};
    RedisConfiguration const own = settings.installed_configuration();
    auto const is_set = [&](char const* name) { return own.values.contains(name); };
    if (!own.is_on("appendonly") && !is_set("user") && !is_set("aclfile") && !is_set("maxmemory")) return {};
    return fmt::format("Redis runs without the settings in {}. Name that file or another one in the attribute 'config'.", own.path);
}

}  // namespace

void Checkup::reset() {
    next_connection_ = healthy_until_ = next_review_ = reviewed_until_ = long_ago;
    failed_connections_ = 0;
}

// Any answer will do. QUIT needs no password, so the server counts no error.
void Checkup::connect_anew(Instant deadline) {
    Endpoint const address = endpoint("127.0.0.1", settings_.port);
    Channel connection(address);
    greeting_.clear();
    Health const opened = connection.open(settings_, deadline).result;
    if (opened == Health::unknown) return;
    if (opened == Health::ok) {
        (void)connection.say("QUIT\r\n", deadline);
        (void)connection.hear(greeting_, deadline);
    }
    tls_problem_ = connection.tls_problem();
    failed_connections_ = greeting_.empty() && tls_problem_.empty() ? failed_connections_ + 1 : 0;
    if (greeting_.starts_with("+OK")) healthy_until_ = boot_now() + new_connection_interval;
}

// The server may be older than the account, and the password file may have changed.
void Checkup::renew_own_account(Instant deadline) {
    std::string const rules = settings_.own_account_rules();
    if (rules.empty() || !server_.run(command_for_setting(std::string("user ") + own_account, rules), deadline)) return;
    if (server_.login().user == own_account) return;
    server_.close();
    (void)server_.run({"ROLE"}, deadline);
}

std::string Checkup::settings_warning(Instant deadline) {
    std::string text = unused_configuration_warning(settings_);
    std::vector<Command> const needed{settings_.slots ? Command{"CLUSTER", "FAILOVER"} : Command{"REPLICAOF", "NO", "ONE"},
                                      {"CONFIG", "SET", "masteruser", own_account},
                                      {"CLIENT", "KILL", "TYPE", "normal"},
                                      {"PSYNC", "?", "-1"},
                                      {"REPLCONF"},
                                      {"SHUTDOWN"}};
    for (Command const& command : needed) {
        Command trial{"ACL", "DRYRUN", server_.login().user};
        trial.insert(trial.end(), command.begin(), command.end());
        auto const verdict = server_.ask_once(trial, deadline);
        if (!verdict) return settings_warning_;
        if (verdict->error ? verdict->text.ends_with("not found") : verdict->text != "OK")
            add_sentences(text, fmt::format("The Redis user '{}' cannot run {}, which a failover needs. Remove the "
                                            "'rename-command' or the ACL rule.",
                                            server_.login().user, command.front()));
    }
    auto const replicas = server_.setting("min-replicas-to-write", deadline);
    if (replicas && *replicas != "0" && settings_.replication.mode != ReplicationMode::strict)
        add_sentences(text,
                      "Redis will refuse writes after a failover, because 'min-replicas-to-write' is set. Set it to 0, or use "
                      "replication=\"strict\" if you want that.");
    auto const admits_anybody = [](std::string const& user) {
        return user.starts_with("user default on ") && user.find(" nopass") != std::string::npos;
    };
    if (auto const users = server_.list({"ACL", "LIST"}, deadline);
        users && settings_.sets_client_password() && std::ranges::any_of(*users, admits_anybody))
        add_sentences(text,
                      "Redis asks for no password, because its ACL rules override 'password-file'. Give the user 'default' "
                      "that password in the rules.");
    return text;
}

void Checkup::review(Info const& info, Instant deadline) {
    std::string const rules = settings_.own_account_rules();
    if (boot_now() < reviewed_until_ && reviewed_ == rules + info.orders()) return;
    reviewed_until_ = boot_now() + idle_review_interval;
    renew_own_account(deadline);
    if (auto const renewed = server_.info(deadline)) reviewed_ = rules + renewed->orders();
    settings_warning_ = settings_warning(deadline);
}

Result<std::string> Checkup::run(Info const& info, Instant deadline) {
    Instant const now = boot_now();
    if (now >= next_connection_ && !info.is_loading()) {
        next_connection_ = now + connection_retry;
        if (has_waiting_clients(settings_.port)) healthy_until_ = long_ago;
        if (now >= healthy_until_)
            connect_anew(failed_connections_ < tolerated_connection_failures ? std::min(deadline, now + new_connection_timeout)
                                                                             : deadline);
    }
    if (failed_connections_ > tolerated_connection_failures && !info.is_loading())
        return Error{fmt::format("Redis does not answer new connections on port {}", settings_.port)};
    if (now >= next_review_ && !info.is_loading()) {
        next_review_ = now + settings_review_interval;
        review(info, deadline);
    }
    std::string text = info.version_warning();
    add_sentences(text, settings_warning_);
    if (greeting_.starts_with("-ERR max number of clients")) add_sentences(text, too_many_clients_warning);
    if (!tls_problem_.empty()) add_sentences(text, "New connections to Redis fail: " + tls_problem_ + ".");
    return text;
}

}  // namespace clusterd::redis
