#include "resources/replication/server_launch.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

constexpr char server_unit_head[] =
    "# Written by clusterd at each start, from the server's packaged unit and its drop-ins.\n"
    "[Service]\nSlice=system.slice\n";

// At a shutdown, the server runs until clusterd has moved its group.
constexpr char server_unit_tail[] = R"([Unit]
Description=The server of clusterd's resource {resource}
DefaultDependencies=no
Before=clusterd.service
IgnoreOnIsolate=yes
RefuseManualStop=yes
StartLimitIntervalSec=0
ConditionPathExists={marker}
[Service]
Type=exec
RemainAfterExit=no
Restart=no
RestartForceExitStatus=
SuccessExitStatus=
WatchdogSec=0
RuntimeMaxSec=infinity
KillMode=mixed
SendSIGKILL=yes
User={user}
EnvironmentFile={environment}
ExecCondition=
ExecStartPre=
ExecStart=
ExecStart={command}
ExecStartPost=
ExecReload=
ExecStop=
ExecStopPost=
)";

std::string escaped_for_unit(std::string_view text, std::string_view doubled = "%") {
    std::string escaped;
    for (char const each : text) {
        if ((each >= 0 && each < ' ') || each == '"' || each == '\\')
            escaped += fmt::format("\\x{:02x}", static_cast<int>(each));
        else
            escaped.append(doubled.find(each) == std::string_view::npos ? 1 : 2, each);
    }
    return escaped;
}

std::string command_in_unit(ServerLaunch const& launch) {
    std::string command;
    for (std::size_t index = 0; index < launch.argv.size(); ++index) {
        if (index == launch.options_position && !launch.options_variable.empty()) command += "$" + launch.options_variable + " ";
        command += "\"" + escaped_for_unit(launch.argv[index], "%$") + "\" ";
    }
    return command;
}

}  // namespace

// systemd ignores a section whose name begins with X-, and an empty line ends a continued one.
std::string server_unit_text(std::string const& resource, std::vector<std::string> const& packaged, ServerLaunch const& launch,
                             ServerUnitPlaces const& places) {
    std::string text = server_unit_head;
    for (std::string const& file : packaged) {
        text += "[X-Unused]\n";
        for (std::string_view const line : split_lines(file)) {
            std::string_view const bare = trim(line, " \t\r");
            text.append(bare == "[Unit]" || bare == "[Install]" ? "[X-Unused]" : line).append("\n");
        }
        text += "\n";
    }
    text += fmt::format(server_unit_tail, fmt::arg("resource", resource), fmt::arg("marker", escaped_for_unit(places.start_marker)),
                        fmt::arg("user", escaped_for_unit(launch.user)), fmt::arg("command", command_in_unit(launch)),
                        fmt::arg("environment", escaped_for_unit(places.environment_file)));
    if (!launch.writable.empty()) text += "ReadWritePaths=\"-" + escaped_for_unit(launch.writable) + "\"\n";
    return places.output.empty() ? text : text + "StandardOutput=append:" + places.output + "\nStandardError=inherit\n";
}

std::string environment_file_text(std::vector<std::string> const& assignments) {
    std::string text;
    for (std::string const& assignment : assignments) {
        std::size_t const value = assignment.find('=') + 1;
        text += assignment.substr(0, value) + '"';
        for (char const each : assignment.substr(value)) text.append(each == '"' || each == '\\' ? "\\" : "").push_back(each);
        text += "\"\n";
    }
    return text;
}

}  // namespace clusterd
