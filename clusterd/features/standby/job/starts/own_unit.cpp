// Checks that systemd would start clusterd at the next boot, and as the same node.
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/features/standby/job/starts/unit_settings.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "config/node_name.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <sys/utsname.h>
#include <filesystem>
#include <sstream>

namespace clusterd {
namespace {

constexpr char const* own_unit_name = "clusterd.service";
constexpr char const* own_defaults_file = "/etc/default/clusterd";

// The rest of each line that begins with `prefix`, without quotes. Comments are left out.
std::vector<std::string> values_after(std::string_view prefix, std::string const& text) {
    std::vector<std::string> values;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines >> std::ws, line);) {
        std::erase_if(line, [](char c) { return c == '"' || c == '\'' || c == '\r'; });
        line.erase(line.find_last_not_of(" \t") + 1);
        if (line.starts_with(prefix) && !line.starts_with('#')) values.push_back(line.substr(prefix.size()));
    }
    return values;
}

// An administrator's drop-in may choose the node in another way.
bool unit_names_node_as_packaged() {
    std::string const unit = systemctl::run({"cat", own_unit_name}, std::chrono::seconds(6)).out;
    auto const commands = values_after("ExecStart=", unit);
    auto const names = values_after("Environment=NODE=", unit);
    return !commands.empty() && commands.back().find("${NODE}") != std::string::npos && !names.empty() && names.back() == "%l" &&
           values_after("EnvironmentFile=", unit).size() == 1;
}

// If /etc/hostname is older than this start, then the machine gets its name from elsewhere or has that name already.
std::vector<std::string> coming_host_names(std::string const& run_dir) {
    namespace fs = std::filesystem;
    std::vector<std::string> names;
    if (std::error_code error; fs::last_write_time("/etc/hostname", error) > fs::last_write_time(run_dir + "/guard.pid", error))
        names = values_after("", read_inspected_file("/etc/hostname").value_or(""));
    if (utsname system{}; uname(&system) == 0) names.emplace_back(system.nodename);
    for (std::string& name : names) name = name.substr(0, name.find('.'));
    return names;
}

void check_own_node_name(SelfCheckRequest const& request, SelfCheckResult& result) {
    Spec pair;
    pair.nodes[0].name = request.node;
    pair.nodes[1].name = request.peer;
    auto const given = values_after("NODE=", read_inspected_file(own_defaults_file).value_or(""));
    for (std::string const& name : given.empty() ? coming_host_names(request.run_dir) : std::vector{given.back()}) {
        if (node_for_host_name(pair, name) == NodeIndex::a || !unit_names_node_as_packaged()) continue;
        return result.needs.push_back(
            {.message = fmt::format("{} is now '{}', which is not that node's name in the configuration",
                                    given.empty() ? "the host name" : "NODE in /etc/default/clusterd", name),
             .next = fmt::format("Set NODE={} in {} on that machine.", request.node, own_defaults_file)});
    }
}

std::string why_setting_stops_clusterd(UnitSetting const& setting, SystemdManager& systemd) {
    if (setting.key == "User" && setting.value != "root" && setting.value != "0") return "clusterd must run as root";
    if (setting.key == "PrivateNetwork" && (setting.value == "yes" || setting.value == "true"))
        return "clusterd needs the machine's network";
    if (setting.key != "Requires" && setting.key != "Requisite" && setting.key != "BindsTo") return what_setting_lacks(setting);
    std::istringstream units(setting.value);
    for (std::string unit; units >> unit;) {
        if (unit == "sysinit.target") continue;
        if (auto const state = systemd.state(unit); state && state->load != "loaded") return unit + " is missing or masked";
    }
    return {};
}

void check_own_settings(SystemdManager& systemd, SelfCheckResult& result) {
    std::vector<std::string> files = machine::describe_service({.unit = own_unit_name}, {.drop_ins = true}).drop_ins;
    std::string const replacement = "/etc/systemd/system/clusterd.service";
    std::error_code error;
    files.insert(files.begin(), std::filesystem::exists(replacement, error) ? replacement : "/lib/systemd/system/clusterd.service");
    for (std::string const& file : files) watch_for_self_check(file, result);
    for (UnitSetting const& setting : read_unit_settings(files)) {
        if (setting.value.starts_with('/')) watch_for_self_check(setting.value.substr(0, setting.value.find(' ')), result);
        if (setting.value.starts_with("/usr/sbin/clusterd ")) continue;  // check_own_programs() reports that program.
        if (std::string const why = why_setting_stops_clusterd(setting, systemd); !why.empty())
            result.needs.push_back({.message = fmt::format("{} sets {}=, but {}", setting.file, setting.key, why),
                                    .next = "Provide what is missing, or correct that file and run 'systemctl daemon-reload'."});
    }
}

}  // namespace

void check_own_unit(SelfCheckRequest const& request, SelfCheckResult& result) {
    if (!os::is_system_service()) return;
    check_own_node_name(request, result);
    check_next_boot(request, result);
    auto const systemd = SystemdManager::connect(boot_now() + std::chrono::seconds(5));
    if (!systemd) return;
    auto const state = (*systemd)->state(own_unit_name);
    if (!state) return;
    if (!result.installing) check_own_settings(**systemd, result);
    auto const report = [&](char const* problem, char const* verb) {
        result.needs.push_back({.message = fmt::format("the unit {} {}", own_unit_name, problem),
                                .next = fmt::format("Run on {}: systemctl {} clusterd", request.node, verb)});
    };
    std::error_code error;  // systemd notices a mask only when it reloads.
    if (state->load == "masked" || std::filesystem::read_symlink("/etc/systemd/system/clusterd.service", error) == "/dev/null")
        report("is masked", "unmask");
    else if (state->load != "loaded")
        report("cannot be loaded", "status");
    else if (state->file == "disabled" || state->file == "enabled-runtime")
        report("is not enabled, so it does not start at boot", "enable");
}

}  // namespace clusterd
