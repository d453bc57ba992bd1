#include "clusterd/features/data/model/filesystem_steps.hpp"

#include "clusterd/operations/procedures/configuration_steps.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::procedures {
namespace {

// Empty if the target neither has the disk mounted nor uses it otherwise.
std::string use_on_target(MachinePair& pair, FilesystemAddition const& plan) {
    SharedDisk const disk = pair.node(plan.target).perform(ExamineSharedDisk{plan.filesystem.device, plan.filesystem.mount});
    if (disk.is_mounted) return fmt::format("{} has mounted {}", plan.target, plan.filesystem.mount);
    return disk.objection.empty() ? "" : fmt::format("on {}, {}", plan.target, disk.objection);
}

// A new filesystem that is not shared is erased again. It has never had a file.
void prove_sharing(MachinePair& pair, FilesystemAddition const& plan, std::string const& new_uuid) {
    std::string const& device = plan.filesystem.device;
    if (std::string const use = use_on_target(pair, plan); !use.empty()) throw Stop{exit_refused, use};
    DiskToken const token = pair.node(plan.source).perform(WriteDiskToken{plan.filesystem});
    if (pair.node(plan.target).perform(HasDiskToken{device, token})) return;
    if (!new_uuid.empty()) pair.node(plan.source).perform(UnformatDisk{device, new_uuid});
    throw Stop{exit_refused, fmt::format("{} is not one shared disk: {} does not see what {} has written. For a disk in each node, "
                                         "use 'clusterctl add mirror'",
                                         device, plan.target, plan.source)};
}

// A hypervisor may accept reservations, and keep them to one machine.
void prove_reservations(MachinePair& pair, FilesystemAddition const& plan, std::uint64_t key) {
    std::string const& device = plan.filesystem.device;
    std::string obstacle = pair.obstacle_to([&] {
        pair.node(plan.source).perform(SetDiskKey{device, key, true}, SetDiskKey{device, key, false});
        if (!pair.node(plan.target).perform(HasDiskKey{device, key}))
            throw Stop{exit_failed, fmt::format("{} does not see the key that {} has registered", plan.target, plan.source)};
    });
    if (!obstacle.empty())
        throw Stop{exit_refused, "reservations do not work: " + obstacle + ". Give --protection fence or --protection permit"};
    pair.node(plan.source).perform(SetDiskKey{device, key, false});
}

// The inverses mount the filesystem on the source again, so neither the cluster nor anybody else may have it on the target.
void withdraw_filesystem(MachinePair& pair, FilesystemAddition const& plan) {
    restore_revision(pair, plan.revision, plan.proposed);
    if (!plan.was_mounted) return;
    await_earlier_commands(pair);
    pair.await(std::chrono::minutes(1), [&] { return use_on_target(pair, plan); }, exit_failed);
}

void add_preparations(ProcedureSteps& steps, FilesystemAddition const& plan, FilesystemMeans const& means) {
    DiskMount const& filesystem = plan.filesystem;
    Texts listing;
    if (means.source.is_in_fstab) listing.push_back(plan.source);
    if (means.target.is_in_fstab) listing.push_back(plan.target);
    if (!means.lacking_mount_point.empty())
        steps.push_back({"create the mount point",
                         fmt::format("Create {} on {}.", filesystem.mount, fmt::join(means.lacking_mount_point, " and ")), "",
                         [=](MachinePair& pair) {
                             for (std::string const& node : means.lacking_mount_point)
                                 pair.node(node).perform(SetMountPoint{filesystem.mount, true},
                                                         SetMountPoint{filesystem.mount, false});
                         }});
    if (!listing.empty())
        steps.push_back(
            {"change /etc/fstab", fmt::format("Turn its line in /etc/fstab into a comment on {}.", fmt::join(listing, " and ")), "",
             [=](MachinePair& pair) {
                 for (std::string const& node : listing)
                     pair.node(node).perform(SetFstabLine{filesystem.mount, false}, SetFstabLine{filesystem.mount, true});
             }});
    if (plan.was_mounted)
        steps.push_back({"unmount the filesystem",
                         fmt::format("Unmount {} on {} for a few seconds. Its files are kept.", filesystem.mount, plan.source), "",
                         [=](MachinePair& pair) {
                             DiskMount before = filesystem;
                             before.options = means.source.options;
                             pair.node(plan.source).perform(SetMounted{filesystem, false}, SetMounted{before, true});
                         }});
    if (!means.new_uuid.empty())
        steps.push_back({"create the filesystem", fmt::format("Create an {} filesystem on the blank disk.", filesystem.type),
                         "Creating the filesystem", [=](MachinePair& pair) {
                             if (std::string const use = use_on_target(pair, plan); !use.empty()) throw Stop{exit_refused, use};
                             pair.node(plan.source).perform(FormatDisk{filesystem.device, filesystem.type, means.new_uuid});
                         }});
}

}  // namespace

Procedure filesystem_procedure(FilesystemAddition const& plan, FilesystemMeans const& means) {
    Procedure procedure{.kind = "add filesystem",
                        .command = fmt::format("add filesystem {} --mount {}", plan.filesystem.device, plan.filesystem.mount),
                        .plan = pack(plan),
                        .undone = "The filesystem was not added, and no file on it was changed."};
    ProcedureSteps& steps = procedure.steps;
    if (means.trial_key != 0)
        steps.push_back({"test the reservations", "Test that both nodes see the same reservations.", "",
                         [=](MachinePair& pair) { prove_reservations(pair, plan, means.trial_key); }});
    add_preparations(steps, plan, means);
    steps.push_back(
        {"test the disk",
         fmt::format("Test that the disk is shared: {} writes to a free block, and {} reads it.", plan.source, plan.target),
         "Testing the disk", [=](MachinePair& pair) { prove_sharing(pair, plan, means.new_uuid); }});
    steps.push_back({"apply the configuration", "", "", [=](MachinePair& pair) { pair.apply(means.proposed, means.active); }});
    steps.push_back({"mount the filesystem", "", "Mounting " + plan.filesystem.mount,
                     [=](MachinePair& pair) { await_mount(pair, plan.resources, plan.timeout); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) { return keeps_resources(pair, plan.resources, plan.proposed); };
    procedure.way_back.push_back({"remove the resources", "", "", [=](MachinePair& pair) { withdraw_filesystem(pair, plan); }});
    return procedure;
}

}  // namespace clusterd::procedures
