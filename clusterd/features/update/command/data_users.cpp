#include "clusterd/features/update/command/data_users.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/mounts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_data_users = 8;

bool is_stopped_with_group(int pid, GroupSpec const& group) {
    std::string const cgroup = unit_files::read_text(fmt::format("/proc/{}/cgroup", pid));
    auto const is_in = [&cgroup](std::string const& name) { return cgroup.find(name) != std::string::npos; };
    return is_in("/clusterd") || std::ranges::any_of(group.resources, [&](ResourceSpec const& each) {
               if (each.type == "container") return is_in("/docker") || is_in("/libpod");
               std::string const unit = each.attributes.contains("unit") ? each.attributes.at("unit") : "";
               return !unit.empty() && (is_in("/" + unit) || is_in("/" + unit.substr(0, unit.rfind('.')) + ".service"));
           });
}

}  // namespace

std::string warning_about_data_users(Options const& options, Spec const& spec, std::string const& name) {
    GroupSpec const* const group = find_group(spec, name);
    if (group == nullptr || options.socket != Options().socket) return {};
    std::vector<std::string> users;
    guard::for_each_process([&](int pid) {
        auto const is_used = [pid](ResourceSpec const& each) {
            return each.attributes.contains("mount") && guard::seems_to_hold(pid, each.attributes.at("mount").c_str());
        };
        if (pid == ::getpid() || users.size() == most_data_users || std::ranges::none_of(group->resources, is_used)) return;
        std::string const program = unit_files::read_text(fmt::format("/proc/{}/comm", pid));
        if (!is_stopped_with_group(pid, *group))
            users.push_back(fmt::format("{} ({})", program.substr(0, program.find('\n')), pid));
    });
    return users.empty()
               ? ""
               : fmt::format("The move will end these programs, which use the data of {}: {}.", name, fmt::join(users, ", "));
}

void print_data_users(Options const& options, std::string const& group, std::string const& destination) {
    if (options.socket != Options().socket) return;
    Daemon daemon(options.socket);
    auto const active = parse_config(daemon.get("/v1/config"), "the active configuration", Standing::counts);
    std::string const warning = active.spec ? warning_about_data_users(options, *active.spec, group) : "";
    if (warning.empty()) return;
    auto const status = parse_status(daemon.get("/v1/status"));
    if (status && destination != status->nodes[at(status->self)].name) fmt::print(stderr, "warning: {}\n", printable(warning));
}

}  // namespace clusterd::tool
