// Decides whether the sandbox itself may have caused a failure. Such a failure raises no warning.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::trial {

struct Symptoms {
    std::string text = {};            // What the program or the check said.
    bool reached_out = false;         // Something has tried to reach a server that the sandbox lacks.
    bool check_left_sandbox = false;  // The check itself may have been aimed at another host.
};

// These return what the sandbox lacks, such as "the network and other servers", or nothing if the failure is real.
std::string excuse_for_start(Symptoms const& symptoms, std::vector<std::string> const& hidden);
std::string excuse_for_check(Symptoms const& symptoms, std::vector<std::string> const& hidden);
// The check got an answer that a missing back end would cause.
bool is_server_error(std::string const& message);

// The last few lines of a program's output, without the frames of a stack trace.
std::vector<std::string_view> last_lines(std::string_view output);
// Those of them that say the most, on one line of at most about 250 characters.
std::string last_words(std::string_view output);

}  // namespace clusterd::trial
