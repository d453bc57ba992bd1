// A process that is to become setup's helper, until the helper greets.
#pragma once

#include "clusterd/features/setup/command/remote/helper_machine.hpp"

namespace clusterd::tool::setup {

struct StartedHelper {
    std::unique_ptr<HelperMachine> machine;  // It is null if the program ended without a greeting.
    int exit_code = -1;
    std::string errors = {};  // All of its standard error.

    std::string last_error() const;
};

class StartingHelper {
public:
    // Throws Stop if the program cannot be run.
    explicit StartingHelper(os::ChildOptions options);

    // `converse` is called several times a second, with the line that has arrived or with an empty text.
    StartedHelper await_greeting(std::string const& label, std::function<void(std::string const&)> const& converse = {});

    // These are for `converse`. After a line was sent, the process has `patience` until it must have greeted.
    void send(std::string_view line, Duration patience = usual_patience);
    std::string errors() const;

private:
    // The user may have to type a password first.
    static constexpr std::chrono::minutes usual_patience{3};

    std::unique_ptr<Channel> channel_;
    UniqueFd errors_;
    os::ChildProcess process_;
    Instant deadline_;
};

}  // namespace clusterd::tool::setup
