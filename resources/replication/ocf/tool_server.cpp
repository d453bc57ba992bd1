#include "resources/replication/ocf/tool_server.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace clusterd {
namespace {

constexpr int tool_tick_ms = 50;
constexpr int tool_request_timeout_ms = 10'000;
constexpr Duration tool_update_timeout = std::chrono::seconds(15);

bool tool_socket_is_readable(int fd, int timeout_ms) {
    pollfd watched{fd, POLLIN, 0};
    return poll(&watched, 1, timeout_ms) > 0;
}

Result<Done> link_crm_tools(std::filesystem::path const& directory) {
    std::error_code error;
    auto const program = std::filesystem::read_symlink("/proc/self/exe", error).replace_filename("cluster-crm");
    if (access(program.c_str(), X_OK) != 0) return Error{fmt::format("{} is missing; install clusterd again", program.string())};
    std::filesystem::create_directories(directory, error);
    if (!error) std::filesystem::permissions(directory, std::filesystem::perms::owner_all, error);
    for (char const* const tool : crm_tool_names) {
        if (error) break;
        std::error_code absent;
        if (std::filesystem::read_symlink(directory / tool, absent) == program) continue;
        std::filesystem::remove(directory / tool, absent);
        std::filesystem::create_symlink(program, directory / tool, error);
    }
    if (error) return Error{fmt::format("cannot create the agent's tools in {}: {}", directory.string(), error.message())};
    return Done{};
}

// The address goes through a descriptor of the directory, because a socket's path is limited to 107 bytes.
Result<UniqueFd> listen_for_tools(std::string const& directory) {
    UniqueFd const folder(open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    UniqueFd listener(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    fmt::format_to_n(address.sun_path, sizeof address.sun_path - 1, "/proc/self/fd/{}/socket", folder.get());
    unlink(address.sun_path);
    if (bind(listener.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0 || listen(listener.get(), 16) != 0)
        return Error{fmt::format("cannot listen on {}/socket: {}", directory, std::strerror(errno))};
    return listener;
}

}  // namespace

Result<std::unique_ptr<ToolServer>> ToolServer::start(std::string const& directory, AgentBoard& board, std::function<void()> tick) {
    if (auto const linked = link_crm_tools(directory); !linked) return linked.failure();
    auto listener = listen_for_tools(directory);
    if (!listener) return listener.failure();
    return std::make_unique<ToolServer>(std::move(*listener), board, std::move(tick));
}

ToolServer::ToolServer(UniqueFd listener, AgentBoard& board, std::function<void()> tick)
    : listener_(std::move(listener)), board_(board), tick_(std::move(tick)), thread_([this] { run(); }) {}

// The directory stays, because the driver that replaces this one may already use it.
ToolServer::~ToolServer() {
    ending_ = true;
    thread_.join();
}

void ToolServer::run() {
    while (!ending_) {
        tick_();
        if (!tool_socket_is_readable(listener_.get(), tool_tick_ms)) continue;
        UniqueFd const connection(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
        if (connection) serve(connection.get());
    }
}

void ToolServer::serve(int connection) {
    if (!tool_socket_is_readable(connection, tool_request_timeout_ms)) return;
    std::array<char, max_crm_request + 1> request{};
    ssize_t const size = recv(connection, request.data(), request.size(), 0);
    if (size <= 0) return;
    Instant const deadline = boot_now() + tool_update_timeout;
    // The connection becomes readable when the tool is killed.
    auto const keep_waiting = [&] { return !ending_ && boot_now() < deadline && !tool_socket_is_readable(connection, 0); };
    CrmReply const reply = board_.serve({request.data(), static_cast<std::size_t>(size)}, keep_waiting);
    std::string const packet = static_cast<char>(reply.exit_code) + reply.text;
    send(connection, packet.data(), packet.size(), MSG_NOSIGNAL);
}

}  // namespace clusterd
