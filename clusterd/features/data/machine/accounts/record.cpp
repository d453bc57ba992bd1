#include "clusterd/features/data/machine/accounts/record.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <tuple>

namespace clusterd::accounts {
namespace {

constexpr std::string_view record_heading = "clusterd accounts 1";
constexpr auto kind_names = std::to_array<std::string_view>(
    {"uid", "primary", "home", "locked", "expires", "user-removed", "member", "gid", "group-removed"});
constexpr std::int64_t highest_version = std::int64_t{1} << 60;

std::string_view pop_field(std::string_view& line) {
    std::string_view const field = line.substr(0, line.find(':'));
    line.remove_prefix(std::min(field.size() + 1, line.size()));
    return field;
}

bool is_home(std::string_view path) {
    return path.starts_with('/') && path.size() <= 1024 &&
           std::ranges::none_of(path, [](unsigned char letter) { return letter < ' ' || letter == ':' || letter == 0x7f; });
}

}  // namespace

std::string value_of(Record const& record, Key const& key) {
    auto const found = record.find(key);
    return found == record.end() ? "" : found->second.value;
}

bool is_removed(Record const& record, Key const& key) {
    return value_of(record, key.removal()) == "1";
}

void set_value(Record& record, Key const& key, std::string const& value, std::int64_t now_ms) {
    auto const [entry, is_new] = record.try_emplace(key, Fact{value, -now_ms});
    if (!is_new && entry->second.value != value)
        entry->second = {value, std::min(std::max(now_ms, entry->second.version + 1), highest_version)};
}

void merge(Record& record, Record const& other) {
    for (auto const& [key, fact] : other) {
        Fact& own = record.try_emplace(key, fact).first->second;
        if (std::tie(own.version, own.value) < std::tie(fact.version, fact.value)) own = fact;
    }
}

bool is_account_name(std::string_view name) {
    auto const is_allowed = [](unsigned char letter) {
        return std::isalnum(letter) != 0 || std::string_view("_.-@$").find(static_cast<char>(letter)) != std::string_view::npos;
    };
    return name.size() <= 32 && name.find_first_not_of("0123456789") != std::string_view::npos && !name.starts_with('-') &&
           !name.starts_with('.') && !name.starts_with('@') && std::ranges::all_of(name, is_allowed);
}

bool is_ordinary_id(std::int64_t id) {
    return (id >= 1000 && id <= 60000) || (id > 65535 && id <= INT32_MAX);
}

std::optional<std::int64_t> number_in(std::string_view text) {
    std::int64_t number = 0;
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

bool is_valid(Key const& key, std::string_view value) {
    if (!is_account_name(key.name) || !(key.kind == Kind::member ? is_account_name(key.group) : key.group.empty())) return false;
    std::int64_t const number = number_in(value).value_or(-2);
    bool const is_plain = std::to_string(number) == value;
    if (key.kind == Kind::uid || key.kind == Kind::gid) return is_plain && is_ordinary_id(number);
    if (key.kind == Kind::expires) return is_plain && number >= -1 && number <= INT32_MAX;
    if (key.kind == Kind::primary) return is_account_name(value);
    return key.kind == Kind::home ? is_home(value) : value == "0" || value == "1";
}

std::string record_text(Record const& record) {
    std::string text = fmt::format("{}\n", record_heading);
    for (auto const& [key, fact] : record)
        text += fmt::format("{}:{}:{}:{}:{}\n", kind_names.at(static_cast<std::size_t>(key.kind)), key.name, key.group,
                            fact.version, fact.value);
    return text;
}

Result<Record> parse_record(std::string_view text) {
    if (text.size() > longest_record) return Error{"the record is longer than 2 MiB"};
    if (!text.ends_with('\n') || pop_line(text) != record_heading) return Error{"the record is cut off, or has an unknown format"};
    Record record;
    for (int number = 2; !text.empty(); ++number) {
        std::string_view line = pop_line(text);
        auto const kind = static_cast<std::size_t>(std::ranges::find(kind_names, pop_field(line)) - kind_names.begin());
        Key const key{static_cast<Kind>(kind), std::string(pop_field(line)), std::string(pop_field(line))};
        auto const version = number_in(pop_field(line));
        if (kind == kind_names.size() || !version || *version > highest_version || !is_valid(key, line) ||
            !record.try_emplace(key, Fact{std::string(line), *version}).second)
            return Error{fmt::format("line {} of the record is not valid", number)};
    }
    return record;
}

}  // namespace clusterd::accounts
