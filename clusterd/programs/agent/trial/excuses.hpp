// Decides whether the sandbox itself may have caused a failure. Such a failure raises no warning.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::trial {

struct Symptoms {
    std::string text = {};            // What the program or the check said.
    bool reached_out = false;         // Something has tried to reach a server that the sandbox lacks.
    bool explains_itself = false;     // It is a known server, which says so if it fails for lack of the network.
    bool check_left_sandbox = false;  // The check itself may have been aimed at another host.
};

// These return what the sandbox lacks, such as "the network and other servers", or nothing if the failure is real.
std::string excuse_for_start(Symptoms const& symptoms, std::vector<std::string> const& hidden);
std::string excuse_for_check(Symptoms const& symptoms, std::vector<std::string> const& hidden);

// The last few lines of a program's output, on one line.
std::string last_words(std::string_view output);

}  // namespace clusterd::trial
