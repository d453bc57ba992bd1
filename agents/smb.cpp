// See smb.hpp.
#include "agents/smb.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "agents/program.hpp"
#include "agents/smb_answer.hpp"
#include "agents/text.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

#include <sys/random.h>
#include <sys/wait.h>
#include <cstring>

namespace clusterd {
namespace {

class Smb final : public Agent {
public:
    Smb(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events)
        : program_(guard, events, resource.name) {
        Attributes const attributes(health.attributes);
        address_ = attributes.text("address");
        port_ = attributes.number("port", 445);
        to_ = endpoint(address_, port_);
        share_ = attributes.text("share");
        user_ = attributes.text("user");
        password_file_ = attributes.text("password-file");
    }

    CheckOutcome check(Instant deadline) override {
        if (address_.empty() && !find_listener()) return {Health::ok, fmt::format("nothing listens on port {}, so nothing is checked", port_)};
        auto const spoken = negotiate(deadline);
        return spoken.result != Health::ok || share_.empty() ? spoken : connect(spoken.message, deadline);
    }

private:
    // The default check has no address, because smbd may be bound to some interfaces only.
    bool find_listener() {
        std::string address;
        net::for_each_socket({.states = 1U << TCP_LISTEN, .port = port_}, [&address](net::SocketEntry const& each) {
            std::string const own = !each.has_wildcard_address() ? format_address(each.address) : each.address.v6 ? "::1" : "127.0.0.1";
            bool const is_better = own == "127.0.0.1" || (address != "127.0.0.1" && !each.address.v6);
            if (!own.starts_with("fe80") && (address.empty() || is_better)) address = own;
        });
        to_ = endpoint(address, port_);
        return !address.empty();
    }

    CheckOutcome negotiate(Instant deadline) const {
        Connection server(to_);
        if (auto const opened = server.open(deadline); opened.result != Health::ok) return opened;
        SmbRandom random{};
        if (getrandom(random.data(), random.size(), 0) != static_cast<ssize_t>(random.size())) return {Health::unknown, "the check cannot get random numbers from the kernel"};
        if (auto const out = server.say(write_smb_negotiate(random), deadline); out.result != Health::ok) return out;
        std::string heard;
        for (;;) {
            if (is_smb_refusal(heard))
                return {share_.empty() ? Health::ok : Health::unknown, to_.where + ": the server answers, and refuses this node's address"};
            if (auto const dialect = read_smb_negotiate(heard)) {
                if (!*dialect) return {Health::failed, fmt::format("{}: {}", to_.where, dialect->error())};
                return {Health::ok, fmt::format("{}: the server supports {}", to_.where, **dialect)};
            }
            switch (server.hear(heard, deadline)) {
                case Connection::Heard::more: break;
                case Connection::Heard::late: return {Health::failed, to_.where + ": connected, but no response in time"};
                case Connection::Heard::closed: return turned_away("the server closed the connection", deadline);
                case Connection::Heard::error: return turned_away(std::strerror(server.error()), deadline);
            }
        }
    }

    // Samba closes the connection without a word if it may speak only SMB1, or has reached `max smbd processes`.
    CheckOutcome turned_away(std::string const& how, Instant deadline) const {
        Connection server(to_);
        std::string heard;
        if (server.open(deadline).result == Health::ok && server.say(write_smb1_negotiate(), deadline).result == Health::ok) server.hear(heard, deadline);
        if (accepts_smb1(heard)) return {share_.empty() ? Health::ok : Health::unknown, to_.where + ": the server supports only SMB1"};
        if (has_clients()) return {Health::degraded, fmt::format("{}: the server has clients, but accepts no further one ({})", to_.where, how)};
        return {Health::failed, fmt::format("{}: {}", to_.where, how)};
    }

    // The kernel shows only the clients of a server on this machine.
    bool has_clients() const {
        bool const is_local = address_.empty() || address_.starts_with("127.") || address_ == "::1";
        bool found = false;
        net::for_each_socket({.states = 1U << TCP_ESTABLISHED, .port = port_}, [&](net::SocketEntry const& each) {
            found = found || (each.port == port_ && each.inode != 0 && (is_local || format_address(each.address) == address_));
        });
        return found;
    }

    // smbclient only connects to the share. It gets the password as the name of a file, never on its command line.
    CheckOutcome connect(std::string const& spoken, Instant deadline) {
        std::vector<std::string> argv{"smbclient", "//" + address_ + "/" + share_, "-I", address_, "-p", std::to_string(port_), "-c", "exit"}, env;
        if (user_.empty()) {
            argv.emplace_back("-N");
        } else {
            auto const secret = read_secret_file(password_file_);
            if (!secret) return {Health::unknown, secret.error()};
            argv.insert(argv.end(), {"-U", user_});
            // Not PASSWD_FILE: smbclient would take a byte order mark or a carriage return as part of the password.
            env.push_back("PASSWD=" + secret->substr(0, secret->find_first_of("\r\n")));
        }
        auto const run = program_.run(argv, env, deadline);
        if (run.end == ProgramResult::End::not_run)
            return {Health::unknown, fmt::format("{}, but smbclient can't be run: {}{}", spoken, run.error,
                                                 run.error.find("No such file") != std::string::npos ? "; install the package smbclient" : "")};
        if (run.end == ProgramResult::End::too_late) return {Health::failed, fmt::format("{}, but the connection to share {} timed out", spoken, share_)};
        std::string const status = smb_status_in(run.output);
        if (WIFEXITED(run.wait_status) && WEXITSTATUS(run.wait_status) == 0) return {Health::ok, fmt::format("{} and serves share {}", spoken, share_)};
        if (status == "NT_STATUS_BAD_NETWORK_NAME")
            return {Health::failed, fmt::format("{}, but has no share {} (or the share's directory is missing)", spoken, share_)};
        if (status == "NT_STATUS_ACCESS_DENIED" && user_.empty()) return {Health::ok, fmt::format("{} and has share {} (no guest access)", spoken, share_)};
        bool const login = status == "NT_STATUS_LOGON_FAILURE" || status == "NT_STATUS_ACCESS_DENIED" || status.starts_with("NT_STATUS_ACCOUNT_") ||
                           status.starts_with("NT_STATUS_PASSWORD_") || status == "NT_STATUS_NO_SUCH_USER";
        if (login) return {Health::unknown, fmt::format("{}, but the login for share {} was refused: {}", spoken, share_, status)};
        return {Health::failed, fmt::format("{}, but the connection to share {} failed: {}", spoken, share_, status.empty() ? one_line(run.output, 120) : status)};
    }

    Program program_;
    std::string address_, share_, user_, password_file_;
    int port_ = 445;
    Endpoint to_;
};

}  // namespace

AgentPtr make_smb_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events) {
    return std::make_unique<Smb>(health, resource, guard, events);
}

}  // namespace clusterd
