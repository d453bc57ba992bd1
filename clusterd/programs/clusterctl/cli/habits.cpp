#include "clusterd/programs/clusterctl/cli/habits.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

struct Habit {
    std::string_view typed;   // alternatives, separated by |
    std::string_view advice;  // {} stands for the words that follow them
    std::string_view placeholder = "NAME";
};

// The entry that matches the most words wins.
constexpr Habit known_habits[] = {
    {"enable|resource enable|resource start|up|unmask", "Use 'clusterctl online {}'."},
    {"disable|resource disable|resource stop|down|mask", "Use 'clusterctl offline {}'."},
    {"resource restart|try-restart|reload-or-restart|condrestart|force-reload|bounce", "Use 'clusterctl restart {}'."},
    {"resource move|resource migrate|resource relocate|migrate|relocate|switch|switchover|takeover|promote|failback",
     "Use 'clusterctl move {}'.", "GROUP [NODE]"},
    {"failover", "To move a group, use 'clusterctl move {}'. To list past failovers, use 'clusterctl failovers'.", "GROUP"},
    {"ban|resource ban|demote",
     "To move a group away, use 'clusterctl move GROUP'. To keep the group off a node, set the attribute 'possible' on the group's "
     "resources with 'clusterctl edit'."},
    {"resource clear|unmove|unmigrate|resource unmove|resource unmigrate",
     "A move creates no location constraint, so there is no constraint to clear. To clear failures, use 'clusterctl reset {}'."},
    {"cleanup|clear|refresh|reprobe|reset-failed|resource cleanup|resource refresh|resource reprobe", "Use 'clusterctl reset {}'."},
    {"failcount|resource failcount",
     "'clusterctl status NAME' shows the failures, and 'clusterctl reset NAME' clears the failures."},
    {"unmanage|resource unmanage|freeze|node maintenance|resource maintenance|property set maintenance-mode=true|"
     "configure property maintenance-mode=true",
     "Use 'clusterctl maintenance on {}'.", "[GROUP|NODE]"},
    {"manage|resource manage|unfreeze|thaw|node unmaintenance|node ready|property set maintenance-mode=false|"
     "configure property maintenance-mode=false",
     "Use 'clusterctl maintenance off {}'.", "[GROUP|NODE]"},
    {"standby|node standby|cluster standby|drain|node drain|evacuate|suspend", "Use 'clusterctl pause {} --drain'.", "NODE"},
    {"cordon", "Use 'clusterctl pause {}'.", "NODE"},
    {"unstandby|node unstandby|cluster unstandby|node online|unpause|uncordon|undrain", "Use 'clusterctl resume {}'.", "NODE"},
    {"is-active|is-failed|is-enabled|locate|resource locate|resource status|resource show|info|state|describe",
     "Use 'clusterctl status {}'.", "[NAME]"},
    {"list|ls|ps|get|list-units|resource|resources|resource list|group|groups|node|nodes|cluster|members|health|is-system-running|"
     "quorum status",
     "Use 'clusterctl status'."},
    {"mon|monitor|watch|top|crm_mon", "Use 'clusterctl status --watch'."},
    {"log|logs|journal|tail|show log|show logs",
     "Use 'clusterctl events' (--follow waits for new events). The daemon's own log is in 'journalctl -u clusterd'."},
    {"history", "Use 'clusterctl events', 'clusterctl failovers' or 'clusterctl show config --history'."},
    {"cat|dump|cib|cluster cib|config|config show|configure show|resource config|list-dependencies|export",
     "Use 'clusterctl show config'."},
    {"create|resource create", "Use 'clusterctl add'. For other types of resources, use 'clusterctl edit'."},
    {"delete|rm|resource delete|resource remove", "Use 'clusterctl remove {}'."},
    {"configure|config edit|cluster edit|set|property|constraint|"
     "resource update|resource meta|resource group|stonith create",
     "The configuration is one XML file. Change the file with 'clusterctl edit', or with 'clusterctl apply FILE'."},
    {"daemon-reload|cluster sync|sync",
     "To activate a changed file, use 'clusterctl apply /etc/clusterd/cluster.xml'. To load an upgraded clusterd, use "
     "'systemctl reload clusterd'."},
    {"load|push|commit|cib-push|cluster cib-push|config apply|configure load", "Use 'clusterctl apply {}'.", "FILE"},
    {"rollback|revert|undo|config checkpoint",
     "'clusterctl show config --history' lists earlier revisions, and 'clusterctl apply --revision N' restores a revision."},
    {"verify|validate|lint|test|configtest|cluster verify|configure verify|config check", "Use 'clusterctl check {}'.", "[FILE]"},
    {"diff|config diff", "Use 'clusterctl plan apply {}'.", "FILE"},
    {"simulate|dry-run|crm_simulate", "Use 'clusterctl plan', for example 'clusterctl plan fail NODE'."},
    {"ra|resource agents|resource standards", "Use 'clusterctl show types'."},
    {"resource describe|ra info", "Use 'clusterctl show type {}'.", "TYPE"},
    {"stonith|stonith status", "'clusterctl status' shows the fence devices, and 'clusterctl help fence' lists the commands."},
    {"stonith fence|node fence", "Use 'clusterctl fence {}'.", "NODE"},
    {"stonith confirm|node clearstate", "Use 'clusterctl fence confirm {}'.", "NODE"},
    {"stonith history", "Use 'clusterctl fence history'."},
    {"quorum unblock|quorum expected-votes", "Run 'clusterctl status' first. The output names the cause and the next step."},
    {"cluster start|cluster enable|start", "To start clusterd on this node, use 'systemctl enable --now clusterd'."},
    {"cluster stop|cluster disable|shutdown|stop", "To stop clusterd on this node, use 'systemctl stop clusterd'."},
    {"cluster restart|restart", "To restart clusterd without stopping any resource, use 'systemctl reload clusterd'."},
    {"cluster setup|cluster init|cluster join|host auth|bootstrap", "Use 'clusterctl setup'."},
    {"kill", "To stop a resource, use 'clusterctl offline {0}'. To test a failure, use 'clusterctl fail {0}'."},
    {"cluster report|bugreport|bug-report|sosreport|support|crm_report", "Use 'clusterctl report'."},
    {"man|usage|?", "Use 'clusterctl help'."},
};

// The number of leading words that equal the longest of the alternatives.
std::size_t words_matched(std::string_view alternatives, std::string const& line) {
    std::size_t most = 0;
    for (std::size_t at = 0; at < alternatives.size();) {
        std::string_view const typed = alternatives.substr(at, alternatives.find('|', at) - at);
        if (line.starts_with(typed) && line[typed.size()] == ' ')
            most = std::max(most, static_cast<std::size_t>(std::ranges::count(typed, ' ')) + 1);
        at += typed.size() + 1;
    }
    return most;
}

}  // namespace

std::string advice_for_habit(std::vector<std::string> words) {
    if (words.size() > 1 && (words[0] == "pcs" || words[0] == "crm")) words.erase(words.begin());
    if (words.size() > 1 && (words[0] == "group" || words[0] == "service")) words[0] = "resource";
    bool const is_our_command = !words.empty() && (words[0] == "start" || words[0] == "stop" || words[0] == "restart");
    if (is_our_command && words.size() > 1) return "Give one name at a time.";
    std::string const line = fmt::format("{} ", fmt::join(words, " "));
    Habit const* best = nullptr;
    std::size_t matched = 0;
    for (Habit const& habit : known_habits) {
        if (std::size_t const count = words_matched(habit.typed, line); count > matched) {
            best = &habit;
            matched = count;
        }
    }
    if (best == nullptr) return {};
    words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(matched));
    std::string const rest = words.empty() ? std::string(best->placeholder) : fmt::format("{}", fmt::join(words, " "));
    return fmt::format(fmt::runtime(best->advice), rest);
}

std::string advice_for_option(std::string_view option, std::vector<std::string_view> const& valid) {
    constexpr std::pair<std::string_view, std::string_view> synonyms[] = {
        {"--no-block|--async|--nowait", "--no-wait"},
        {"--wait", "--timeout"},
        {"--output|--format|--output-format|--output-as|-o|-j", "--json"},
        {"--node|--target|--host|--destination", "--to"},
        {"--host|-H", "--remote"},
        {"-y|--force|-f|--assume-yes", "--yes"},
        {"-w|-f|--follow", "--watch"},
        {"-w|--watch|--tail", "--follow"},
        {"--lines|--count", "--limit"},
        {"--message|--comment|-m", "--reason"},
        {"-V|-v", "--version"},
    };
    std::string const line = std::string(option) + " ";
    for (auto const& [typed, ours] : synonyms)
        if (words_matched(typed, line) > 0 && std::ranges::count(valid, ours) > 0) return fmt::format("Use {}.", ours);
    if (words_matched("--now|--no-pager|--full|-l", line) > 0) return "The option is not needed; omit the option.";
    if (words_matched("--dry-run|--simulate", line) > 0) return "To see what a command would do, use 'clusterctl plan'.";
    return {};
}

}  // namespace clusterd::tool
