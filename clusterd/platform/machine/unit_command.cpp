#include "clusterd/platform/machine/unit_command.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/text/words.hpp"

namespace clusterd::machine {
namespace {

// systemd prints a command as "{ path=/bin/a ; argv[]=/bin/a b ; ... }".
std::vector<std::string> command_in(std::string const& property) {
    std::size_t const start = property.find("argv[]=");
    if (start == std::string::npos) return {};
    return words_between(property.substr(start + 7, property.find(" ; ", start) - start - 7), " ");
}

void read_unit_variables(ShownUnit& unit) {
    auto const assign = [&unit](std::vector<std::string> const& lines) {
        for (std::string const& line : lines) unit.variables[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    };
    if (auto const words = split_words(unit.properties["Environment"])) assign(*words);
    for (std::string const& file : words_between(unit.properties["EnvironmentFiles"], " ")) {
        if (!file.starts_with('/')) continue;
        unit.environment_files.push_back(file);
        assign(effective_lines(file, text_of_file(file)));
    }
}

}  // namespace

std::optional<ShownUnit> show_unit(std::string const& unit, std::string const& properties) {
    auto const shown = output_of({"systemctl", "show", "-p", "ExecStart,Environment,EnvironmentFiles," + properties, "--", unit});
    if (!shown) return std::nullopt;
    ShownUnit found;
    for (std::string const& line : words_between(*shown, "\n")) {
        std::string& value = found.properties[line.substr(0, line.find('='))];
        value += (value.empty() ? "" : " ") + line.substr(line.find('=') + 1);
    }
    read_unit_variables(found);
    for (std::string const& word : command_in(found.properties["ExecStart"])) {
        std::string const value = word.starts_with('$') ? found.variables[std::string(trim(word, "${}"))] : word;
        for (std::string& part : words_between(value, " \"'")) found.command.push_back(std::move(part));
    }
    return found;
}

}  // namespace clusterd::machine
