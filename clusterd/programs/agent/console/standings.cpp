// The revocations and suspensions of the console's users, which both nodes record and carry out.
//
// A revocation takes the roles once, so a later grant counts. Deleting a local account is a revocation. Locking one, or its expiry,
// suspends the user until that ends. Each fact only grows, so two records merge in any order.
#include "clusterd/features/data/machine/accounts/account_files.hpp"
#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/administrators.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/file.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::console_job {
namespace {

using procedures::ConsoleStanding;
using procedures::Texts;

constexpr std::size_t largest_standings_file = 4U << 20U;

bool has_name(Texts const& names, std::string const& name) {
    return std::ranges::count(names, name) > 0;
}

// The nodes' clocks may differ.
std::int64_t time_after(ConsoleStanding const& standing) {
    auto const now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    return std::max<std::int64_t>({now.count(), standing.revoked + 1, standing.suspended + 1, standing.resumed + 1});
}

bool is_closed(accounts::LocalUser const& user) {
    constexpr std::int64_t seconds_in_a_day = 86'400;
    return (user.is_locked && user.password == accounts::LocalUser::Password::usable) ||
           (user.expires >= 0 && user.expires <= std::time(nullptr) / seconds_in_a_day);
}

class Standings {
public:
    explicit Standings(std::string const& state_directory)
        : path_(state_directory + "/console-users.json"),
          lock_(::open("/run/clusterd/console-users.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
        ::flock(lock_.get(), LOCK_EX);
        if (!std::filesystem::exists(path_)) return;
        text_ = required(os::read_file(path_, largest_standings_file));
        if (auto const failure =
                procedures::failure_from([this] { stored_ = procedures::unpack<procedures::StoredConsoleUsers>(text_); }))
            throw std::runtime_error(fmt::format("{} is damaged ({}), and must be deleted", path_, failure->message));
    }

    bool was_holder(std::string const& user) const { return has_name(stored_.former, user); }
    void revoke(std::string const& user) { revoke_at(user, time_after(of(user))); }

    void resume(std::string const& user) {
        for (ConsoleStanding& each : stored_.standings)
            if (each.user == user && each.suspended > each.resumed) each.resumed = time_after(each);
    }

    // A revocation that has failed stays news, and is tried again.
    void merge(ConsoleStanding const& peers) {
        ConsoleStanding& own = of(peers.user);
        own.suspended = std::max(own.suspended, peers.suspended);
        own.resumed = std::max(own.resumed, peers.resumed);
        std::int64_t const before = own.revoked;
        if (peers.revoked <= before) return;
        revoke_at(peers.user, peers.revoked);
        if (auto const failure = procedures::failure_from([&] { require_roles_revoked({.revoked = Texts{peers.user}}); })) {
            own.revoked = before;
            report_.error = failure->message;
        }
    }

    // The users of a directory service are the same on both nodes, and may seem deleted while it is down.
    void look_at_accounts() {
        auto const users = accounts::look_at_accounts().tables.users;
        for (std::string const& user : std::exchange(stored_.holders, {})) {
            if (users.contains(user)) continue;
            if (!was_holder(user)) stored_.former.push_back(user);
            revoke(user);
        }
        std::set<std::string> const holders = console_role_holders();
        Texts const closed = std::exchange(stored_.closed, {});
        for (auto const& [name, user] : users) {
            bool const was_closed = has_name(closed, name);
            if (holders.contains(name)) stored_.holders.push_back(name);
            if (!is_closed(user) || (!was_closed && !holders.contains(name))) continue;
            stored_.closed.push_back(name);
            if (!was_closed) of(name).suspended = time_after(of(name));
        }
        for (std::string const& name : closed)
            if (!has_name(stored_.closed, name)) resume(name);
    }

    procedures::ConsoleUsersReport store() {
        std::set<std::string> suspended;
        for (ConsoleStanding const& each : stored_.standings)
            if (each.suspended > each.resumed) suspended.insert(each.user);
        if (suspended != os::lines_of_roots_file(os::suspended_users_file)) {
            required(os::replace_file(os::suspended_users_file, fmt::format("{}\n", fmt::join(suspended, "\n"))));
            report_.events.push_back(
                suspended.empty()
                    ? "no user of the console is suspended any longer"
                    : fmt::format("these users of the console are suspended, because their accounts are locked or expired: {}",
                                  fmt::join(suspended, ", ")));
        }
        if (std::string const text = pack(stored_); text != text_) required(os::replace_file(path_, text));
        report_.standings = stored_.standings;
        return report_;
    }

private:
    ConsoleStanding& of(std::string const& user) {
        auto const found = std::ranges::find(stored_.standings, user, &ConsoleStanding::user);
        return found != stored_.standings.end() ? *found : stored_.standings.emplace_back(ConsoleStanding{user});
    }

    void revoke_at(std::string const& user, std::int64_t time) {
        of(user).revoked = time;
        if (!console_role_holders().contains(user)) return;
        take_console_roles(user);
        if (!was_holder(user)) stored_.former.push_back(user);
        if (!console_role_holders().contains(user)) report_.events.push_back("the console roles of " + user + " were revoked");
    }

    std::string const path_;
    UniqueFd const lock_;
    procedures::StoredConsoleUsers stored_;
    std::string text_ = pack(stored_);
    procedures::ConsoleUsersReport report_;
};

}  // namespace

void record_console_roles(ConsoleSetup const& setup, std::string const& state_directory, ConsoleReply& reply) {
    Standings standings(state_directory);
    reply.unknown.emplace();
    for (std::string const& user : setup.revoked.value_or(Texts())) {
        standings.revoke(user);
        if (standings.was_holder(user)) continue;
        reply.notes.push_back(user + " had no role on this node.");
        if (os::administrator_line(user).empty()) reply.unknown->push_back(user);
    }
    for (Texts const& users : {setup.admins, setup.administrators.value_or(Texts())})
        for (std::string const& user : users) standings.resume(user);
    standings.store();
}

void run_standings(JobChannel& channel) {
    auto const order = procedures::unpack<procedures::ConsoleUsersOrder>(channel.receive());
    procedures::ConsoleUsersReport report;
    if (!os::is_system_service()) return channel.send(pack(report));
    Texts const watched{"/etc/passwd", "/etc/shadow", "/etc/group", os::administrators_file};
    std::uint32_t stamp = 0;
    for (std::string const& path : watched) stamp += machine::stamp_of(path);
    auto const failure = procedures::failure_from([&] {
        Standings standings(order.state_directory);
        for (ConsoleStanding const& each : order.peers) standings.merge(each);
        standings.look_at_accounts();
        report = standings.store();
    });
    if (failure) report.error = failure->message;
    report.watched = watched;
    report.stamp = stamp;
    channel.send(pack(report));
}

}  // namespace clusterd::console_job
