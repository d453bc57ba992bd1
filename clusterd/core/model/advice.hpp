// A finding's next steps: the sentences for people, and the same commands as data for the console and for scripts.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd {

// What must be true before a step is taken.
enum class First : std::uint8_t {
    nothing,
    cause_removed,     // A person has repaired what the finding names.
    work_done,         // The work for which an operator paused or stopped something has ended.
    choice,            // A person has chosen this step among others, or has accepted its interruption.
    intended,          // The state is wanted. The step only silences the finding.
    machine_replaced,  // The lost machine has been installed again.
    peer_lost,         // The other node's data is given up.
    peer_off,          // The other node is powered off, and stays off. No program may assume that.
};

struct NextStep {
    std::string command = {};  // A line for the shell.
    First first = First::nothing;
    std::string node = {};  // If it is empty, the command is for the node that gives the advice.
    bool operator==(NextStep const&) const = default;
};

struct Advice {
    Advice() = default;
    // These are implicit, because a sentence without a command is advice too.
    Advice(std::string sentences) : text(std::move(sentences)) {}
    Advice(char const* sentences) : text(sentences) {}

    friend Advice operator+(Advice left, Advice const& right) {
        left.text += right.text;
        left.steps.insert(left.steps.end(), right.steps.begin(), right.steps.end());
        return left;
    }

    std::string text;
    std::vector<NextStep> steps;
};

// The text of the result is the command. The second function puts "clusterctl" before the arguments.
Advice shell_step(std::string command, First first = First::nothing, std::string node = {});
Advice ctl_step(std::string const& arguments, First first = First::nothing, std::string node = {});

// Puts the parts, in their order, in the place of each {} of the pattern.
Advice advice_from(std::string_view pattern, std::initializer_list<Advice> parts);

// How a node that has no quorum goes on. Both nodes may say this at once, so switching the peer off comes first.
Advice advice_to_continue_alone(std::string const& peer);

}  // namespace clusterd
