#include "clusterd/adapters/actions/units.hpp"
#include "clusterd/core/model/overruled_change.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/databases/command/commands.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/frozen_unit_files.hpp"
#include "clusterd/platform/os/own_stops.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace clusterd::tool {
namespace {

// A reload of clusterd, a move or a change of the leader passes within this time.
constexpr Duration patience_with_cluster = std::chrono::seconds(30);
constexpr Duration longest_server_change = std::chrono::minutes(15), server_look_pace = std::chrono::milliseconds(100);
constexpr Duration time_to_leave_old_failure = std::chrono::seconds(5);

// The scripts of a server's own package stop it, and do not start it again, because its unit is disabled.
bool is_ordered_by_server_package() {
    std::string const key = std::string(1, '\0') + "DPKG_MAINTSCRIPT_PACKAGE=";
    return std::ranges::any_of(machine::paths_matching("/proc/[0-9]*/comm"), [&key](std::filesystem::path const& name) {
        if (unit_files::read_text(name) != "systemctl\n") return false;
        std::string const environment = '\0' + unit_files::read_text(name.parent_path() / "environ");
        return std::ranges::any_of(std::array{"postgresql", "mariadb", "redis", "valkey"},
                                   [&](char const* stem) { return environment.find(key + stem) != std::string::npos; });
    });
}

class UnitOrder {
public:
    UnitOrder(std::string resource, std::string unit) : resource_(std::move(resource)), unit_(std::move(unit)) {
        options_.silent = true;
        options_.timeout = patience_with_cluster;
    }

    void start() {
        look();
        if (!group_.wanted_online || own_resource().held_offline)
            throw Stop{exit_failed,
                       fmt::format("an operator has taken {} offline. Run 'clusterctl online {}'", resource_, group_.name)};
        bool const starts = !runs() || is_held();
        // A hold ends the growing pause between the attempts, so that the answer is not that of an earlier start.
        if (starts && own_copy().state.cannot_start && !needs_choice() && (is_held() || !is_owner())) order(true, true);
        if (starts) order(false, false);
        Instant const began = boot_now();
        await("start", [&] {
            if (boot_now() - began > time_to_leave_old_failure || needs_choice()) refuse_hopeless_start();
            return runs();
        });
        if (auto const& attributes = own_copy().state.attributes; starts && attributes.contains(overruled_change_key))
            throw Stop{exit_failed, "the server runs as before. " + attributes.at(overruled_change_key)};
        fmt::print("clusterd runs this server as the resource {}. 'clusterctl status' shows its role.\n", resource_);
    }

    void stop() {
        auto const markers = unit_files::marker_root("/run/clusterd") / (resource_ + unit_files::server_unit_suffix);
        auto const systemd = SystemdManager::connect(boot_now() + patience_with_cluster);
        if (!systemd) throw Stop{exit_failed, systemd.error()};
        if (unit_files::entries_of_directory(markers).empty() || (*systemd)->machine_is_stopping()) return;
        // The unit's watcher cancels the job (packaging/frozen-unit).
        if (std::filesystem::exists(unit_files::frozen_units_directory("/run/clusterd") / unit_)) return;
        if (OwnStops(markers.parent_path(), companion_of_database(resource_)).has_ended_last_run(**systemd)) return;
        auto const state = (*systemd)->state(unit_);
        bool const restarts = state && state->job_type == "restart";
        if (!restarts && is_ordered_by_server_package()) return;
        look();
        order(true, restarts);
        await("stop",
              [this] { return own_copy().state.role == CopyRole::stopped && (!is_owner() || own_resource().report.stopped); });
    }

    // systemctl reports success for a stop whose command has failed, but not for one that was cancelled.
    void cancel_job() const {
        if (auto const job = systemctl::property(unit_, "Job"); job && !job->empty()) systemctl::run({"cancel", *job});
    }

private:
    void look() {
        patiently([this] { status_ = procedures::value_or_stop(parse_status(Daemon(options_.socket).get("/v1/status"))); });
        auto const replicated = status_.replicated.find(resource_);
        auto const group = replicated == status_.replicated.end()
                               ? status_.groups.end()
                               : std::ranges::find(status_.groups, replicated->second.group, &GroupStatus::name);
        if (group == status_.groups.end()) throw Stop{exit_failed, resource_ + " is not in the cluster's configuration"};
        group_ = *group;
    }

    static void patiently(std::function<void()> const& attempt) {
        for (Instant const end = boot_now() + patience_with_cluster;; std::this_thread::sleep_for(3 * server_look_pace)) {
            auto const failure = procedures::failure_from(attempt);
            if (!failure) return;
            if (boot_now() > end) throw Stop{*failure};
        }
    }

    void order(bool stops, bool restarts) const {
        Command const command{.verb = Verb::hold, .target = resource_, .to = node(), .on = stops, .briefly = restarts};
        patiently([&] { give_or_stop(options_, command); });
    }

    void await(char const* act, std::function<bool()> const& is_done) {
        for (Instant const end = boot_now() + longest_server_change; look(), !is_done();
             std::this_thread::sleep_for(server_look_pace)) {
            if (interrupted) throw Stop{exit_interrupted, "systemd has cancelled the order"};
            if (boot_now() > end)
                throw Stop{exit_failed, fmt::format("the server did not {} in time. See 'clusterctl status {}'", act, resource_)};
        }
    }

    bool needs_choice() const { return own_copy().undecided || (is_owner() && own_copy().kept); }

    void refuse_hopeless_start() const {
        std::string const& peer = status_.nodes[at(other(status_.self))].name;
        if (needs_choice())
            throw Stop{
                exit_failed,
                fmt::format("the database's files on {0} were changed outside the cluster, and {1} still has the earlier data. "
                            "Both are kept. To use these files, run 'clusterctl copy use {2} --node {0}'. To return to the "
                            "earlier data, run 'clusterctl copy use {2} --node {1}'",
                            node(), peer, resource_)};
        if (runs()) return;
        if (own_copy().state.cannot_start) throw Stop{exit_failed, "the server cannot start: " + own_copy().state.message};
        if (!is_owner() && group_.maintenance_until != 0)
            throw Stop{exit_failed, fmt::format("the replica starts when the maintenance of {} ends", group_.name)};
        bool const has_no_copy =
            is_owner() && own_copy().state.role == CopyRole::replica && !own_copy().current && !own_copy().chosen;
        if (has_no_copy && !status_.replicated.at(resource_).spec.accepts_loss)
            throw Stop{exit_failed, fmt::format("the copy on {0} is not current, so its server only allows reading. To restore a "
                                                "backup, stop the unit first. To return to the data on {1}, run 'clusterctl copy "
                                                "use {2} --node {1}'",
                                                node(), peer, resource_)};
    }

    std::string const& node() const { return status_.nodes[at(status_.self)].name; }
    bool is_owner() const { return group_.owner == status_.self; }
    CopyStatus const& own_copy() const { return status_.replicated.at(resource_).copies[at(status_.self)]; }
    ResourceStatus const& own_resource() const { return *std::ranges::find(group_.resources, resource_, &ResourceStatus::name); }
    bool is_held() const { return is_owner() && own_resource().hold; }
    bool runs() const {
        return is_owner() ? own_resource().report.state == ResourceState::online && !is_held()
                          : own_copy().state.role == CopyRole::replica;
    }

    std::string const resource_, unit_;
    Options options_;
    Status status_;
    GroupStatus group_;
};

}  // namespace

int follow_unit_order(std::string const& verb, std::string const& resource, std::string const& unit) {
    UnitOrder order(resource, unit);
    auto const failure = procedures::failure_from([&] { verb == "stop" ? order.stop() : order.start(); });
    if (!failure) return exit_done;
    fmt::print(stderr, "{} did not {}: {}\n", unit, verb, printable(failure->message));
    if (verb == "stop") order.cancel_job();
    return exit_failed;
}

}  // namespace clusterd::tool
