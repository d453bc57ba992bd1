// Any output of a fence agent is read without a crash, and no parameter text can add an action to an agent's input.
#include "resources/commands/fence_agent.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    if (clusterd::fence_agent_actions(text).size() > size) std::abort();
    if (clusterd::fence_agent_default_method(text).size() > size) std::abort();
    std::string const input = "\n" + clusterd::fence_agent_input(text, "status");
    if (input.substr(input.find("\naction=")) != "\naction=status\n") std::abort();
    return 0;
}
