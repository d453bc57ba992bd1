#include "clusterd/features/protect/command/own_command.hpp"
#include "config/text/words.hpp"

#include <fstream>
#include <vector>

namespace clusterd::tool::protect {

std::string own_command_with(std::string const& option, std::string const& value, bool replaces) {
    std::vector<std::string> words{"clusterctl"};
    std::ifstream line("/proc/self/cmdline");
    std::string previous;
    std::getline(line, previous, '\0');
    for (std::string word; std::getline(line, word, '\0'); previous = word)
        if (!replaces || !(word == option || previous == option || word.starts_with(option + "="))) words.push_back(word);
    words.insert(words.end(), {option, value});
    return join_words(words);
}

}  // namespace clusterd::tool::protect
