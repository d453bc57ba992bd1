// A node's accounts in memory. It carries out the commands of the account tools, as both an administrator and clusterd give them.
#pragma once

#include "clusterd/features/data/machine/accounts/applying.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace clusterd::accounts {

struct ModelNode {
    explicit ModelNode(bool owns) {
        look.tables = parse_tables("root:x:0:0::/root:/bin/sh\n", "root:x:0:\nsudo:x:27:\nstaff:x:50:\nusers:x:100:\n", "");
        look.selections = {{.group = "files", .resource = "files-accounts", .users = {"*"}, .groups = {"*"}, .is_owned = owns}};
    }

    Tables& tables() { return look.tables; }
    LocalUser& user(std::string const& name) { return tables().users.at(name); }
    AccountSelection& selection() { return look.selections.front(); }
    bool has(std::string const& name) { return tables().users.contains(name); }
    bool is_in(std::string const& name, std::string const& group) { return tables().groups.at(group).members.contains(name); }

    void adduser(std::string const& name, std::int64_t id) {
        type(fmt::format("groupadd --gid={} {}", id, name));
        type(fmt::format("useradd --uid={0} --gid={0} --home-dir=/home/{1} --shell=/bin/bash --password=$hash {1}", id, name));
    }

    void deluser(std::string const& name) {
        type("userdel " + name);
        type("groupdel " + name);
    }

    void type(std::string const& line) { perform(split_blanks(line)); }

    void perform(Texts const& words) {
        std::string const& tool = words.front();
        std::string const& name = words.back();
        for (auto* const stamps : {&look.stamps.written, &look.stamps.backed_up})
            for (std::int64_t& stamp : *stamps) ++stamp;
        if (tool == "useradd" || tool == "groupadd") {
            ASSERT_LT(tables().id_of({tool == "useradd" ? Kind::uid : Kind::gid, name}), 0) << name;
        }
        if (tool == "useradd") tables().users[name];
        if (tool == "groupadd") tables().groups[name].id = std::stoll(words[1].substr(6));
        if (tool == "groupmod") {
            for (auto& entry : tables().users)
                if (entry.second.group_id == tables().groups.at(name).id) entry.second.group_id = std::stoll(words[2]);
            tables().groups.at(name).id = std::stoll(words[2]);
        }
        if (tool == "groupdel") tables().groups.erase(name);
        if (tool == "gpasswd" && words[1] == "-a") tables().groups.at(name).members.insert(words[2]);
        if (tool == "gpasswd" && words[1] == "-d") tables().groups.at(name).members.erase(words[2]);
        if (tool == "userdel") {
            tables().users.erase(name);
            for (auto& entry : tables().groups) entry.second.members.erase(name);
        }
        if (tool == "usermod" && words[1] == "-u") user(name).id = std::stoll(words[2]);
        if (tool == "useradd" || tool == "usermod")
            for (std::string const& word : words) take_option(user(name), word);
    }

    static void take_option(LocalUser& user, std::string const& word) {
        std::string const option = word.substr(0, word.find('='));
        std::string const value = word.substr(word.find('=') + 1);
        if (option == "--uid") user.id = std::stoll(value);
        if (option == "--gid") user.group_id = std::stoll(value);
        if (option == "--home" || option == "--home-dir") user.home = value;
        if (option == "--shell") user.shell = value;
        if (option == "--expiredate") user.expires = std::stoll(value);
        if (option == "--lock" || option == "--unlock") user.is_locked = option == "--lock";
        if (option != "--password") return;
        user.is_locked = value.starts_with('!');
        user.password = value.ends_with('*') ? LocalUser::Password::none : LocalUser::Password::usable;
    }

    // As the job does. A second plan must find nothing to do.
    void work(Record const& peers = {}) {
        static std::int64_t clock_ms = 0;
        look.now_ms = ++clock_ms;
        record_changes(record, memory, look);
        merge(record, peers);
        record_changes(record, memory, look);
        Record const before = record;
        for (AccountCommand const& command : plan_application(record, memory, look, "here", "there").commands) {
            log.push_back(fmt::format("{}", fmt::join(command.words, " ")));
            perform(command.words);
        }
        record_changes(record, memory, look);
        EXPECT_EQ(record_text(record), record_text(before)) << "applying the record has changed it";
        Application const rest = plan_application(record, memory, look, "here", "there");
        for (AccountCommand const& command : rest.commands) ADD_FAILURE() << fmt::format("left: {}", fmt::join(command.words, " "));
        problems = rest.problems;
    }

    Look look;
    Record record;
    Memory memory;
    Texts log;  // What clusterd has run.
    std::map<Key, AccountProblem> problems;
};

}  // namespace clusterd::accounts
