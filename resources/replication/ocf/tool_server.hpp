// Provides Pacemaker's tools to the agent of one resource.
//
// The resource has a directory that only root can enter. The directory contains a link to the program cluster-crm for each tool,
// and the socket on which that program sends its command line. A request is one packet (crm_command.hpp). The reply is one
// packet with the exit code in its first byte, followed by the text.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/ocf/agent_board.hpp"

#include <atomic>
#include <memory>
#include <thread>

namespace clusterd {

class ToolServer {
public:
    // The server's thread also calls `tick` about 20 times a second.
    static Result<std::unique_ptr<ToolServer>> start(std::string const& directory, AgentBoard& board, std::function<void()> tick);

    ToolServer(UniqueFd listener, AgentBoard& board, std::function<void()> tick);
    ToolServer(ToolServer const&) = delete;
    ToolServer& operator=(ToolServer const&) = delete;
    ~ToolServer();

private:
    void run();
    void serve(int connection);

    UniqueFd const listener_;
    AgentBoard& board_;
    std::function<void()> const tick_;
    std::atomic<bool> ending_ = false;
    std::thread thread_;
};

}  // namespace clusterd
