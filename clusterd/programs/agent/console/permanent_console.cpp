// One node's part of `clusterctl console --enable` and `--disable`. The settings are in a drop-in of their own, so that the
// administrator's OPTIONS stay untouched and take precedence.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_journal.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <set>
#include <stdexcept>

namespace clusterd::console_job {
namespace {

constexpr char const* remote_unit = "clusterd-remote.service";
constexpr char const* login_unit = "clusterd-login.socket";
constexpr char const* drop_in_directory = "/etc/systemd/system/clusterd-remote.service.d";
constexpr char const* drop_in = "/etc/systemd/system/clusterd-remote.service.d/console.conf";
constexpr char const* tls_directory = "/etc/clusterd/remote";
constexpr char const* clients_ca = "/etc/clusterd/remote/clients-ca.pem";

template <class Value>
Value required(Result<Value> result) {
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

// Returns the fingerprint. This program does not link OpenSSL.
std::string provide_certificate(std::vector<std::string> arguments) {
    ::mkdir(tls_directory, 0700);
    if (!std::filesystem::exists(clients_ca)) required(os::replace_file(clients_ca, ""));
    std::string const program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("clusterd-console");
    arguments.insert(arguments.begin(), {program, "--provide-certificate", tls_directory});
    return std::string(trim(required(output_of(arguments))));
}

// A repeated command keeps the port and the restriction to reading, so that it never widens the access.
std::string drop_in_text(ConsoleSetup const& setup, std::string const& previous) {
    constexpr std::string_view port_setting = "Environment=CLUSTERD_REMOTE_PORT=";
    bool const read_only = setup.read_only || (!previous.empty() && previous.find("clusterd-admin") == std::string::npos);
    std::string text = fmt::format(
        "# 'clusterctl console --enable' overwrites this file. Put your own options into /etc/default/clusterd-remote.\n"
        "[Service]\nSupplementaryGroups=clusterd-login{}\nEnvironment=CLUSTERD_REMOTE_PAM=yes\n",
        read_only ? "" : " clusterd-admin");
    if (std::ranges::any_of(setup.names, [](auto const& name) { return name.find(':') != std::string::npos; }))
        text += "Environment=CLUSTERD_REMOTE_ADDRESS=::\n";
    if (setup.port) return fmt::format("{}{}{}\n", text, port_setting, *setup.port);
    for (std::string_view const line : split_lines(previous))
        if (line.starts_with(port_setting)) text.append(line).push_back('\n');
    return text;
}

// An empty text removes the drop-in.
void set_drop_in(std::string const& text) {
    ::mkdir(drop_in_directory, 0755);
    if (text.empty())
        std::filesystem::remove(drop_in);
    else
        required(os::replace_file(drop_in, text, {.mode = 0644}));
    required(output_of({"systemctl", "daemon-reload"}));
    (void)output_of({"systemctl", "reset-failed", remote_unit});
}

void restart_with(ConsoleSetup const& setup) {
    auto const previous = os::read_file(drop_in, 64U << 10U);
    bool const was_active = static_cast<bool>(output_of({"systemctl", "is-active", remote_unit}));
    auto const began = std::chrono::system_clock::now();
    set_drop_in(drop_in_text(setup, previous ? *previous : ""));
    auto const restarted = output_of({"systemctl", "restart", remote_unit});
    if (restarted) return;
    (void)output_of({"journalctl", "--sync"});
    std::string const logged = os::last_messages_of_unit(remote_unit, began);
    set_drop_in(previous ? *previous : "");
    (void)output_of({"systemctl", was_active ? "restart" : "stop", remote_unit});
    throw std::runtime_error("the console did not start, so its previous settings were restored: " +
                             (logged.empty() ? restarted.error() : logged));
}

std::string note_on_users() {
    std::set<std::string> users;
    for (char const* const name : {"clusterd", "clusterd-admin"})
        if (group const* const found = ::getgrnam(name))
            for (char* const* member = found->gr_mem; *member != nullptr; ++member) users.emplace(*member);
    if (users.empty()) return "No user may log in yet. To add one, repeat this command with --admin USER.";
    return fmt::format("These users log in with their Linux passwords: {}.", fmt::join(users, ", "));
}

// Only the administrator knows which networks may reach the console.
void add_firewall_notes(ConsoleReply& reply) {
    std::string const port = reply.port + "/tcp";
    if (auto const ufw = output_of({"ufw", "status"}); ufw && ufw->starts_with("Status: active"))
        reply.notes.push_back("ufw is active. To admit all networks: ufw allow " + port);
    if (output_of({"systemctl", "is-active", "firewalld.service"}))
        reply.notes.push_back("firewalld is active. To admit its default zone, run 'firewall-cmd --add-port=" + port +
                              "' with and without --permanent.");
}

void require_systemd() {
    if (!std::filesystem::exists("/run/systemd/system")) throw std::runtime_error("the permanent console needs systemd");
}

}  // namespace

ConsoleReply enable_console(ConsoleSetup const& setup) {
    require_systemd();
    for (std::string const& user : setup.admins)
        if (::getpwnam(user.c_str()) == nullptr)
            throw std::runtime_error("there is no user '" + user + "'. Each node needs the user, with a password");
    ConsoleReply reply{.fingerprint = provide_certificate(setup.names)};
    restart_with(setup);
    required(output_of({"systemctl", "enable", "--now", login_unit, remote_unit}));
    for (std::string const& user : setup.admins) required(output_of({"gpasswd", "--add=" + user, "clusterd-admin"}));
    // The service's status is "ADDRESS port PORT".
    auto const status =
        split_blanks(trim(required(output_of({"systemctl", "show", "--value", "--property=StatusText", remote_unit}))));
    if (status.size() != 3) throw std::runtime_error("the console has stopped again. See 'journalctl -u clusterd-remote'");
    reply.address = status.front();
    reply.port = status.back();
    reply.notes.push_back(note_on_users());
    add_firewall_notes(reply);
    return reply;
}

ConsoleReply disable_console() {
    require_systemd();
    required(output_of({"systemctl", "disable", "--now", login_unit}));
    set_drop_in("");
    if (std::filesystem::exists(clients_ca) && !std::filesystem::is_empty(clients_ca)) {
        required(output_of({"systemctl", "try-restart", remote_unit}));
        return {.notes = {"Logins with a password are off. Clients with a certificate keep their access."}};
    }
    required(output_of({"systemctl", "disable", "--now", remote_unit}));
    return {.notes = {"The permanent console is off. Users stay in their groups."}};
}

}  // namespace clusterd::console_job
