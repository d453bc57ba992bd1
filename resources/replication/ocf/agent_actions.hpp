// Runs single actions of a promotable OCF agent, in the environment that Pacemaker gives to an instance of a promotable clone.
#pragma once

#include "resources/commands/ocf_program.hpp"
#include "resources/replication/ocf/tool_server.hpp"

namespace clusterd {

struct AgentResult {
    int code = ocf_exit::none;
    std::string text;  // What happened, with the agent's own explanation.
    bool succeeded() const { return code == ocf_exit::success; }
    bool is_unpromoted() const { return code == ocf_exit::success || code == ocf_exit::degraded; }
    bool is_promoted() const { return code == ocf_exit::running_promoted || code == ocf_exit::degraded_promoted; }
};

// The agent's explanation in the output of an action, on one line: its exit reasons, else its errors, else its last line.
std::string explanation_in(std::string_view output);

// Only cancel() may be called while another call is in progress.
class AgentActions {
public:
    // The action is cancelled as soon as this returns true. It is called on another thread.
    using Pointless = std::function<bool(CrmCluster const&)>;

    AgentActions(ResourceSpec const& resource, DriverContext context, AgentBoard& board);

    AgentResult act(char const* action, OcfTransition const& transition, Instant deadline, Pointless pointless = {});
    // As in Pacemaker, the result of a notification is ignored.
    void notify(Notification const& notification, Instant deadline, Pointless pointless = {});
    // `every` is 0 for a probe. Agents treat a probe differently: pgsql, for example, resets the score of a replica.
    AgentResult monitor(Duration every, Instant deadline, int level = 0);
    void cancel();

    // The interval and the timeout of the monitor: from the resource's attributes, else from the agent's meta-data.
    OcfMonitor monitor_timing(CopyRole role);

    [[nodiscard]] OcfProgram const& program() const { return program_; }

private:
    struct Call {
        char const* action = "";
        Instant deadline;
        Duration every{0};
        int level = 0;
        std::vector<std::string> environment = {};
        Pointless pointless = {};
    };
    AgentResult explained(Call call);
    OneShotResult run(Call call);
    Result<Done> provide_tools();
    void cancel_if_pointless();
    OcfMetadata const& metadata();

    ResourceSpec const resource_;
    DriverContext const context_;
    AgentBoard& board_;
    OcfProgram const program_;
    std::string const tool_directory_;
    std::optional<OcfMetadata> metadata_;

    std::mutex running_mutex_;  // It guards the next two members.
    OneShot* running_ = nullptr;
    Pointless pointless_;

    std::unique_ptr<ToolServer> tools_;
};

}  // namespace clusterd
