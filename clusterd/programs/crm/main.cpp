// cluster-crm stands in for Pacemaker's tools when a promotable OCF agent calls them.
//
// It is called through a link such as /run/clusterd/ocf/RESOURCE/crm_attribute. It sends the link's name and its arguments to the
// socket in the link's directory, and prints the reply. See resources/replication/ocf/tool_server.hpp.
#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>

namespace {

constexpr int exit_not_connected = 102;  // Pacemaker's tools return this if the cluster is not running.
constexpr std::size_t max_reply = 256U << 10U;

// The reply is empty after an error, and errno is set.
std::string ask_driver(std::filesystem::path const& directory, std::string const& request) {
    clusterd::UniqueFd const connection(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    sockaddr_un const address{AF_UNIX, "socket"};
    if (!directory.empty() && chdir(directory.c_str()) != 0) return {};
    if (connect(connection.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0) return {};
    if (send(connection.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0) return {};
    std::string reply(max_reply, '\0');
    ssize_t const size = recv(connection.get(), reply.data(), reply.size(), 0);
    if (size == 0) errno = ECONNRESET;
    reply.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return reply;
}

}  // namespace

int main(int argc, char** argv) {
    // Unlike argv[0], this has the directory even if a shell found the tool through PATH.
    // NOLINTNEXTLINE(performance-no-int-to-ptr): getauxval() returns addresses as numbers.
    std::filesystem::path const link = reinterpret_cast<char const*>(getauxval(AT_EXECFN));
    std::string const tool = link.filename();
    std::string request = tool + '\0';
    for (int i = 1; i < argc; ++i) request.append(argv[i]).push_back('\0');

    std::string const reply = ask_driver(link.parent_path(), request);
    if (reply.empty()) {
        std::fprintf(stderr,
                     "%s (clusterd): cannot reach the resource's driver: %s. Check that clusterd is running, and call the tool as "
                     "/run/clusterd/ocf/RESOURCE/TOOL\n",
                     tool.c_str(), std::strerror(errno));
        return exit_not_connected;
    }
    int const exit_code = static_cast<unsigned char>(reply.front());
    if (exit_code == 0)
        std::fputs(reply.c_str() + 1, stdout);
    else
        std::fprintf(stderr, "%s (clusterd): %s\n", tool.c_str(), reply.c_str() + 1);
    return exit_code;
}
