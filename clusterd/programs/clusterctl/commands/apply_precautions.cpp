#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <net/if.h>
#include <unistd.h>
#include <cerrno>

namespace clusterd::tool {
namespace {

// Each unit costs a process, and a generated configuration can have hundreds.
constexpr int most_resources_checked = 50;

bool unit_is_unknown(std::string const& unit) {
    auto const shown = os::run_child({.argv = {"systemctl", "show", "--property=LoadState", "--value", "--", unit}},
                                     {.timeout = std::chrono::seconds(2)});
    return shown && shown->success() && shown->output == "not-found\n";
}

// For example "interface eth0". Empty if everything exists.
std::string missing_name(ResourceSpec const& resource, std::string const& node) {
    auto const attribute = [&](char const* name) {
        auto const found = resource.attributes.find(name);
        return found == resource.attributes.end() ? std::string() : found->second;
    };
    if (auto const name = interface_on(attribute("interface"), node); !name.empty() && if_nametoindex(name.c_str()) == 0)
        return "interface " + name;
    if (auto const unit = attribute("unit"); !unit.empty() && unit_is_unknown(unit)) return "unit " + unit;
    // A dependency may create the device, as one that activates a volume group does.
    auto const device = attribute("device");
    if (resource.depends == Dependency{} && device.starts_with('/') && access(device.c_str(), F_OK) != 0 && errno == ENOENT)
        return "device " + device;
    return {};
}

}  // namespace

void warn_about_missing_names(Options const& options, Spec const& active, Spec const& proposed) {
    ConfigChange const change = compare(active, proposed);
    if (options.socket.starts_with("https://") || (change.added.empty() && change.replaced.empty())) return;
    auto const status = parse_status(Daemon(options.socket).request("GET", "/v1/status", "", answer_within()).body);
    if (!status) return;
    std::string const& node = proposed.nodes[at(status->self)].name;
    std::fflush(stdout);
    int checked = 0;
    for (GroupSpec const& group : proposed.groups) {
        for (ResourceSpec const& resource : group.resources) {
            bool const is_new = change.added.contains(resource.name) || change.replaced.contains(resource.name);
            if (!is_new || !resource.possible[at(status->self)] || ++checked > most_resources_checked) continue;
            if (std::string const missing = missing_name(resource, node); !missing.empty())
                fmt::print(stderr, "warning: {} cannot start on {}, because {} does not exist on that node. Check the name.\n",
                           resource.name, node, printable(missing));
        }
    }
}

}  // namespace clusterd::tool
