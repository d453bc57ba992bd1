// See local_request.hpp.
#include "clusterd/programs/clusterctl/client/local_request.hpp"

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/diagnosis/general_advice.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <unistd.h>

namespace clusterd::tool {

namespace {

Stop unreachable(std::string const& socket, int error) {
    if (interrupted) return {exit_interrupted, "interrupted"};  // who tries again where there is no daemon mustn't try for ever
    if (error == EACCES || error == EPERM) {
        return {exit_refused,
                fmt::format("permission denied on {}: you need to be in group clusterd for read-only access. To operate the cluster, you need to be root or in group clusterd-admin. Run 'sudo adduser NAME GROUP', then log in again", socket)};
    }
    if (error == ENAMETOOLONG) return {exit_no_daemon, fmt::format("{}: the path of a socket must not be longer than 107 characters", socket)};
    if (socket == Options().socket && ::access("/var/lib/clusterd-procedures/setup.json", F_OK) == 0)
        return {exit_no_daemon, "clusterd is not running, and 'clusterctl setup' or 'replace-node' did not finish on this machine. Unless that command is still at work, run it again"};
    return {exit_no_daemon, fmt::format("cannot reach the daemon at {} ({}). Check that clusterd is running: systemctl status clusterd. If it has failed, this shows why: {}", socket,
                                        error == 0 ? "it closed the connection" : std::strerror(error), failure_log_command)};
}

// The web console sets CLUSTERD_AS, so that a command has only the rights of the console's user. The header can never add a right.
std::optional<std::string> reduced_rights_header() {
    char const* const as = std::getenv("CLUSTERD_AS");
    if (as == nullptr) return std::nullopt;
    return std::string(as, std::strcspn(as, "\r\n"));
}

}  // namespace

LocalDaemon::LocalDaemon(std::string socket) : socket_(std::move(socket)), client_(socket_, [] { return interrupted.load(); }) {}
LocalDaemon::~LocalDaemon() = default;

Reply LocalDaemon::request(std::string const& method, std::string const& path, std::string const& body, Duration patience) {
    try {
        std::string const user = path.starts_with("/v1/requests/") ? user_name() : "";
        SocketResponse response = client_.request({method, path, reduced_rights_header(), body, user}, patience);
        return {static_cast<long>(response.status), std::move(response.body)};
    } catch (SocketFailure const& failure) {
        if (failure.kind == SocketFailure::Kind::timed_out) throw no_answer(socket_);
        if (failure.kind == SocketFailure::Kind::too_large) throw answer_too_large();
        throw unreachable(socket_, failure.error);
    }
}

}  // namespace clusterd::tool
