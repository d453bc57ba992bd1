#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <map>

namespace clusterd {
namespace {

// Returns false if the unit has no way to reload.
Result<bool> reload_if_possible(std::string const& unit) {
    constexpr Duration timeout = std::chrono::seconds(30);
    if (auto const can_reload = systemctl::property(unit, "CanReload", timeout); can_reload && *can_reload == "no") return false;
    if (!systemctl::order({"reload", "--job-mode=fail", "--", unit}, timeout))
        return Error{"'systemctl reload " + unit + "' failed; see 'journalctl -u " + unit + "'"};
    return true;
}

// Returns whether the worker has to send the signal.
bool close_connections_of(json_fields::Fields const& order) {
    std::string const unit = order.text("unit");
    auto const reload = (unit.empty() ? machine::program_profile(order.text("program")) : machine::unit_profile(unit)).reload;
    if (!reload || !reload->closes_connections) return false;
    if (!unit.empty()) (void)reload_if_possible(unit);
    return unit.empty() && reload->by_hangup;
}

Result<bool> validate_and_reload(json_fields::Fields const& order) {
    std::map<std::string, std::vector<std::string>> paths_by_command;
    order.each("checks",
               [&](json_fields::Fields const& check) { paths_by_command[check.text("validate")].push_back(check.text("path")); });
    for (auto const& [command, paths] : paths_by_command) {
        FilesSpec set;
        set.path = paths.front();
        set.validate = command;
        if (std::string const why = files::run_validation(set, paths).why; !why.empty())
            return Error{why + "; run that command to see the cause"};
    }
    std::string const unit = order.text("unit");
    return unit.empty() ? Result<bool>(true) : reload_if_possible(unit);
}

}  // namespace

void run_reload_job(JobChannel& channel) {
    auto const done = json_fields::read<bool>(channel.receive(), "the order to reload", validate_and_reload);
    channel.send(
        json_fields::write(done ? boost::json::object{{"reloaded", *done}} : boost::json::object{{"error", done.error()}}));
}

void run_close_connections_job(JobChannel& channel) {
    auto const signals = json_fields::read<bool>(channel.receive(), "the order to close connections", close_connections_of);
    channel.send(signals && *signals ? "HUP" : "");
}

}  // namespace clusterd
