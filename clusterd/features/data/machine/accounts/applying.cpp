#include "clusterd/features/data/machine/accounts/applying.hpp"

#include "clusterd/platform/os/account_marks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::accounts {
namespace {

using Weight = AccountProblem::Weight;
using Password = LocalUser::Password;

constexpr std::int64_t group_of_nobody = 65534;

std::string account_in_words(Key const& account) {
    return (account.is_of_group() ? "group " : "user ") + account.name;
}

Texts renumbering(bool is_group, std::string const& name, std::int64_t id) {
    return {is_group ? "groupmod" : "usermod", is_group ? "-g" : "-u", std::to_string(id), name};
}

std::string command_line(Texts const& words) {
    return fmt::format("{}", fmt::join(words, " "));
}

// Either ends a clash.
struct Remedies {
    std::string here, there;
};

// `tables_` shows the node as it will be after the commands so far.
class Applier {
public:
    Applier(Record const& record, Memory const& memory, Look const& look, std::string const& node, std::string const& peer)
        : record_(record), memory_(memory), tables_(look.tables), node_(node), peer_(peer) {
        for (AccountSelection const& selection : look.selections)
            for (Key const& account : covered_by(selection, record))
                if (auto& chosen = result_.covered[account]; chosen == nullptr || selection.needs_equal_ids) chosen = &selection;
    }

    Application run() {
        for (auto const& entry : result_.covered) admit(entry.first);
        for_each(Kind::uid, true, &Applier::retire_user);
        for_each(Kind::gid, true, &Applier::delete_group);
        for_each(Kind::gid, false, &Applier::provide);
        for_each(Kind::uid, false, &Applier::provide);
        for_each(Kind::uid, false, &Applier::update_user);
        for_each(Kind::gid, false, &Applier::update_members);
        report_harmless_clashes();
        return std::move(result_);
    }

private:
    void for_each(Kind kind, bool removed, void (Applier::*step)(Key const&)) {
        for (Key const& account : Keys(admitted_))
            if (account.kind == kind && is_removed(record_, account) == removed) (this->*step)(account);
    }

    std::int64_t number(Key const& key) const { return number_in(value_of(record_, key)).value_or(-1); }
    bool exists(Key const& account) const { return tables_.id_of(account) >= 0; }
    void order(Key const& account, Texts words) { result_.commands.push_back({account, std::move(words)}); }

    void report(Key const& account, Weight weight, std::string message, std::string next) {
        AccountSelection const& selection = *result_.covered.at(account);
        result_.problems.try_emplace(
            account, AccountProblem{weight, selection.group, selection.resource, std::move(message), std::move(next)});
    }

    std::string exception_of(Key const& account) const {
        return fmt::format("clusterctl add accounts --group {} --except {}", result_.covered.at(account)->group, account.name);
    }

    std::int64_t spare_id(bool is_group) {
        if (spent_.empty())
            for (auto const& [key, fact] : record_)
                if (key == key.account()) spent_.insert({key.is_of_group(), number(key)});
        std::int64_t id = os::first_spare_id;
        while (!tables_.holder_of(is_group, id).empty() || !spent_.insert({is_group, id}).second) ++id;
        return id;
    }

    void admit(Key const& account) {
        std::int64_t const id = exists(account) ? tables_.id_of(account) : number(account);
        bool const is_privileged = tables_.is_privileged(account, id);
        if (!is_privileged && (!exists(account) || memory_.standing.contains(account))) {
            admitted_.insert(account);
        } else if (is_removed(record_, account) ||
                   (account.is_of_group() && result_.problems.contains({Kind::uid, account.name}))) {
            return;
        } else if (is_privileged) {
            report(account, memory_.standing.contains(account) ? Weight::note : Weight::differs,
                   fmt::format("The {} is {} on {}, so it does not follow.", account_in_words(account),
                               is_ordinary_id(id) ? "privileged" : "a system account", node_),
                   "Change it on each node. To end this message, run: " + exception_of(account));
        } else {
            bool const is_free = tables_.holder_of(account.is_of_group(), number(account)).empty();
            std::int64_t const common = is_free ? number(account) : spare_id(account.is_of_group());
            report(account, Weight::differs,
                   fmt::format("The {} has the ID {} on {}, but {} on {}, so it does not follow.", account_in_words(account), id,
                               node_, number(account), peer_),
                   fmt::format("If both are the same, run '{}' on {}, and give its files there that ID. If not, rename one.",
                               command_line(renumbering(account.is_of_group(), account.name, common)),
                               is_free ? node_ : "both nodes"));
        }
    }

    void retire_user(Key const& account) {
        if (!exists(account)) return;
        LocalUser const& user = tables_.users.at(account.name);
        if (user.is_locked && user.expires == 1 && user.shell == os::shell_after_removal) return;
        order(account, {"usermod", user.password == Password::usable ? "--lock" : "--password=!*", "--expiredate=1",
                        fmt::format("--shell={}", os::shell_after_removal), account.name});
    }

    // A group has no lock. The option --force is for the primary group of a removed user.
    void delete_group(Key const& account) {
        std::int64_t const id = tables_.id_of(account);
        auto const needs_group = [&](auto const& user) {
            Key const member{Kind::uid, user.first};
            return user.second.group_id == id && !(admitted_.contains(member) && is_removed(record_, member));
        };
        if (id < 0 || std::ranges::any_of(tables_.users, needs_group)) return;
        order(account, {"groupdel", "--force", account.name});
        tables_.groups.erase(account.name);
    }

    // The account tools give a removed user's ID to the next user, so its locked account makes way.
    std::string holder_after_making_way(bool is_group, std::int64_t id) {
        Key const holder{Kind::uid, tables_.holder_of(is_group, id)};
        if (is_group || !admitted_.contains(holder) || !is_removed(record_, holder)) return holder.name;
        order(holder, {"userdel", holder.name});
        tables_.users.erase(holder.name);
        for (auto& entry : tables_.groups) entry.second.members.erase(holder.name);
        return tables_.holder_of(is_group, id);
    }

    // -1 if the user must wait for its group. Of the system groups, only `users` is given.
    std::int64_t primary_group_of(Key const& user) const {
        Key const group{Kind::gid, value_of(record_, {Kind::primary, user.name})};
        if (admitted_.contains(group) && !is_removed(record_, group)) return tables_.id_of(group);
        bool const is_harmless = group.name == "users" && exists(group) && !tables_.sudoers.contains("%users") &&
                                 !tables_.sudoers.contains(fmt::format("%#{}", tables_.id_of(group)));
        return is_harmless ? tables_.id_of(group) : group_of_nobody;
    }

    void provide(Key const& account) {
        bool const is_group = account.is_of_group();
        std::int64_t const wanted = number(account);
        if (tables_.id_of(account) == wanted) return;
        AccountSelection const& selection = *result_.covered.at(account);
        std::string const holder = holder_after_making_way(is_group, wanted);
        if (!exists(account) && (holder.empty() || !selection.needs_equal_ids))
            create(account, holder.empty() ? wanted : spare_id(is_group));
        else if (holder.empty() && may_renumber(account, selection))
            renumber(account, wanted);
        if (tables_.id_of(account) != wanted && (exists(account) || !holder.empty())) report_clash(account, holder);
    }

    bool may_renumber(Key const& account, AccountSelection const& selection) const {
        bool const is_ours =
            memory_.agreed.contains(account) || account.is_of_group() || !tables_.users.at(account.name).has_login();
        return is_ours && selection.needs_equal_ids && !selection.has_named_copies && !selection.is_owned &&
               !tables_.is_privileged(account, number(account));
    }

    void renumber(Key const& account, std::int64_t id) {
        order(account, renumbering(account.is_of_group(), account.name, id));
        if (account.is_of_group())
            for (auto& entry : tables_.users)
                if (entry.second.group_id == tables_.id_of(account)) entry.second.group_id = id;
        (account.is_of_group() ? tables_.groups.at(account.name).id : tables_.users.at(account.name).id) = id;
    }

    void create(Key const& account, std::int64_t id) {
        if (account.is_of_group()) {
            order(account, {"groupadd", fmt::format("--gid={}", id), account.name});
            tables_.groups[account.name] = {id};
            return;
        }
        LocalUser const user{id, primary_group_of(account), value_of(record_, {Kind::home, account.name}),
                             std::string(os::shell_without_login), Password::none};
        if (user.group_id < 0) return;
        order(account, {"useradd", fmt::format("--uid={}", id), fmt::format("--gid={}", user.group_id), "--groups=",
                        "--no-create-home", "--no-log-init", "--home-dir=" + (user.home.empty() ? "/nonexistent" : user.home),
                        "--shell=" + user.shell, "--password=*", account.name});
        tables_.users[account.name] = user;
    }

    // `holder` has the account's ID here. If it is empty, the account itself must change.
    void report_clash(Key const& account, std::string const& holder) {
        if (!result_.covered.at(account)->needs_equal_ids) {
            harmless_.insert(account);
            return;
        }
        bool const is_group = account.is_of_group();
        std::int64_t const wanted = number(account);
        std::int64_t const free = holder.empty() ? wanted : spare_id(is_group);
        Remedies remedies{command_line(renumbering(is_group, holder.empty() ? account.name : holder, free)),
                          command_line(renumbering(is_group, account.name, free))};
        // A user and its private group share one message.
        if (is_group) remedies_of_groups_[account.name] = remedies;
        if (auto const group = remedies_of_groups_.find(account.name); !is_group && group != remedies_of_groups_.end()) {
            result_.problems.erase({Kind::gid, account.name});
            remedies = {remedies.here + "; " + group->second.here, remedies.there + "; " + group->second.there};
        }
        std::string const fact = exists(account)
                                     ? fmt::format("has the ID {} on {}, and not {}", tables_.id_of(account), node_, wanted)
                                     : fmt::format("with the ID {} is missing on {}", wanted, node_);
        std::string next = fmt::format("On {}, run '{}', and give that account's files there the new ID.", node_, remedies.here);
        if (!holder.empty())
            next += fmt::format(" Or, if {} has no files yet, run '{}' on {}.", account.name, remedies.there, peer_);
        report(account, exists(account) ? Weight::differs : Weight::missing,
               fmt::format("The {} {}{}.", account_in_words(account), fact,
                           holder.empty() ? "" : ", because " + holder + " has that ID there"),
               next);
    }

    void report_harmless_clashes() {
        constexpr std::size_t most = 8;
        Names names;
        for (Key const& account : harmless_) names.insert(account.name);
        if (names.empty()) return;
        Texts shown(names.begin(), names.end());
        shown.resize(std::min(shown.size(), most));
        report(*harmless_.begin(), Weight::note,
               fmt::format("These Unix accounts have other IDs on {}, which does no harm with copied data: {}{}.", node_,
                           fmt::join(shown, ", "), names.size() > most ? fmt::format(" and {} more", names.size() - most) : ""),
               "");
    }

    // A lock or an expiry date of an account that can log in is lifted only if it came from the record.
    void update_user(Key const& account) {
        if (!exists(account)) return;
        LocalUser const& user = tables_.users.at(account.name);
        Texts words{"usermod"};
        Key const lock{Kind::locked, account.name};
        bool const locks = number(lock) == 1;
        if (user.password != Password::usable) {
            if (locks != user.is_locked || (user.password == Password::never_set && !user.has_shell()))
                words.emplace_back(locks ? "--password=!*" : "--password=*");
        } else if (locks != user.is_locked && (locks || memory_.agreed.contains(lock))) {
            words.emplace_back(locks ? "--lock" : "--unlock");
        }
        Key const expiry{Kind::expires, account.name};
        std::int64_t const expires = number(expiry);
        bool const is_sooner = expires >= 0 && (user.expires < 0 || expires < user.expires);
        if (expires != user.expires && (is_sooner || !user.has_shell() || memory_.agreed.contains(expiry)))
            words.push_back(fmt::format("--expiredate={}", expires));
        if (user.shell == os::shell_after_removal) words.push_back(fmt::format("--shell={}", os::shell_without_login));
        if (std::string const home = value_of(record_, {Kind::home, account.name});
            !home.empty() && home != user.home && user.shell.starts_with("/nonexistent/"))
            words.push_back("--home=" + home);
        if (std::int64_t const group = primary_group_of(account); group >= 0 && group != group_of_nobody && group != user.group_id)
            words.push_back(fmt::format("--gid={}", group));
        words.push_back(account.name);
        if (words.size() > 2) order(account, std::move(words));
    }

    void update_members(Key const& group) {
        if (!exists(group)) return;
        for (auto const& [name, user] : tables_.users) {
            bool const is_member = tables_.groups.at(group.name).members.contains(name);
            Key const key{Kind::member, name, group.name};
            if ((!is_member && !record_.contains(key)) || !admitted_.contains(key.account())) continue;
            std::string const wanted = is_removed(record_, key) ? "0" : value_of(record_, key);
            if (wanted == (is_member ? "0" : "1")) order(key.account(), {"gpasswd", is_member ? "-d" : "-a", name, group.name});
        }
    }

    Record const& record_;
    Memory const& memory_;
    Tables tables_;
    std::string const &node_, &peer_;
    Keys admitted_;  // They may be created or changed.
    std::map<std::string, Remedies> remedies_of_groups_;
    Keys harmless_;  // They have another ID here, which does not matter.
    std::set<std::pair<bool, std::int64_t>> spent_;
    Application result_;
};

}  // namespace

Application plan_application(Record const& record, Memory const& memory, Look const& look, std::string const& node,
                             std::string const& peer) {
    return Applier(record, memory, look, node, peer).run();
}

}  // namespace clusterd::accounts
