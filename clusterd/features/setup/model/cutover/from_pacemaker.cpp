// Pacemaker as the old manager. See cutover.hpp.
//
// Pacemaker needs two seconds to notice that a systemd unit has started or stopped. It therefore leaves and returns in maintenance
// mode, and the agents are run without it. When it returns, it probes both nodes before it starts anything.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/model/cutover/cutover.hpp"
#include "clusterd/features/setup/model/cutover/pacemaker_state.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

constexpr char const* cib_copy_path = "/run/clusterd-cutover-cib.xml";

// The result is empty if Pacemaker runs an agent or an init script.
std::string systemd_unit_of(Machine& node, OldResource const& old, ResourceSpec const& resource) {
    bool const is_unit =
        old.agent.starts_with("systemd:") ||
        (old.agent.starts_with("service:") && files_on(node, "/etc/init.d/" + old.agent.substr(old.agent.find(':') + 1)).empty());
    return is_unit ? resource.attributes.at("unit") : "";
}

std::vector<std::string> agent_command(std::string const& action, std::string const& resource, Duration timeout) {
    return {"env",
            std::string("CIB_file=") + cib_copy_path,
            "crm_resource",
            "--force-" + action,
            "--force",
            "--resource=" + resource,
            fmt::format("--timeout={}ms", to_ms(timeout))};
}

// This is much faster than the agent, which is needed only if the filesystem is busy or has further mounts.
bool unmount_directly(Machine& node, ResourceSpec const& resource) {
    if (resource.type != "filesystem" || !resource.traits.on_shared_disk) return false;
    std::string const& directory = resource.attributes.at("mount");
    auto const mounts =
        try_on(node, {"findmnt", "--noheadings", "--output=TARGET", "--source=" + resource.attributes.at("device")});
    return mounts == directory + "\n" && try_on(node, {"umount", "--", directory});
}

void start_without_pacemaker(Cutover const& cutover, Machine& node, OldResource const& old, ResourceSpec const& resource) {
    std::string const unit = systemd_unit_of(node, old, resource);
    if (unit.empty()) {
        // The scope takes the server out of the administrator's login cutover.pair.
        std::vector<std::string> command = agent_command("start", old.name, resource.online_timeout);
        if (resource.type != "filesystem" && resource.type != "ip-address")
            command.insert(command.begin(),
                           {"systemd-run", "--quiet", "--scope", "--collect", "--property=Before=pacemaker.service"});
        run_on(node, command);
        return;
    }
    // systemd skips the start until it has noticed that clusterd's start condition is gone.
    cutover.await(std::chrono::seconds(10), [&] {
        run_on(node, {"systemctl", "start", "--", unit});
        return unit_property_on(node, unit, "ActiveState") == "active" ? "" : unit + " did not start on " + node.name;
    });
    // Pacemaker writes this file only when it starts a unit itself, and removes it when it stops the unit.
    write_on(node, "/run/systemd/system/" + unit + ".d/50-pacemaker.conf",
             std::string("[Unit]\nBefore=pacemaker.service\n") + (unit.ends_with(".service") ? "[Service]\nRestart=no\n" : ""),
             false);
}

class PacemakerManager final : public OldManager {
public:
    explicit PacemakerManager(Cutover& cutover) : cutover_(cutover), record_(cutover.record), nodes_(cutover.pair.nodes) {}

    std::string name() const override { return "Pacemaker"; }
    std::vector<std::string> units() const override {
        return {"corosync.service", "corosync-qdevice.service", "pacemaker.service"};
    }

    importing::Imported translate(importing::ImportOptions const& options) override {
        steady_state();
        translated_ = configuration_on(*nodes_[0]);
        if (configuration_on(*nodes_[1]) != translated_)
            throw Stop{exit_refused, "the two machines have different Pacemaker configurations. Check --peer"};
        return value_or_stop(importing::import_pacemaker({"CIB", translated_}, options));
    }

    void locate_resources() override {
        record_.resources = steady_state().running;
        // SBD may reset a node on which Pacemaker exits and leaves resources running.
        record_.stops_itself = unit_property_on(*nodes_[0], "sbd.service", "ActiveState") == "active";
        std::vector<ResourceSpec> const imported = in_start_order(cutover_.spec, names_of_groups(cutover_.spec));
        for (OldResource const& old : record_.resources) {
            auto const found = std::ranges::find(imported, old.name, &ResourceSpec::name);
            if (found == imported.end() || old.promoted || found->traits.replicated || found->traits.mirrored)
                record_.stops_itself = true;
        }
    }

    void suspend() override {
        settle();
        if (configuration_on(*nodes_[0]) != translated_)
            throw Stop{exit_failed, "Pacemaker's configuration has changed since setup read it. Run the command again"};
        locate_resources();
        if (record_.stops_itself) switch_on("stop-all-resources");
        switch_on("maintenance-mode");
        PacemakerState const now = state();
        if (record_.stops_itself && !now.running.empty())
            throw Stop{exit_failed, "Pacemaker could not stop " + now.running.front().name + ". 'crm_mon -1' shows why"};
        if (record_.stops_itself) return;
        if (!now.managed.empty())
            throw Stop{exit_failed,
                       now.managed.front() + " ignores maintenance mode. Remove its attributes is-managed and maintenance"};
        if (!std::ranges::is_permutation(now.running, record_.resources))
            throw Stop{exit_failed, "Pacemaker has just moved or stopped a resource. Run the command again"};
        record_.cib = run_on(*nodes_[0], {"cibadmin", "--query"});
    }

    void stop_daemons() override {
        for (char const* const unit : {"pacemaker.service", "corosync.service"})
            for (auto const& node : nodes_) run_on(*node, {"systemctl", "stop", unit});
    }

    void release(GroupNames const& groups) override {
        if (record_.stops_itself) return;
        std::vector<ResourceSpec> resources = in_start_order(cutover_.spec, groups);
        std::ranges::reverse(resources);
        // clusterd takes an address over.
        std::erase_if(resources, [](ResourceSpec const& resource) { return resource.type == "ip-address"; });
        for_each_instance(resources, [](Machine& node, OldResource const& old, ResourceSpec const& resource) {
            std::string const unit = systemd_unit_of(node, old, resource);
            if (!unit.empty())
                run_on(node, {"systemctl", "stop", "--", unit});
            else if (!unmount_directly(node, resource))
                run_on(node, agent_command("stop", old.name, resource.offline_timeout));
        });
    }

    void prepare_return() override {}

    // A resource starts only where Pacemaker left it. No other node can still run it after an unfinished cut-over or undo.
    void bridge(GroupNames const& groups) override {
        if (record_.cib.empty()) return;
        std::string const failure = cutover_.pair.obstacle_to([&] {
            for_each_instance(in_start_order(cutover_.spec, groups), std::bind_front(start_without_pacemaker, std::cref(cutover_)));
        });
        if (!failure.empty()) cutover_.pair.say("A start is left to Pacemaker, because " + failure);
    }

    void resume() override {
        for (RecordedNode const& node : record_.nodes) {
            remove_on(cutover_.node(node.name), {cib_copy_path});
            for (std::string const& unit : node.units) run_on(cutover_.node(node.name), {"systemctl", "start", "--", unit});
        }
        if (record_.properties.empty()) return;
        // A Pacemaker that does not see its peer would fence it, or start the peer's resources a second time.
        cutover_.await(cutover_.timeout, [&] { return cutover_.pair.obstacle_to([&] { require_both_nodes(state()); }); });
        settle();
        for (std::string const& property : record_.properties)
            run_on(*nodes_[0], {"crm_attribute", "--name", property, "--delete"});
        settle();
        std::vector<OldResource> const running = state().running;
        for (OldResource const& old : record_.resources)
            if (std::ranges::count(running, old.name, &OldResource::name) == 0)
                throw Stop{exit_failed, "Pacemaker is in charge, but has not started " + old.name + ". 'crm_mon -1' shows why"};
    }

private:
    static std::string configuration_on(Machine& node) { return run_on(node, {"cibadmin", "--query", "--scope", "configuration"}); }

    PacemakerState state() const {
        return value_or_stop(parse_pacemaker_state(run_on(*nodes_[0], {"crm_mon", "--output-as=xml"})));
    }

    void require_both_nodes(PacemakerState const& now) const {
        if (std::ranges::is_permutation(now.online_nodes, Texts{nodes_[0]->name, nodes_[1]->name})) return;
        throw Stop{exit_refused, fmt::format("Pacemaker's online nodes are [{}], but must be {} and {}. If only the names differ, "
                                             "set NODE in /etc/default/clusterd",
                                             fmt::join(now.online_nodes, ", "), nodes_[0]->name, nodes_[1]->name)};
    }

    PacemakerState steady_state() const {
        PacemakerState now = state();
        if (!now.troubles.empty())
            throw Stop{exit_refused, "Pacemaker reports that " + now.troubles.front() + ". Resolve that first; see 'crm_mon -1'"};
        require_both_nodes(now);
        return now;
    }

    void settle() const { run_on(*nodes_[0], {"crm_resource", "--wait", fmt::format("--timeout={}ms", to_ms(cutover_.timeout))}); }

    void switch_on(std::string const& property) {
        record_.properties.push_back(property);
        store_cutover_record(cutover_);
        run_on(*nodes_[0], {"crm_attribute", "--name", property, "--update", "true"});
        settle();
    }

    void for_each_instance(std::vector<ResourceSpec> const& resources,
                           std::function<void(Machine&, OldResource const&, ResourceSpec const&)> const& action) const {
        for (auto const& node : nodes_) write_on(*node, cib_copy_path, record_.cib, true);
        for (ResourceSpec const& resource : resources)
            for (OldResource const& old : record_.resources)
                if (old.name == resource.name) action(cutover_.node(old.node), old, resource);
        for (auto const& node : nodes_) remove_on(*node, {cib_copy_path});
    }

    Cutover& cutover_;
    CutoverRecord& record_;
    std::array<std::shared_ptr<Machine>, 2> const& nodes_;
    std::string translated_;
};

}  // namespace

std::unique_ptr<OldManager> pacemaker_manager(Cutover& cutover) {
    return std::make_unique<PacemakerManager>(cutover);
}

}  // namespace clusterd::procedures
