// One node's part of `clusterctl console --enable` and `--disable`. The settings are in a drop-in of their own, so that the
// administrator's OPTIONS stay untouched and take precedence.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_journal.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <stdexcept>

namespace clusterd::console_job {
namespace {

constexpr char const* remote_unit = "clusterd-remote.service";
constexpr char const* login_unit = "clusterd-login.socket";
constexpr char const* helper_unit = "clusterd-administer.socket";
constexpr char const* drop_in_directory = "/etc/systemd/system/clusterd-remote.service.d";
constexpr char const* drop_in = "/etc/systemd/system/clusterd-remote.service.d/console.conf";
constexpr char const* tls_directory = "/etc/clusterd/remote";
constexpr char const* clients_ca = "/etc/clusterd/remote/clients-ca.pem";

// Returns the fingerprint. This program does not link OpenSSL.
std::string provide_certificate(std::vector<std::string> arguments) {
    ::mkdir(tls_directory, 0700);
    if (!std::filesystem::exists(clients_ca)) required(os::replace_file(clients_ca, ""));
    std::string const program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("clusterd-console");
    arguments.insert(arguments.begin(), {program, "--provide-certificate", tls_directory});
    return std::string(trim(required(os::output_of(arguments, console_tool))));
}

bool is_read_only(std::string const& drop_in_content) {
    return !drop_in_content.empty() && drop_in_content.find("clusterd-admin") == std::string::npos;
}

// A repeated command keeps the port and the restriction to reading, so that it never widens the access.
std::string drop_in_text(ConsoleSetup const& setup, std::string const& previous) {
    constexpr std::string_view port_setting = "Environment=CLUSTERD_REMOTE_PORT=";
    bool const read_only = setup.read_only || is_read_only(previous);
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
    required(systemctl::order({"daemon-reload"}, console_tool.timeout));
    systemctl::run({"reset-failed", remote_unit}, console_tool.timeout);
}

void restart_with(ConsoleSetup const& setup) {
    auto const previous = os::read_file(drop_in, 64U << 10U);
    bool const was_active = systemctl::is_active(remote_unit, console_tool.timeout);
    auto const began = std::chrono::system_clock::now();
    set_drop_in(drop_in_text(setup, previous ? *previous : ""));
    auto const restarted = systemctl::order({"restart", remote_unit}, console_tool.timeout);
    if (restarted) return;
    os::run_program({"journalctl", "--sync"}, console_tool);
    std::string const logged = os::last_messages_of_unit(remote_unit, began);
    set_drop_in(previous ? *previous : "");
    systemctl::run({was_active ? "restart" : "stop", remote_unit}, console_tool.timeout);
    throw std::runtime_error("the console did not start, so its previous settings were restored: " +
                             (logged.empty() ? restarted.error() : logged));
}

// The privileged helper cannot be reached unless somebody may use it.
void switch_helper(ConsoleReply& reply) {
    bool const read_only = is_read_only(required(os::read_file(drop_in, 64U << 10U)));
    required(systemctl::order({has_console_administrators() && !read_only ? "enable" : "disable", "--now", helper_unit},
                              console_tool.timeout));
    if (read_only) reply.notes.emplace_back("The console is read-only for all users, until you turn it off with --disable.");
}

// Only the administrator knows which networks may reach the console.
void add_firewall_notes(ConsoleReply& reply) {
    std::string const port = reply.port + "/tcp";
    if (auto const ufw = os::output_of({"ufw", "status"}, console_tool); ufw && ufw->starts_with("Status: active"))
        reply.notes.push_back("ufw is active. To admit all networks: ufw allow " + port);
    if (systemctl::is_active("firewalld.service", console_tool.timeout))
        reply.notes.push_back("firewalld is active. To admit its default zone, run 'firewall-cmd --add-port=" + port +
                              "' with and without --permanent.");
}

void require_systemd() {
    if (!systemctl::is_available()) throw std::runtime_error("the permanent console needs systemd");
}

}  // namespace

ConsoleReply enable_console(ConsoleSetup const& setup, std::string const& state_directory) {
    require_systemd();
    require_console_users(setup);
    ConsoleReply reply{.fingerprint = provide_certificate(setup.names)};
    record_console_roles(setup, state_directory, reply);
    restart_with(setup);
    required(systemctl::order({"enable", "--now", login_unit, remote_unit}, console_tool.timeout));
    grant_console_roles(setup);
    switch_helper(reply);
    require_roles_revoked(setup);
    // The service's status is "ADDRESS port PORT".
    auto const status = split_blanks(required(systemctl::property(remote_unit, "StatusText", console_tool.timeout)));
    if (status.size() != 3) throw std::runtime_error("the console has stopped again. See 'journalctl -u clusterd-remote'");
    reply.address = status.front();
    reply.port = status.back();
    describe_console_users(reply);
    add_firewall_notes(reply);
    return reply;
}

ConsoleReply disable_console() {
    require_systemd();
    required(systemctl::order({"disable", "--now", login_unit, helper_unit}, console_tool.timeout));
    set_drop_in("");
    if (std::filesystem::exists(clients_ca) && !std::filesystem::is_empty(clients_ca)) {
        required(systemctl::order({"try-restart", remote_unit}, console_tool.timeout));
        return {.notes = {"Logins with a password are off. Clients with a certificate keep their access."}};
    }
    required(systemctl::order({"disable", "--now", remote_unit}, console_tool.timeout));
    return {.notes = {"The permanent console is off. Users keep their roles."}};
}

}  // namespace clusterd::console_job
