// Every command that the product's source advises is one that clusterctl has.
#include "shop_daemon.hpp"
#include "tests/paths.hpp"

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

namespace clusterd::advised_commands_test {
namespace {

// The words of a command, up to the first name that is filled in, and the options that follow in the same literal.
void collect_commands(std::string const& line, std::set<std::string>& commands) {
    static std::regex const advised(
        R"re((?:ctl_step\((?:fmt::format\()?"|(?:'|: )clusterctl )([a-z][-a-z]*(?: [-a-zA-Z{}0-9]+)*))re");
    if (line.find("clusterctl ") == std::string::npos && line.find("ctl_step") == std::string::npos) return;
    if (line.find("//") != std::string::npos && line.find("//") < line.find('"')) return;
    for (std::sregex_iterator found(line.begin(), line.end(), advised), end; found != end; ++found) commands.insert((*found)[1]);
}

std::set<std::string> commands_in_source() {
    std::set<std::string> commands;
    for (char const* const top : {"clusterd", "resources", "agents", "config"})
        for (auto entry = std::filesystem::recursive_directory_iterator(source_dir() + "/" + top); entry != decltype(entry)();
             ++entry) {
            if (entry->path().filename() == "node_modules") entry.disable_recursion_pending();
            if (std::string const type = entry->path().extension(); type != ".cpp" && type != ".hpp" && type != ".inc") continue;
            std::ifstream file(entry->path());
            for (std::string line; std::getline(file, line);) collect_commands(line, commands);
        }
    return commands;
}

TEST(AdvisedCommands, EachHasItsVerbsAndOptions) {
    testing::ShopDaemon shop;
    std::set<std::string> const commands = commands_in_source();
    EXPECT_GT(commands.size(), 100U);
    std::map<std::string, Ran> helps;
    auto const help_of = [&](std::string const& verbs) -> Ran const& {
        if (!helps.contains(verbs)) helps.emplace(verbs, shop.type("help " + verbs));
        return helps.at(verbs);
    };
    std::string const global = shop.type("help --all").out;
    for (std::string const& command : commands) {
        std::istringstream words(command);
        std::string verbs;
        words >> verbs;
        EXPECT_EQ(help_of(verbs).code, 0) << command;
        for (std::string word; words >> word;) {
            bool const takes_verb = help_of(verbs).out.find("SUBCOMMAND") != std::string::npos;
            if (takes_verb && word == "{}") break;
            if (word.starts_with("--") && word.find('{') == std::string::npos) {
                EXPECT_THAT(help_of(verbs).out + global, ::testing::HasSubstr(word)) << command;
            } else if (takes_verb && word.front() >= 'a' && word.front() <= 'z') {
                verbs += " " + word;
                EXPECT_EQ(help_of(verbs).code, 0) << command;
            }
        }
    }
}

}  // namespace
}  // namespace clusterd::advised_commands_test
