#include "clusterd/diagnosis/general_advice.hpp"

#include "clusterd/core/model/causes.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

constexpr char alone_arguments[] = "online --alone";

struct GeneralStep {
    Cause cause;
    std::string_view arguments;
    First first = First::nothing;
};

constexpr auto general_steps = std::to_array<GeneralStep>({
    {Cause::leftover_process, "events"},
    {Cause::permit_released, "events"},
    {Cause::fencing, "fence history"},
    {Cause::arbitrating, "events"},
    {Cause::filesystem_damaged, "repair RESOURCE", First::choice},
    {Cause::mirror_not_started, "mirror restore", First::machine_replaced},
    {Cause::no_current_copy, "why GROUP"},
    {Cause::resource_failed, "reset RESOURCE", First::cause_removed},
    {Cause::group_offline, "why GROUP"},
    {Cause::resource_unknown, "events"},
    {Cause::node_paused, "resume NODE", First::work_done},
    {Cause::updating, "operations"},
    {Cause::maintenance, "maintenance off GROUP", First::work_done},
    {Cause::config_unconfirmed, "confirm", First::choice},
    {Cause::update_stopped, "update --resume", First::cause_removed},
    {Cause::update_stopped, "update --abort", First::choice},
    {Cause::group_pinned, "update --resume", First::choice},
    {Cause::copy_unverified, "copy verify RESOURCE"},
    {Cause::files_outdated, "files diff", First::cause_removed},
    {Cause::files_rejected, "files diff"},
    {Cause::files_behind, "files diff"},
    {Cause::files_conflict, "files diff"},
    {Cause::failover_limit, "reset GROUP"},
    {Cause::node_flapping, "resume NODE", First::cause_removed},
    {Cause::fence_device, "check-standby", First::cause_removed},
    {Cause::standby_not_ready, "check-standby", First::cause_removed},
    {Cause::start_failed, "check-standby --trial", First::cause_removed},
    {Cause::trial_failed, "check-standby", First::cause_removed},
    {Cause::machines_differ, "compare"},
    {Cause::quorum_slow, "show timing"},
    {Cause::resource_restarted, "reset RESOURCE", First::cause_removed},
    {Cause::config_file_invalid, "check"},
    {Cause::alerts_failing, "alert test", First::cause_removed},
    {Cause::other, "events"},
});

// False if the command needs the name, and the finding has none.
bool fill_in_name(std::string& command, std::string_view placeholder, std::string const& name) {
    if (!command.ends_with(placeholder)) return true;
    command.replace(command.size() - placeholder.size(), placeholder.size(), name);
    return !name.empty();
}

std::string host_in_url(std::string_view url) {
    url.remove_prefix(std::min(url.find("//"), url.size()));
    url.remove_prefix(std::min<std::size_t>(2, url.size()));
    if (url.starts_with('[')) return std::string(url.substr(1, url.find(']') - 1));
    return std::string(url.substr(0, url.find_first_of(":/")));
}

}  // namespace

Advice general_advice(Finding const& finding) {
    Advice advice(std::string(cause_info(finding.cause).next));
    for (GeneralStep const& step : general_steps) {
        if (step.cause != finding.cause) continue;
        std::string const general = "clusterctl " + std::string(step.arguments);
        std::string command = general;
        // A user's name could end like a placeholder, so only one is filled in.
        bool const is_complete =
            general.ends_with("GROUP") ? fill_in_name(command, "GROUP", finding.group)
            : general.ends_with("NODE")
                ? fill_in_name(command, "NODE", finding.node)
                : fill_in_name(command, "RESOURCE", finding.resource.empty() ? finding.about : finding.resource);
        if (!is_complete) continue;
        if (std::size_t const place = advice.text.find(general); place != std::string::npos)
            advice.text.replace(place, general.size(), command);
        advice.steps.push_back({command, step.first});
    }
    return advice;
}

Advice advice_on_lost_data(std::string const& peer) {
    return advice_from("Bring {} back. If its data is lost for good, this command shows the loss, and asks before it goes on: {}",
                       {peer, ctl_step(alone_arguments, First::peer_lost)});
}

bool gives_up_peers_data(Finding const& finding) {
    return finding.steps == ctl_step(alone_arguments, First::peer_lost).steps;
}

Advice advice_on_new_witness(std::string const& url) {
    return "If clusterd's own witness was reinstalled, run: " +
           ctl_step("witness connect " + host_in_url(url), First::machine_replaced);
}

}  // namespace clusterd
