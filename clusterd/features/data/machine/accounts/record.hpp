// The record of the accounts that follow. Each fact has a version of its own, so two records merge in any order. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::accounts {

inline constexpr std::size_t longest_record = 2U << 20U;

// The values of `locked`, `member` and the two removals are 0 and 1. `expires` counts days since 1970, and is -1 for never.
enum class Kind : std::uint8_t { uid, primary, home, locked, expires, user_removed, member, gid, group_removed };

struct Key {
    Kind kind = Kind::uid;
    std::string name = {};
    std::string group = {};  // Only a membership has one.

    bool is_of_group() const { return kind == Kind::gid || kind == Kind::group_removed; }
    // The key that stands for the whole account.
    Key account() const { return {is_of_group() ? Kind::gid : Kind::uid, name}; }
    Key removal() const { return {is_of_group() ? Kind::group_removed : Kind::user_removed, name}; }
    // NOLINTNEXTLINE(modernize-use-nullptr)
    auto operator<=>(Key const&) const = default;
};

struct Fact {
    std::string value = {};
    // The time of a change, in ms. A first value has the negative time, so that it beats no change and no earlier first value.
    std::int64_t version = 0;
    bool operator==(Fact const&) const = default;
};

using Record = std::map<Key, Fact>;

// Empty if there is no such fact.
std::string value_of(Record const& record, Key const& key);
bool is_removed(Record const& record, Key const& key);
// Does nothing if the record has that value.
void set_value(Record& record, Key const& key, std::string const& value, std::int64_t now_ms);
void merge(Record& record, Record const& other);

bool is_account_name(std::string_view name);
// Not root, a system account, nobody, or one that systemd lends.
bool is_ordinary_id(std::int64_t id);
// A record holds only such facts, so none can name a system account's ID, or be taken for an option.
bool is_valid(Key const& key, std::string_view value);
std::optional<std::int64_t> number_in(std::string_view text);

std::string record_text(Record const& record);
Result<Record> parse_record(std::string_view text);

}  // namespace clusterd::accounts
