// `clusterctl add filesystem`: finds a shared disk on both nodes, chooses its protection, and adds it to the configuration.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/backup_plan.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/mirrors/creation.hpp"
#include "clusterd/features/data/model/filesystem_steps.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <random>

namespace clusterd::tool {
namespace {

struct FilesystemOptions : MirrorConsent {
    std::string device, mount, group, format, protection, mount_options;
    bool quota = false;
};

std::string random_filesystem_uuid() {
    std::random_device random("/dev/urandom");
    return fmt::format("{:08x}-{:04x}-4{:03x}-a{:03x}-{:04x}{:08x}", random(), random() & 0xffffU, random() & 0xfffU,
                       random() & 0xfffU, random() & 0xffffU, random());
}

class FilesystemPlanner {
public:
    FilesystemPlanner(DaemonPair& pair, MirrorSurvey const& survey, FilesystemOptions const& requested)
        : pair_(pair), survey_(survey), spec_(survey.active.spec), requested_(requested), filesystem_(plan_.filesystem) {
        filesystem_.mount = plain_mount_point(requested.mount);
        plan_.source = pair.nodes[0]->name;
        plan_.target = pair.nodes[1]->name;
        plan_.revision = survey.status.origin.revision;
        plan_.timeout = pair.options.timeout;
    }

    int run() {
        means_.source = examine(plan_.source, requested_.device);
        if (means_.source.bytes == 0)
            throw mirror_refusal(
                fmt::format("{} does not exist on {}, or is not a disk. 'lsblk' lists the disks", requested_.device, plan_.source));
        if (is_there_already()) return pair_.finish(filesystem_.mount + " is already a filesystem of the cluster. Nothing to do.");
        if (survey_.status.confirm_until != 0)
            throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
        refuse_objection(plan_.source, means_.source);
        plan_.was_mounted = means_.source.is_mounted;
        find_on_target();
        check_contents();
        choose_protection();
        write_configuration();
        check_mount_points();
        procedures::Procedure const procedure = filesystem_procedure(plan_, means_);
        show(procedure);
        if (requested_.dry_run)
            return pair_.finish_dry_run(procedure,
                                        {{"device", filesystem_.device}, {"protection", protection_}, {"xml", edit_.xml}});
        obtain_consent();
        run_procedure(pair_, procedure);
        // The procedure has waited, but it also keeps a filesystem that is not mounted in time.
        return pair_.finish(fmt::format("{} is mounted on {}, as the resource {} of the group {}, with protection=\"{}\".",
                                        filesystem_.mount, await_mount(pair_, plan_.resources, {}), edit_.resource, edit_.group,
                                        protection_));
    }

private:
    procedures::SharedDisk examine(std::string const& node, std::string const& device) const {
        procedures::ExamineSharedDisk action{device, filesystem_.mount};
        if (spec_.quorum_disk) action.reserved.push_back(*spec_.quorum_disk);
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.on_shared_disk) action.reserved.push_back(Attributes(resource.attributes).text("device"));
        return pair_.node(node).perform(action);
    }

    static void refuse_objection(std::string const& node, procedures::SharedDisk const& disk) {
        if (!disk.objection.empty()) throw mirror_refusal(fmt::format("on {}, {}", node, disk.objection));
    }

    // It also finds the cluster's filesystem that holds the new mount point.
    bool is_there_already() {
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& resource : group.resources) {
                if (resource.type != "filesystem" && resource.type != "data") continue;
                std::string const point =
                    plain_mount_point(Attributes(resource.attributes).text(resource.type == "data" ? "path" : "mount"));
                if (filesystem_.mount.starts_with(point + "/") && point.size() > outer_.mount.size())
                    outer_ = {point, resource.name, group.name};
                if (point != filesystem_.mount) continue;
                require_same_settings(group, resource);
                return true;
            }
        return false;
    }

    void require_same_settings(GroupSpec const& group, ResourceSpec const& resource) const {
        std::string const device = Attributes(resource.attributes).text("device");
        bool const is_same_disk = device == requested_.device || std::ranges::count(means_.source.names, device) > 0;
        bool const is_same =
            is_same_disk && (requested_.group.empty() || requested_.group == group.name) &&
            (requested_.mount_options.empty() || requested_.mount_options == Attributes(resource.attributes).text("options"));
        if (is_same && (!requested_.quota || Attributes(resource.attributes).text("quota") == "yes")) return;
        throw mirror_refusal(
            fmt::format("{} is already the resource {} in the group {}, with other settings. To change it, use 'clusterctl {}'",
                        filesystem_.mount, resource.name, group.name, is_same ? "quota on " + resource.name : "edit"));
    }

    void find_on_target() {
        procedures::SharedDisk const& own = means_.source;
        procedures::Texts names = own.names;
        bool const is_lasting = std::ranges::count(names, requested_.device) > 0;
        names.insert(is_lasting && requested_.device.starts_with("/dev/disk/by-id/") ? names.begin() : names.end(),
                     requested_.device);
        std::string other_disk;
        for (std::string const& name : names) {
            means_.target = examine(plan_.target, name);
            if (means_.target.bytes == own.bytes && means_.target.uuid == own.uuid) return take_name(name);
            if (means_.target.bytes != 0 && other_disk.empty())
                other_disk = means_.target.bytes == own.bytes
                                 ? name + " has other contents there"
                                 : fmt::format("{} has {} there, and not {}", name, disk_size_text(means_.target.bytes),
                                               disk_size_text(own.bytes));
        }
        throw mirror_refusal(
            fmt::format("{} does not have this disk: {}. Connect the disk to both nodes. For a disk in each node, use "
                        "'clusterctl add mirror'",
                        plan_.target, other_disk.empty() ? "it has no " + names.front() : other_disk));
    }

    void take_name(std::string const& name) {
        filesystem_.device = name;
        if (means_.target.is_mounted && means_.source.is_mounted)
            throw mirror_refusal(
                fmt::format("both nodes have mounted {}. If it is one shared disk, that damages it: unmount it on both, "
                            "and check it on one",
                            name));
        if (means_.target.is_mounted)
            throw mirror_refusal(fmt::format("{0} has mounted {1}. Run this command on {0}", plan_.target, name));
        refuse_objection(plan_.target, means_.target);
        if (std::ranges::count(means_.source.names, name) == 0)
            notes_.push_back(
                fmt::format("The disk has no name in /dev/disk that both nodes know. If {} means another disk after a reboot, "
                            "the group does not start there. Give the disk a serial number to avoid that.",
                            name));
    }

    std::string contents_text() const {
        return disk_contents_text(filesystem_.device, "both nodes",
                                  {.bytes = means_.source.bytes, .contents = means_.source.contents});
    }

    void check_contents() {
        procedures::Texts const& contents = means_.source.contents;
        filesystem_.type = contents.empty() ? requested_.format : contents.front();
        bool const is_usable =
            contents.size() == 1 && (filesystem_.type == "ext4" || filesystem_.type == "xfs" || filesystem_.type == "ext3");
        if (contents != means_.target.contents)
            throw mirror_refusal(
                fmt::format("{} has other contents on {}, so it is not one shared disk", filesystem_.device, plan_.target));
        if (contents.empty() && requested_.format.empty())
            throw mirror_refusal(contents_text() + ". To create a filesystem, add --format ext4 or --format xfs");
        if (is_usable && !requested_.format.empty())
            throw mirror_refusal(contents_text() +
                                 ", and --format never erases a disk. To use that filesystem, leave out --format");
        if (!contents.empty() && !is_usable)
            throw mirror_refusal(contents_text() +
                                 ". Give a blank disk or partition, or one with ext4, xfs or ext3. This command never erases data");
        if (contents.empty()) means_.new_uuid = random_filesystem_uuid();
        filesystem_.options = requested_.mount_options;
        for (procedures::SharedDisk const* const disk : {&means_.source, &means_.target})
            if (filesystem_.options.empty()) filesystem_.options = disk->options;
        if (requested_.quota) require_quotas(pair_, filesystem_.type);
    }

    void choose_protection() {
        std::string const& unreservable =
            means_.source.reservation_obstacle.empty() ? means_.target.reservation_obstacle : means_.source.reservation_obstacle;
        auto const has_fence = [this](NodeIndex node) { return std::ranges::count(spec_.fences, node, &FenceSpec::node) > 0; };
        bool const can_fence = has_fence(NodeIndex::a) && has_fence(NodeIndex::b);
        protection_ = requested_.protection;
        if (protection_ == "reservation" && !unreservable.empty()) throw mirror_refusal(unreservable + ". Leave out --protection");
        if (protection_ == "fence" && !can_fence) throw mirror_refusal("--protection fence needs a fence device for each node");
        if (protection_.empty()) protection_ = unreservable.empty() ? "reservation" : can_fence ? "fence" : "permit";
        if (protection_ == "reservation") {
            means_.trial_key = 0x7e57'0000'0000'0000U | std::random_device("/dev/urandom")();
            protection_text_ = "The disk is protected by a SCSI reservation: after a takeover, it rejects the other node's writes.";
        } else if (protection_ == "fence") {
            protection_text_ = "The disk is protected by fencing: a takeover waits until the lost node is switched off.";
        } else {
            protection_text_ =
                "Only the permit protects the disk: a node stops writing by itself before the other takes over. If a whole machine "
                "is "
                "paused and then resumes, both can write, and damage the filesystem.";
        }
        if (requested_.protection.empty() && !unreservable.empty())
            protection_text_ += fmt::format(" Nothing stronger works, because {}{}.", unreservable,
                                            can_fence ? "" : ", and the cluster has no fence devices");
    }

    void write_configuration() {
        if (!outer_.group.empty() && !requested_.group.empty() && requested_.group != outer_.group)
            throw mirror_refusal(
                fmt::format("{} is on {}, so it must be in the group {}", filesystem_.mount, outer_.resource, outer_.group));
        editing::Addition addition;
        addition.kind = editing::Addition::Kind::filesystem;
        addition.subject = filesystem_.mount;
        addition.group = outer_.group.empty() ? requested_.group : outer_.group;
        addition.depends = outer_.resource;
        addition.preferred = plan_.source;
        addition.attributes = {{"device", filesystem_.device}, {"type", filesystem_.type}};
        if (!filesystem_.options.empty()) addition.attributes.emplace_back("options", filesystem_.options);
        if (requested_.quota) addition.attributes.emplace_back("quota", "yes");
        addition.disk = {{"device", filesystem_.device},
                         {"uuid", means_.new_uuid.empty() ? means_.source.uuid : means_.new_uuid},
                         {"protection", protection_}};
        auto edit = editing::with_addition(survey_.active.xml, spec_, addition);
        if (!edit) throw mirror_refusal(edit.error());
        edit_ = std::move(*edit);
        CheckedFile const file = checked_text(edit_.xml, "the new configuration", MachineChecks::skipped);
        means_.active = survey_.active.xml;
        means_.proposed = edit_.xml = file.xml;
        plan_.proposed = procedures::configuration_digest(edit_.xml);
        for (ResourceSpec const& resource : find_group(file.spec, edit_.group)->resources)
            if (find_by_name(spec_, resource.name).resource == nullptr) plan_.resources.push_back(resource.name);
    }

    std::string future_owner() const {
        auto const group = std::ranges::find(survey_.status.groups, edit_.group, &GroupStatus::name);
        if (group == survey_.status.groups.end())
            return survey_.status.nodes[at(survey_.status.self)].paused ? plan_.target : plan_.source;
        if (!group->wanted_online || group->maintenance_until != 0 || !group->owner)
            throw mirror_refusal(
                fmt::format("the group {} is offline or in maintenance. Change that, or choose another --group", group->name));
        return survey_.name(*group->owner);
    }

    void check_mount_points() {
        std::string const owner = future_owner();
        if (owner != plan_.source && (means_.source.is_mounted || !outer_.group.empty()))
            throw mirror_refusal(fmt::format("the group {} would mount {} on {}. {}", edit_.group, filesystem_.mount, owner,
                                             outer_.group.empty() ? "First move the group to this node, or unmount the filesystem"
                                                                  : "Run this command on that node"));
        for (auto const& node : pair_.nodes) {
            if (!outer_.group.empty() && node->name != owner) continue;
            std::string const obstacle = pair_.obstacle_to([&] {
                if (!node->perform(procedures::ExamineMountPoint{filesystem_.mount}))
                    means_.lacking_mount_point.push_back(node->name);
            });
            if (!obstacle.empty()) throw mirror_refusal(obstacle);
        }
    }

    void show(procedures::Procedure const& procedure) {
        pair_.say(contents_text() + ".");
        pair_.list(changes_of(procedure));
        show_new_lines(pair_, edit_);
        show_backup_plan(pair_, {{filesystem_.mount}});
        for (std::string const& note : notes_) pair_.warn(note);
        pair_.say(protection_text_);
    }

    void obtain_consent() const {
        if (protection_ != "permit" || !requested_.protection.empty()) return pair_.confirm();
        if (!pair_.dialog.asks())
            throw mirror_refusal("only the permit would protect the disk. To accept that, add --protection permit");
        if (!pair_.dialog.ask_yes_or_no("Accept that risk, and make these changes?"))
            throw Stop{exit_failed, "the command was cancelled"};
    }

    struct OuterMount {
        std::string mount, resource, group;
    };

    DaemonPair& pair_;
    MirrorSurvey const& survey_;
    Spec const& spec_;
    FilesystemOptions const& requested_;
    procedures::FilesystemAddition plan_;
    procedures::DiskMount& filesystem_;
    procedures::FilesystemMeans means_;
    OuterMount outer_;
    std::string protection_, protection_text_;
    editing::Edit edit_;
    procedures::Texts notes_;
};

int add_filesystem(Options const& options, FilesystemOptions const& requested) {
    for (std::string const& path : {requested.device, requested.mount})
        if (!path.starts_with('/') || plain_mount_point(path).empty())
            throw Stop{exit_usage,
                       fmt::format("'{}': expected an absolute path, as in 'add filesystem /dev/sdb --mount /srv/files'", path)};
    if (!requested.format.empty() && requested.format != "ext4" && requested.format != "xfs")
        throw Stop{exit_usage, "--format must be ext4 or xfs"};
    if (std::string const& kind = requested.protection;
        !kind.empty() && kind != "reservation" && kind != "fence" && kind != "permit")
        throw Stop{exit_usage, "--protection must be reservation, fence or permit"};
    DaemonPair pair(options, requested.yes);
    if (!pair.stores_journals())
        throw mirror_refusal("this command needs root on one of the nodes, and both nodes up with this version of clusterd");
    MirrorSurvey const survey = survey_mirrors(pair, requested);
    return FilesystemPlanner(pair, survey, requested).run();
}

}  // namespace

void add_filesystem_addition(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<FilesystemOptions>();
    Syntax const verb = add.add_subcommand("filesystem", "Add a filesystem on a disk that both nodes are connected to");
    verb.add_option("DEVICE", requested->device, "The disk or partition, by any of its names on this node, such as /dev/sdb")
        .required();
    verb.add_option("--mount", requested->mount, "The mount point. It is created unless it exists").required().type_name("PATH");
    verb.add_option("--group", requested->group, "The group. It is created unless it exists").type_name("NAME");
    verb.add_option("--format", requested->format, "Create an ext4 or xfs filesystem. The disk must be blank").type_name("TYPE");
    verb.add_option("--protection", requested->protection, "reservation, fence or permit (default: the strongest that works)")
        .type_name("PROTECTION");
    verb.add_option("--options", requested->mount_options,
                    "The mount options (default: those in /etc/fstab, or of the present mount)")
        .type_name("LIST");
    verb.add_flag("--quota", requested->quota, "Enforce the quotas of users and groups");
    requested->add_flags(verb);
    verb.callback(
        [&options, &chosen, requested] { chosen = [&options, requested] { return add_filesystem(options, *requested); }; });
}

}  // namespace clusterd::tool
