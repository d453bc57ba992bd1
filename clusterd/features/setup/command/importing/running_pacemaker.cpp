#include "clusterd/features/setup/command/importing/running_pacemaker.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/text/values.hpp"

#include <map>

namespace clusterd::tool {

importing::InputFile query_cib() {
    os::ProgramResult result =
        os::run_program({"cibadmin", "--query", "--scope", "configuration"}, {.timeout = std::chrono::seconds(30)});
    if (result.code != 0) {
        std::string const reason(result.err.empty() ? std::string_view(result.failure) : trim(result.err));
        throw Stop{exit_failed, "cibadmin cannot read the running cluster's configuration: " + reason +
                                    "\nRun this command as root on a node on which Pacemaker is running, or give a FILE"};
    }
    return {"<running CIB>", std::move(result.out)};
}

std::vector<importing::NodeAddresses> query_corosync_nodes() {
    constexpr std::string_view prefix = "nodelist.node.";
    os::ProgramResult const result =
        os::run_program({"corosync-cmapctl", std::string(prefix)}, {.timeout = std::chrono::seconds(10)});
    std::map<std::string, importing::NodeAddresses> by_position;
    // A line looks like "nodelist.node.0.ring0_addr (str) = 10.0.0.1".
    for (std::string_view const line : split_lines(result.out)) {
        std::vector<std::string> const words = split_blanks(line);
        if (words.size() != 4 || !words[0].starts_with(prefix)) continue;
        importing::NodeAddresses& node = by_position[words[0].substr(0, words[0].rfind('.'))];
        if (words[0].ends_with(".name")) node.name = words[3];
        if (words[0].ends_with("_addr") && parse_address(words[3])) node.addresses.push_back(words[3]);
    }
    std::vector<importing::NodeAddresses> nodes;
    for (auto const& [position, node] : by_position)
        if (!node.name.empty() && !node.addresses.empty()) nodes.push_back(node);
    return nodes;
}

}  // namespace clusterd::tool
