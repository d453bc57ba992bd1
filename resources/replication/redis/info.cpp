#include "resources/replication/redis/info.hpp"

#include <charconv>
#include <sstream>

namespace clusterd::redis {
namespace {

std::uint64_t number_or_zero(std::string const& digits) {
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
}

// Finds a value in a list such as "ip=10.0.0.2,port=6379".
std::string value_in(std::string const& list, std::string const& name) {
    std::istringstream items(list);
    for (std::string item; std::getline(items, item, ',');)
        if (item.starts_with(name + "=")) return item.substr(name.size() + 1);
    return {};
}

}  // namespace

Info::Info(std::string_view response) {
    std::istringstream lines{std::string(response)};
    for (std::string line; std::getline(lines, line);) {
        if (line.ends_with('\r')) line.pop_back();
        if (line == "# Keyspace") lists_databases_ = true;
        std::size_t const colon = line.find(':');
        if (colon != std::string::npos) fields_[line.substr(0, colon)] = line.substr(colon + 1);
    }
}

std::string Info::text(std::string const& field) const {
    auto const found = fields_.find(field);
    return found == fields_.end() ? std::string() : found->second;
}

std::uint64_t Info::number(std::string const& field) const {
    return number_or_zero(text(field));
}

std::uint64_t Info::keys() const {
    std::uint64_t sum = 0;
    for (auto const& [field, value] : fields_)
        if (field.starts_with("db")) sum += number_or_zero(value_in(value, "keys"));
    return sum;
}

std::set<std::string> Info::databases() const {
    std::set<std::string> numbers;
    for (auto const& [field, value] : fields_)
        if (field.starts_with("db") && value_in(value, "keys") != "0") numbers.insert(field.substr(2));
    return numbers;
}

bool Info::is_understood() const {
    auto const is_number = [this](char const* field) { return std::to_string(number(field)) == text(field); };
    return (is_primary() || text("role") == "slave") && !text("master_replid").empty() && is_number("master_repl_offset") &&
           is_number("loading") && is_number("sync_full") && lists_databases_;
}

std::string Info::orders() const {
    std::string all = text("run_id");
    for (std::string const command : {"config|set", "config|rewrite", "acl|setuser", "acl|deluser", "acl|load", "acl|save"})
        all += " " + text("cmdstat_" + command);
    return all;
}

// Valkey also reports the version of Redis from which it descends.
std::string Info::version_warning() const {
    bool const is_valkey = fields_.contains("valkey_version");
    std::string const version = text(is_valkey ? "valkey_version" : "redis_version");
    std::uint64_t const major = number_or_zero(version);
    if (is_valkey ? major == 8 || major == 9 : major == 7 || major == 8) return {};
    return (is_valkey ? "Valkey " : "Redis ") + version.substr(0, 20) +
           " has not been tested with this version of clusterd. Use Redis 7 or 8 or Valkey 8 or 9, or test a failover before "
           "you rely on it.";
}

bool Info::aof_is_busy() const {
    if (number("aof_enabled") == 0) return false;
    return number("aof_rewrite_in_progress") != 0 || number("aof_rewrite_scheduled") != 0 || number("aof_buffer_length") != 0;
}

bool Info::aof_has_failed() const {
    return number("aof_enabled") != 0 && (text("aof_last_write_status") != "ok" || text("aof_last_bgrewrite_status") != "ok");
}

std::vector<ListedReplica> Info::replicas() const {
    std::vector<ListedReplica> all;
    for (int index = 0; fields_.contains("slave" + std::to_string(index)); ++index) {
        std::string const line = text("slave" + std::to_string(index));
        all.push_back({value_in(line, "ip"), value_in(line, "port"), value_in(line, "state") == "online",
                       number_or_zero(value_in(line, "offset")), number_or_zero(value_in(line, "lag"))});
    }
    return all;
}

std::optional<std::uint64_t> Info::acknowledged_by(std::string const& address, int port) const {
    std::optional<std::uint64_t> offset;
    for (ListedReplica const& each : replicas())
        if (each.is_at(address, port)) offset = each.online ? std::optional(each.offset) : std::nullopt;
    return offset;
}

bool Info::can_continue_from(LogPosition const& replica) const {
    std::uint64_t const next_byte = replica.offset + 1;
    bool const before_promotion = replica.history == text("master_replid2") && next_byte <= number("second_repl_offset");
    if (replica.history != text("master_replid") && !before_promotion) return false;
    std::uint64_t const first_byte = number("repl_backlog_first_byte_offset");
    return number("repl_backlog_active") != 0 && next_byte >= first_byte &&
           next_byte <= first_byte + number("repl_backlog_histlen");
}

std::optional<bool> Info::is_behind(Info const& replica, bool after_crash) const {
    constexpr std::uint64_t ping_size = 14;
    auto const [history, offset] = replica.position();
    if (history == position().history) return offset > position().offset;
    if (!after_crash) return false;
    if (history != text("master_replid2")) return std::nullopt;
    std::uint64_t const common = number("second_repl_offset") - 1;
    // Two snapshots of the same data differ by the pings between them.
    if (offset > common && (offset - common) % ping_size == 0 && replica.keys() == keys()) return std::nullopt;
    return offset > common;
}

}  // namespace clusterd::redis
