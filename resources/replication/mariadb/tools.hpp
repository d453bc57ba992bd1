// Runs MariaDB's programs through the guard. They have only the rights of the server's user, who can change their input.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/replication/mariadb/settings.hpp"

#include <future>

namespace clusterd::mariadb {

struct ToolCall {
    std::string program;
    std::vector<std::string> arguments;
    std::string password = {};
    std::string input = {};   // At most one of these two paths is set.
    std::string output = {};  // The program appends to it.
    std::string directory = "/";
};

class Tools {
public:
    Tools(Settings settings, DriverContext const& context)
        : settings_(std::move(settings)), runner_(context.guard, context.events) {}

    // Returns the end of the program's messages.
    Result<std::string> output_of(ToolCall const& call);
    Result<Done> run(ToolCall const& call);
    std::future<Result<Done>> start(ToolCall const& call);
    // Ends the running program, and refuses later ones. Any thread may call this.
    void cancel() { runner_.cancel(); }

    // Creates a FIFO for a program's input or output. The descriptor holds both ends, and does not block.
    Result<UniqueFd> open_pipe() const;
    std::string pipe_path() const { return settings_.socket + ".backup"; }

private:
    Settings const settings_;
    OneShot runner_;
};

inline bool has_finished(std::future<Result<Done>> const& work, Duration wait = {}) {
    return work.wait_for(wait) == std::future_status::ready;
}

}  // namespace clusterd::mariadb
