#include "clusterd/programs/worker/standby/managed_mounts.hpp"

#include "clusterd/core/model/protection.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/types.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/format.h>
#include <systemd/sd-daemon.h>

#include <cctype>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

// A peer that is serving sends its decision well within this time.
constexpr Duration first_decision_timeout = std::chrono::seconds(3);
// A mount made at the very end of a maintenance may reach the driver later than the new policy does.
constexpr Duration adoption_grace = std::chrono::seconds(5);
// The package's removal scripts delete the files that begin with unit_files::drop_in_prefix.
constexpr char mount_drop_in_name[] = "zzz-clusterd-owner-of-filesystem.conf";

struct ManagedMount {
    std::string resource, point;
};

std::string mount_drop_in_marker(std::string const& run_dir) {
    std::string marker = "ConditionPathExists=";
    for (char const c : MountPolicy::directory(run_dir).string()) marker.append(c == '%' ? 2 : 1, c);
    return marker + "/";
}

// The driver runs mount(8) and e2fsck itself, so no unit ever has to. The file that the condition names is never created.
std::map<std::filesystem::path, std::string> wanted_mount_drop_ins(std::vector<ManagedMount> const& mounts,
                                                                   std::string const& run_dir) {
    std::map<std::filesystem::path, std::string> files;
    std::vector<FstabEntry> const fstab = read_fstab();
    for (ManagedMount const& mount : mounts) {
        // A data directory's own disk must be mounted at boot until it has been copied. The driver then moves it away.
        if (std::error_code error; std::filesystem::is_symlink(data_disk_folder(mount.point) + "/path", error)) continue;
        std::vector<std::string> directories{escape_unit_path(mount.point) + ".mount.d"};
        for (FstabEntry const& entry : fstab)
            if (entry.point == plain_path(mount.point) && entry.device.starts_with("/dev/"))
                directories.push_back("systemd-fsck@" + escape_unit_path(entry.device) + ".service.d");
        for (std::string const& directory : directories)
            files[unit_files::unit_directories()[0] / directory / mount_drop_in_name] = fmt::format(
                "# Written by clusterd for resource {0}. Only the cluster may check and mount this filesystem.\n"
                "[Unit]\n{1}{0}/mount-outside-the-cluster\n",
                mount.resource, mount_drop_in_marker(run_dir));
    }
    return files;
}

// The drop-ins matter at the next boot, so systemd is not reloaded.
void install_mount_drop_ins(std::vector<ManagedMount> const& mounts, std::string const& run_dir) {
    auto const wanted = wanted_mount_drop_ins(mounts, run_dir);
    std::error_code error;
    std::vector<std::filesystem::path> obsolete;
    for (std::filesystem::directory_iterator it(unit_files::unit_directories()[0], error), end; !error && it != end;
         it.increment(error)) {
        std::filesystem::path const file = it->path() / mount_drop_in_name;
        if (!wanted.contains(file) && unit_files::read_text(file).find(mount_drop_in_marker(run_dir)) != std::string::npos)
            obsolete.push_back(file);
    }
    for (auto const& file : obsolete) unit_files::remove_drop_in(file);
    for (auto const& [file, text] : wanted) {
        if (unit_files::read_text(file) == text) continue;
        std::filesystem::create_directories(file.parent_path(), error);
        std::ofstream(file) << text;
    }
}

}  // namespace

std::string escape_unit_path(std::string const& path) {
    std::string name;
    for (char const c : plain_path(path).substr(1)) {
        bool const plain = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == ':' || (c == '.' && !name.empty());
        if (c == '/' || plain)
            name += plain ? c : '-';
        else
            name += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    return name;
}

ManagedMounts::ManagedMounts(Loop& loop, NodeIndex self, std::string run_dir, std::string const& state_dir,
                             DecisionPtr const& stored)
    : loop_(loop), self_(self), run_dir_(std::move(run_dir)), stored_(stored), known_(loop, state_dir) {
    if (stored_) return;
    first_wait_ = loop_.at(loop_.now().mono + first_decision_timeout, [this] {
        first_wait_.reset();
        if (config_) write_policies();
    });
}

void ManagedMounts::follow(ConfigPtr const& config, DecisionPtr const& decision, bool has_permit) {
    if (config == config_ && decision == decision_ && has_permit == has_permit_) return;
    bool const reconfigured = std::exchange(config_, config) != config;
    if (decision_ && decision && decision != decision_) note_ended_maintenance(*decision);
    decision_ = decision;
    has_permit_ = has_permit;
    if (decision_) stored_.reset();
    if (reconfigured) known_.follow(config_->spec);
    write_policies();
    if (reconfigured) update_drop_ins();
}

void ManagedMounts::note_ended_maintenance(Decision const& next) {
    for (auto const& [name, before] : decision_->groups) {
        auto const after = next.groups.find(name);
        if (after == next.groups.end() || after->second.owner != self_) {
            grace_.erase(name);
        } else if (before.owner == self_ && before.maintenance_until != 0 && after->second.maintenance_until == 0) {
            grace_[name] = loop_.at(loop_.now().mono + adoption_grace, [this, group = name] {
                auto const expired = grace_.extract(group);
                write_policies();
            });
        }
    }
}

void ManagedMounts::identify(Readiness const& report, Readiness const* own) {
    if (known_.learn(report, own) && config_) write_policies();
}

MountPolicy::Action ManagedMounts::action_for(GroupSpec const& group, ResourceSpec const& filesystem) const {
    using Action = MountPolicy::Action;
    if (!filesystem.possible[at(self_)]) return Action::ignore;
    bool const shared = filesystem.possible[at(other(self_))] && !rests_on_mirror(group, filesystem);
    Action const if_peer_may_have_it = shared ? Action::shut_down : Action::unmount;
    DecisionPtr const& newest = decision_ ? decision_ : stored_;
    if (!newest) return first_wait_ ? Action::wait : Action::unmount;
    auto const found = newest->groups.find(group.name);
    if (found == newest->groups.end()) return Action::unmount;  // The group is new, and no node has started it.
    GroupDecision const& state = found->second;
    // A peer that has handed over its vote cannot start anything before it has met this node again.
    bool const peer_has_left = has_one_vote(*newest) && newest->stores[at(self_)] != 0 && newest->watched_disk == 0;
    if (!decision_ || !has_permit_) return peer_has_left ? Action::unmount : if_peer_may_have_it;
    bool const by_hand = state.maintenance_until != 0 || grace_.contains(group.name);
    if (state.owner == self_) return by_hand && !state.draining_to ? Action::adopt : Action::unmount;
    bool const offline = (!state.wanted_online || state.held_offline.contains(filesystem.name)) && state.maintenance_until == 0;
    return offline || peer_has_left ? Action::unmount : if_peer_may_have_it;
}

// The run directory is in memory, so this does not block the loop.
void ManagedMounts::write_policies() {
    std::map<std::string, MountPolicy> wanted;
    for (GroupSpec const& group : config_->spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!descriptor_of(resource).mounts) continue;
            std::string const& device = resource.attributes.at("device");
            wanted[resource.name] = {action_for(group, resource), known_.uuid_of(device), known_.is_binding(device)};
        }
    std::error_code error;
    for (auto const& [name, policy] : policies_)
        if (!wanted.contains(name)) std::filesystem::remove_all(MountPolicy::directory(run_dir_) / name, error);
    for (auto const& [name, policy] : wanted)
        if (auto const old = policies_.find(name); old == policies_.end() || old->second != policy) policy.write(run_dir_, name);
    policies_ = std::move(wanted);
}

void ManagedMounts::update_drop_ins() {
    if (sd_booted() <= 0 && std::getenv("CLUSTERD_SYSTEMD_UNITS") == nullptr) return;
    std::vector<ManagedMount> mounts;
    for (GroupSpec const& group : config_->spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (descriptor_of(resource).mounts && resource.possible[at(self_)] &&
                !is_system_directory(resource.attributes.at("mount")))
                mounts.push_back({resource.name, resource.attributes.at("mount")});
    if (!thread_) thread_ = std::make_unique<IoThread>("mounts", loop_);
    thread_->run([mounts = std::move(mounts), run_dir = run_dir_] {
        as_any_thread();
        install_mount_drop_ins(mounts, run_dir);
    });
}

}  // namespace clusterd
