// The descriptor of <health type="exec">.
#include "config/common_attributes.hpp"
#include "config/text/words.hpp"
#include "config/types.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// Plugins are named check_* or live in a plugin directory. They may be wrapped in sudo, timeout or an interpreter. A script that
// says `exit 2` follows their convention as well.
bool looks_like_a_plugin(std::string const& command) {
    for (std::string_view const sign : {"/nagios/", "/nagios-plugins/", "/monitoring-plugins/", "/icinga", "exit 2"})
        if (command.find(sign) != std::string::npos) return true;
    auto const words = split_words(command);
    return words && std::any_of(words->begin(), words->end(), [](std::string const& word) {
               // keepalived's track scripts are often called check_NAME.sh, and report a failure with exit status 1.
               bool const track_script = word.ends_with(".sh") || word.find("keepalived") != std::string::npos;
               return word.substr(word.rfind('/') + 1).starts_with("check_") && !track_script;
           });
}

std::optional<std::string> advise_on_exec_check(HealthSpec const& check) {
    if (looks_like_a_plugin(check.attributes.at("command"))) return std::nullopt;
    return "the command of <health type=\"exec\"> does not look like a monitoring plugin. With this check type, exit status 1 only "
           "means degraded, so the resource is not restarted or moved; only 2 means failed. Use <health type=\"command\"> if every "
           "status other than 0 is a failure";
}

}  // namespace

TypeInfo exec_check() {
    std::vector<Attribute> attributes{
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the plugin and its arguments; the first line of the plugin's output is shown in the check's result",
         .required = true},
        environment_file_attribute(),
    };
    return {
        .name = "exec",
        .description =
            "runs a monitoring (Nagios) plugin: exit status 0 means ok, 1 means degraded, 2 means failed, and any other exit "
            "status means unknown",
        .attributes = std::move(attributes),
        .example = R"(<health type="exec" command="/usr/lib/nagios/plugins/check_load -w 8 -c 16" every="30s" timeout="10s"/>)",
        .advise_on_check = advise_on_exec_check,
    };
}

}  // namespace clusterd
