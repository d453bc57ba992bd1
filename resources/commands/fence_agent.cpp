// See fence_agent.hpp.
#include "resources/commands/fence_agent.hpp"

#include <tinyxml2.h>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/trim.hpp>

#include <sstream>

namespace clusterd {
namespace {

std::string normalised_fence_word(std::string const& word) {
    return boost::algorithm::to_lower_copy(boost::algorithm::trim_copy(word));
}

// Older agents call the action `option` or `operation`. The flags `help` and `version` make an agent print a text and exit
// with 0, which would pass for a successful fencing, and they do so even if they are set to false.
bool overrides_fence_action(std::string const& line) {
    std::size_t const equals = line.find('=');
    std::string const name = normalised_fence_word(line.substr(0, equals));
    if (name == "action" || name == "option" || name == "operation") return true;
    if (equals == std::string::npos || (name != "help" && name != "version")) return false;
    static std::set<std::string> const booleans{"1", "yes", "on", "true", "0", "no", "off", "false"};
    return booleans.contains(normalised_fence_word(line.substr(equals + 1)));
}

}  // namespace

std::string fence_agent_input(std::string_view parameters, std::string_view action) {
    std::string input;
    std::istringstream lines{std::string(parameters)};
    for (std::string line; std::getline(lines, line);)
        if (!overrides_fence_action(line)) input += line + "\n";
    return input + "action=" + std::string(action) + "\n";
}

std::set<std::string> fence_agent_actions(std::string_view output) {
    // Only this element is parsed: warnings may surround the metadata, and the descriptions of some agents are not valid XML.
    constexpr std::string_view closing = "</actions>";
    std::size_t const begin = output.rfind("<actions>");
    std::size_t const end = output.find(closing, begin);
    if (output.size() > max_fence_metadata || end == std::string_view::npos) return {};
    std::string_view const element = output.substr(begin, end + closing.size() - begin);
    tinyxml2::XMLDocument document;
    if (document.Parse(element.data(), element.size()) != tinyxml2::XML_SUCCESS) return {};
    std::set<std::string> actions;
    for (auto const* action = document.RootElement()->FirstChildElement("action"); action != nullptr;
         action = action->NextSiblingElement("action"))
        if (char const* const name = action->Attribute("name")) actions.insert(name);
    return actions;
}

std::string fence_agent_default_method(std::string_view output) {
    constexpr std::string_view closing = "</parameter>";
    std::size_t const begin = output.find("<parameter name=\"method\"");
    std::size_t const end = output.find(closing, begin);
    if (output.size() > max_fence_metadata || end == std::string_view::npos) return {};
    std::string_view const element = output.substr(begin, end + closing.size() - begin);
    tinyxml2::XMLDocument document;
    if (document.Parse(element.data(), element.size()) != tinyxml2::XML_SUCCESS) return {};
    auto const* const content = document.RootElement()->FirstChildElement("content");
    char const* const method = content != nullptr ? content->Attribute("default") : nullptr;
    return method != nullptr ? method : "";
}

}  // namespace clusterd
