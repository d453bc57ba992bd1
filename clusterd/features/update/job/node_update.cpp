#include "clusterd/features/update/job/node_update.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <map>
#include <thread>

namespace clusterd::ops {
namespace {

constexpr char const* update_unit = "clusterd-update-step.service";
constexpr std::size_t largest_package_list = 1U << 20U;
constexpr Duration systemd_timeout = std::chrono::minutes(1);

// systemd does not answer while it is being upgraded itself.
void await_update_unit() {
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
        auto const state = systemctl::property(update_unit, "ActiveState", systemd_timeout);
        if (state && (*state == "inactive" || *state == "failed")) return;
    }
}

Result<std::string> start_update_script(JobOrder const& order, std::string const& folder, std::string const& log) {
    std::filesystem::remove_all(std::filesystem::path(folder).parent_path());
    std::filesystem::create_directories(folder);
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all);
    if (!order.order.command.empty())
        if (auto const written = os::replace_file(folder + "/command", order.order.command); !written) return written.failure();
    if (auto const written = os::replace_file(folder + "/tried", order.tried_versions.value_or("")); !written)
        return written.failure();
    if (auto const written = os::replace_file(folder + "/applications", order.applications.value_or("")); !written)
        return written.failure();
    static std::map<StepKind, char const*> const actions{
        {StepKind::fetch, "fetch"},     {StepKind::install, "install"}, {StepKind::rejoin, "check"},   {StepKind::survey, "survey"},
        {StepKind::provide, "provide"}, {StepKind::stage, "stage"},     {StepKind::migrate, "migrate"}};
    std::vector<std::string> argv{"systemd-run",
                                  "--quiet",
                                  "--collect",
                                  std::string("--unit=") + update_unit,
                                  "--description=clusterctl update",
                                  "--service-type=exec",
                                  "--uid=0",
                                  "--",
                                  std::filesystem::read_symlink("/proc/self/exe").replace_filename("update-node").string(),
                                  actions.at(order.kind),
                                  folder,
                                  log,
                                  order.order.reboot};
    argv.insert(argv.end(), order.order.packages.begin(), order.order.packages.end());
    return os::output_of(argv, {.timeout = systemd_timeout, .ends_with_caller = false});
}

std::vector<std::string> items_in_file(std::string const& path) {
    auto const text = os::read_file(path, largest_package_list);
    auto const lines = split_lines(text ? std::string_view(*text) : "");
    return {lines.begin(), lines.end()};
}

TaskResult with_node_check(TaskResult result, std::string const& folder) {
    if (!std::filesystem::exists(folder + "/versions")) return result;
    auto const versions = os::read_file(folder + "/versions", largest_package_list);
    if (!versions) return {State::failed, "the list of packages cannot be read: " + versions.error()};
    result.versions = *versions;
    result.check = NodeCheck{.kept_back = items_in_file(folder + "/kept-back"),
                             .different = items_in_file(folder + "/different"),
                             .replaced = items_in_file(folder + "/replaced"),
                             .needs_reboot = std::filesystem::exists(folder + "/reboot")};
    return result;
}

TaskResult run_update_script(JobOrder const& order) {
    std::string const folder = order.run_dir + "/update/" + order.token, log = order.state_dir + "/update.log";
    await_update_unit();
    if (!std::filesystem::exists(folder + "/started")) {
        if (auto const started = start_update_script(order, folder, log); !started) return {State::failed, started.error()};
        await_update_unit();
    }
    if (auto const result = os::read_file(folder + "/result", largest_package_list))
        return with_node_check({State::done, *result}, folder);
    auto const failure = os::read_file(folder + "/failure", 4096);
    return {State::failed, fmt::format("{}. The output is in {}", failure ? *failure : "it was interrupted", log)};
}

}  // namespace

TaskResult update_this_node(JobOrder const& order) {
    if (!os::is_system_service()) return {State::failed, "clusterd does not run as the systemd unit clusterd.service"};
    if (order.kind != StepKind::reboot) return run_update_script(order);
    if (machine::package_manager().is_at_work()) return {State::failed, "another program is installing packages"};
    if (std::string const obstacle = machine::module_obstacle_to_reboot(); !obstacle.empty()) return {State::failed, obstacle};
    auto const done = order.reboot ? systemctl::order({"reboot"}, systemd_timeout)
                                   : systemctl::order({"--no-block", "restart", "clusterd.service"}, systemd_timeout);
    return done ? TaskResult{} : TaskResult{State::failed, done.error()};
}

}  // namespace clusterd::ops
