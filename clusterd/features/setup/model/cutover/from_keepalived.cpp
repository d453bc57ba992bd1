// keepalived as the old manager. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/model/cutover/cutover.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"

#include <algorithm>

namespace clusterd::procedures {
namespace {

constexpr char const* keepalived_unit = "keepalived.service";

std::string keepalived_file_of(Machine& node) {
    std::string line = read_on(node, "/proc/" + unit_property_on(node, keepalived_unit, "MainPID") + "/cmdline");
    std::ranges::replace(line, '\0', '\n');
    std::string_view previous;
    for (std::string_view const word : split_lines(line)) {
        if (previous == "-f" || previous == "--use-file") return std::string(word);
        if (word.starts_with("--use-file=/") || word.starts_with("-f/")) return std::string(word.substr(word.find('/')));
        previous = word;
    }
    return "/etc/keepalived/keepalived.conf";
}

// The loopback interface does not count.
bool holds_address(Machine& machine, std::string const& address) {
    std::string const output = run_on(machine, {"ip", "-brief", "address", "show", "to", address});
    return std::ranges::any_of(split_lines(output),
                               [](std::string_view line) { return !line.empty() && !line.starts_with("lo "); });
}

std::optional<importing::FilePermissions> permissions_on(Machine& machine, std::string const& path) {
    ReadPermissions::Reply const found = machine.perform(ReadPermissions{path});
    if (!found.exists) return std::nullopt;
    return importing::FilePermissions{found.executable, found.only_root_writes};
}

bool has_keepalived_rules(Machine& node) {
    std::string const rules = try_on(node, {"nft", "list", "tables"}).value_or("") + try_on(node, {"iptables-save"}).value_or("");
    return rules.find(" keepalived") != std::string::npos;
}

class KeepalivedManager final : public OldManager {
public:
    explicit KeepalivedManager(Cutover& cutover) : cutover_(cutover), nodes_(cutover.pair.nodes) {}

    std::string name() const override { return "keepalived"; }
    std::vector<std::string> units() const override { return {keepalived_unit}; }

    importing::Imported translate(importing::ImportOptions const& options) override {
        std::vector<importing::InputFile> files;
        for (auto const& node : nodes_) {
            std::string const path = keepalived_file_of(*node);
            files.push_back({path + " on " + node->name, read_on(*node, path)});
        }
        importing::IncludedFiles const second = files_of(*nodes_[1]);
        importing::IncludedFiles first = files_of(*nodes_[0]);
        first.of_second_node = &second;
        return value_or_stop(importing::import_keepalived(files, options, first));
    }

    void locate_resources() override {
        CutoverRecord& record = cutover_.record;
        record.resources = held_addresses();
        record.stops_itself = has_keepalived_rules(*nodes_[0]) || has_keepalived_rules(*nodes_[1]);
        // If setup died between the two kills, the survivor would add the addresses that the other node still has.
        if (holds_any(record.resources, *nodes_[0]) && holds_any(record.resources, *nodes_[1])) record.stops_itself = true;
        for (ResourceSpec const& resource : all_resources()) {
            auto const mac = resource.attributes.find("virtual-mac");
            if (resource.type != "ip-address" || (mac != resource.attributes.end() && !mac->second.empty()))
                record.stops_itself = true;
            auto const holders = std::ranges::count(record.resources, resource.name, &OldResource::name);
            if (resource.type == "ip-address" && holders != 1)
                throw Stop{exit_refused, (holders == 0 ? "neither node has " : "both nodes have ") +
                                             resource.attributes.at("address") +
                                             ". Repair the pair first; 'journalctl -u keepalived' shows its state"};
        }
    }

    void suspend() override { locate_resources(); }

    // A killed keepalived leaves its addresses in place, and runs no notify script that could stop the service. Its processes are
    // frozen first, because each would react to the death of another.
    void stop_daemons() override {
        std::array order{nodes_[0].get(), nodes_[1].get()};
        if (holds_any(cutover_.record.resources, *order[0])) std::swap(order[0], order[1]);
        if (!cutover_.record.stops_itself)
            for (char const* const signal : {"--signal=STOP", "--signal=KILL"})
                for (Machine* const node : order) run_on(*node, {"systemctl", "kill", signal, keepalived_unit});
        for (Machine* const node : order) {
            run_on(*node, {"systemctl", "stop", keepalived_unit});
            try_on(*node, {"systemctl", "reset-failed", keepalived_unit});
            remove_on(*node, {"/run/keepalived.pid", "/run/vrrp.pid", "/run/checkers.pid"});
        }
    }

    void release(GroupNames const&) override {}

    void prepare_return() override { held_ = held_addresses(); }

    // keepalived clears its interfaces when it starts, and then listens for three advertisement intervals. On the loopback
    // interface, an address keeps working meanwhile. It expires if this command dies.
    void bridge(GroupNames const& groups) override {
        for (ResourceSpec const& resource : in_start_order(cutover_.spec, groups)) {
            auto const holder = std::ranges::find(held_, resource.name, &OldResource::name);
            if (holder == held_.end()) continue;
            for (std::string const& address : virtual_addresses(resource))
                try_on(cutover_.node(holder->node),
                       {"ip", "address", "add", address, "dev", "lo", "valid_lft", "60", "preferred_lft", "0"});
        }
    }

    void resume() override {
        for (auto const& node : nodes_) try_on(*node, {"systemctl", "kill", "--signal=CONT", keepalived_unit});
        // The standby starts later, so that the addresses stay where they are. If that fails, the standby must still start.
        cutover_.pair.obstacle_to([&] {
            for (auto const& node : nodes_)
                if (holds_any(held_, *node)) run_on(*node, {"systemctl", "start", keepalived_unit});
            if (!held_.empty()) wait_for_addresses(std::chrono::seconds(20));
        });
        std::string failure;
        for (auto const& node : nodes_) end_bridge(*node);
        for (auto const& node : nodes_)
            failure += cutover_.pair.obstacle_to([&] { run_on(*node, {"systemctl", "start", keepalived_unit}); });
        if (!failure.empty()) throw Stop{exit_failed, failure};
        wait_for_addresses(std::chrono::minutes(1));
    }

private:
    static bool holds_any(std::vector<OldResource> const& held, Machine const& node) {
        return std::ranges::count(held, node.name, &OldResource::node) > 0;
    }

    std::vector<ResourceSpec> all_resources() const { return in_start_order(cutover_.spec, names_of_groups(cutover_.spec)); }

    importing::IncludedFiles files_of(Machine& node) const {
        auto const read = [this, &node](std::string const& path) -> Result<std::string> {
            std::string content;
            std::string const failure = cutover_.pair.obstacle_to([&] { content = read_on(node, path); });
            if (!failure.empty()) return Error{failure};
            return content;
        };
        return {[&node](std::string const& pattern) { return files_on(node, pattern); }, read,
                [&node](std::string const& path) { return permissions_on(node, path); }};
    }

    std::vector<OldResource> held_addresses() const {
        std::vector<OldResource> held;
        for (ResourceSpec const& resource : all_resources())
            for (auto const& node : nodes_)
                if (resource.type == "ip-address" && holds_address(*node, virtual_addresses(resource).at(0)))
                    held.push_back({resource.name, node->name});
        return held;
    }

    void wait_for_addresses(Duration limit) const {
        // A keepalived that has just started may not have cleared its interfaces yet.
        cutover_.pair.sleep(std::chrono::seconds(1));
        cutover_.await(limit, [&]() -> std::string {
            std::vector<OldResource> const held = held_addresses();
            for (OldResource const& resource : cutover_.record.resources)
                if (std::ranges::count(held, resource.name, &OldResource::name) != 1)
                    return "the address " + resource.name + " is not on exactly one node. 'journalctl -u keepalived' shows why";
            return {};
        });
    }

    // A permanent address on the loopback interface is the administrator's, for direct routing.
    void end_bridge(Machine& node) const {
        for (ResourceSpec const& resource : all_resources())
            for (std::string const& address : virtual_addresses(resource))
                run_on(node, {"ip", "address", "flush", "dev", "lo", "to", address, "dynamic"});
        remove_on(node, {"/run/keepalived-stopped"});
    }

    Cutover& cutover_;
    std::array<std::shared_ptr<Machine>, 2> const& nodes_;
    std::vector<OldResource> held_;
};

}  // namespace

std::unique_ptr<OldManager> keepalived_manager(Cutover& cutover) {
    return std::make_unique<KeepalivedManager>(cutover);
}

}  // namespace clusterd::procedures
