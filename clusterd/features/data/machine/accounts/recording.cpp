#include "clusterd/features/data/machine/accounts/recording.hpp"

#include "clusterd/platform/os/account_marks.hpp"

#include <algorithm>

namespace clusterd::accounts {
namespace {

Keys keys_of_kind(Record const& facts, Kind kind) {
    Keys keys;
    for (auto const& entry : facts)
        if (entry.first.kind == kind) keys.insert(entry.first);
    return keys;
}

// An empty value means that the fact has gone.
bool is_restriction(Key const& key, std::string const& before, std::string const& after) {
    if (key.kind == Kind::locked) return after == "1";
    if (key.kind != Kind::expires || after.empty()) return after.empty();
    return after != "-1" && (before == "-1" || number_in(after).value_or(0) < number_in(before).value_or(0));
}

class Recorder {
public:
    Recorder(Record& record, Memory& memory, Look const& look)
        : record_(record), memory_(memory), look_(look), facts_(facts_of(look.tables)), is_restored_(is_restored(memory, look)) {}

    void run() {
        find_coverage();
        if (memory_.selections.empty()) begin();
        Record seen = facts_;
        if (!is_restored_)
            for (Key const& key : changed_keys()) take_change(key, seen);
        adopt_new_accounts();
        remember(std::move(seen));
    }

private:
    // A change just before a move may be seen only after it.
    void find_coverage() {
        for (AccountSelection const& selection : look_.selections) {
            Keys covered = covered_by(selection, facts_);
            covered.merge(covered_by(selection, record_));
            covered_.insert(covered.begin(), covered.end());
            auto const before = std::ranges::find(memory_.selections, selection.resource, &AccountSelection::resource);
            bool const is_known = before != memory_.selections.end();
            if (!selection.is_owned && !(is_known && before->is_owned)) continue;
            if (!is_known || before->users != selection.users || before->groups != selection.groups ||
                before->except != selection.except)
                std::erase_if(memory_.own, [&covered](Key const& account) { return covered.contains(account); });
            owned_.merge(covered);
        }
        eligible_ = eligible_among(covered_, look_.tables);
    }

    void begin() {
        memory_.seen = facts_;
        for (auto const& [key, fact] : facts_)
            if (key == key.account() && !owned_.contains(key)) memory_.own.insert(key);
    }

    Keys changed_keys() const {
        Keys keys;
        for (Record const* const facts : {&facts_, static_cast<Record const*>(&memory_.seen)})
            for (auto const& entry : *facts)
                if (value_of(facts_, entry.first) != value_of(memory_.seen, entry.first)) keys.insert(entry.first);
        return keys;
    }

    void set(Key const& key, std::string const& value) { set_value(record_, key, value, look_.now_ms); }
    bool may_follow(Key const& account) const { return owned_.contains(account) && eligible_.contains(account); }
    bool stood(Key const& account) const { return memory_.standing.contains(account) && !is_removed(record_, account); }

    void take_change(Key const& key, Record& seen) {
        Key const account = key.account();
        Key const partner = key.kind == Kind::member ? Key{Kind::gid, key.group} : account;
        std::string const before = value_of(memory_.seen, key);
        std::string const after = value_of(facts_, key);
        bool const is_free = may_follow(account) && may_follow(partner);
        if (is_free && key.kind == Kind::member && !after.empty())
            for (Key const& joined : {account, partner}) memory_.own.erase(joined);
        bool const has_returned = key == account ? before.empty() : key.kind == Kind::expires && before == "1" && !after.empty();
        if (is_free && has_returned && is_removed(record_, account)) return adopt(account);
        if (!stood(account) || !stood(partner)) return;
        bool const is_owned = owned_.contains(account) && owned_.contains(partner);
        if (is_free || (is_owned && is_restriction(key, before, after))) return record_change(key, after);
        // The change counts when the account may follow again, as after leaving sudo.
        if (key == account || (eligible_.contains(account) && eligible_.contains(partner))) return;
        if (!facts_.contains(account) || !facts_.contains(partner)) return;
        seen.erase(key);
        if (!before.empty()) seen[key] = {before};
    }

    void record_change(Key const& key, std::string const& after) {
        if (key.kind == Kind::member) return set(key, after.empty() ? "0" : "1");
        if (key == key.account() && after.empty()) return set(key.removal(), "1");
        if (!after.empty() && memory_.seen.contains(key) && (key != key.account() || memory_.agreed.contains(key))) set(key, after);
    }

    void adopt(Key const& account) {
        set(account.removal(), "0");
        for (Kind const kind : {Kind::uid, Kind::primary, Kind::home, Kind::locked, Kind::expires, Kind::gid})
            if (Key const key{kind, account.name}; key.account() == account && facts_.contains(key)) set(key, facts_.at(key).value);
        // An earlier account of this name may have had other memberships.
        for (auto const& [key, fact] : record_)
            if (key.kind == Kind::member && (account.is_of_group() ? key.group : key.name) == account.name)
                set(key, facts_.contains(key) ? "1" : "0");
    }

    void adopt_new_accounts() {
        for (Key const& account : eligible_) {
            if (!may_follow(account) || record_.contains(account) || memory_.own.contains(account)) continue;
            if (!account.is_of_group()) {
                if (look_.tables.users.at(account.name).shell == os::shell_without_login) continue;
                memory_.own.erase({Kind::gid, value_of(facts_, {Kind::primary, account.name})});
            }
            adopt(account);
        }
        auto const is_live = [this](Key const& account) {
            return may_follow(account) && stands(account) && !is_removed(record_, account);
        };
        for (auto const& [key, fact] : facts_)
            if (key.kind == Kind::member && !record_.contains(key) && is_live(key.account()) && is_live({Kind::gid, key.group}))
                set(key, "1");
    }

    // An account with another ID can be the recorded one only if nobody else relies on it.
    bool stands(Key const& account) const {
        std::string const id = value_of(facts_, account);
        if (id.empty() || !record_.contains(account)) return false;
        if (id == value_of(record_, account) || (memory_.standing.contains(account) && id == value_of(memory_.seen, account)))
            return true;
        if (!account.is_of_group()) return !look_.tables.users.at(account.name).has_login();
        LocalGroup const& group = look_.tables.groups.at(account.name);
        return std::ranges::all_of(look_.tables.users, [&](auto const& user) {
            return (!group.members.contains(user.first) && user.second.group_id != group.id) || !user.second.has_login();
        });
    }

    void remember(Record seen) {
        Keys standing;
        Keys agreed;
        for (auto const& [key, fact] : facts_) {
            if (key == key.account() && stands(key)) standing.insert(key);
            if (key != key.account() && key.kind != Kind::locked && key.kind != Kind::expires) continue;
            bool const has_stayed = memory_.agreed.contains(key) && fact.value == value_of(memory_.seen, key);
            if ((fact.value == value_of(record_, key) || has_stayed) && (key == key.account() || !is_removed(record_, key)))
                agreed.insert(key);
        }
        std::erase_if(memory_.own, [this](Key const& account) { return !facts_.contains(account); });
        memory_ = {look_.selections, look_.stamps, std::move(seen), std::move(standing), std::move(agreed), std::move(memory_.own)};
    }

    Record& record_;
    Memory& memory_;
    Look const& look_;
    Record const facts_;
    bool const is_restored_;
    Keys covered_, eligible_;
    Keys owned_;  // The covered accounts whose changes count on this node.
};

}  // namespace

bool is_restored(Memory const& memory, Look const& look) {
    if (memory.selections.empty()) return false;
    for (std::size_t file = 0; file < look.stamps.written.size(); ++file)
        if (look.stamps.written.at(file) < memory.stamps.written.at(file)) return true;
    Record const facts = facts_of(look.tables);
    auto const differs_without_tools = [&](std::size_t file, Kind kind) {
        return look.stamps.backed_up.at(file) == memory.stamps.backed_up.at(file) &&
               keys_of_kind(facts, kind) != keys_of_kind(memory.seen, kind);
    };
    return differs_without_tools(0, Kind::uid) || differs_without_tools(1, Kind::gid);
}

void record_changes(Record& record, Memory& memory, Look const& look) {
    Recorder(record, memory, look).run();
}

}  // namespace clusterd::accounts
