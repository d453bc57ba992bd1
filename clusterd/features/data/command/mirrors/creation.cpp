// `clusterctl add mirror`: checks both disks, builds the mirror, and adds it to the configuration.
#include "clusterd/features/data/command/mirrors/creation.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/backup_plan.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_tools.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "config/edit/finishing.hpp"
#include "config/edit/storage_addition.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <random>
#include <set>
#include <utility>

namespace clusterd::tool {
namespace {

class MirrorCreation {
public:
    MirrorCreation(DaemonPair& pair, MirrorSurvey const& survey, MirrorOptions const& requested)
        : requested_(requested),
          pair_(pair),
          survey_(survey),
          tools_(pair),
          self_(survey_.status.self),
          source_(self_),
          type_(requested.type.empty() ? "ext4" : requested.type) {
        record_.disk = requested.disk;
        record_.peer_disk = requested.peer_disk.empty() ? requested.disk : requested.peer_disk;
        record_.mount = plain_mount_point(requested.mount);
    }

    MirrorPlan plan() {
        if (survey_.status.confirm_until != 0)
            throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
        choose_identity();
        choose_link();
        if (record_.file_bytes) record_.sector_bytes = small_sector_bytes;
        for (NodeIndex const node : {self_, other(self_)}) inspect(node);
        if (std::max(disks_[0].sector_bytes, disks_[1].sector_bytes) != small_sector_bytes) record_.sector_bytes.reset();
        check_contents();
        if (requested_.volume_bytes == 0)
            require_encrypted_places(pair_, survey_.name(self_), {{record_.disk, {}, {record_.peer_disk}}});
        if (requested_.quota) require_quotas(pair_, type_);
        choose_size();
        write_configuration();
        procedures::MirrorAddition const addition{record_.name,
                                                  record_.id,
                                                  record_.mount,
                                                  survey_.name(source_),
                                                  survey_.name(other(source_)),
                                                  {added_.begin(), added_.end()},
                                                  survey_.status.origin.revision,
                                                  procedures::configuration_digest(edit_.xml),
                                                  pair_.options.timeout};
        MirrorPlan planned{record_, bytes_, group_, filesystem_, edit_, addition, mirror_procedure(addition, means())};
        tools_.add_step_to(planned.procedure);
        return planned;
    }

private:
    MirrorRecord record_of(NodeIndex node) const { return node == self_ ? record_ : record_.for_peer(); }
    bool keeps(NodeIndex node) const { return requested_.keep_data && node == self_; }
    bool must_shrink() const { return requested_.keep_data && disks_[at(self_)].filesystem_bytes > bytes_; }
    std::string describe(NodeIndex node) const {
        return disk_contents_text(record_of(node).disk, survey_.name(node), disks_[at(node)]);
    }

    void choose_identity() {
        std::string const stem = requested_.name.empty() ? editing::name_for_directory(record_.mount) : requested_.name;
        std::array const seen{pair_.node(survey_.name(self_)).perform(procedures::ReadMirror{stem}),
                              pair_.node(survey_.name(other(self_))).perform(procedures::ReadMirror{stem})};
        if ((seen[0].record || seen[1].record) && requested_.volume_bytes == 0 &&
            group_of_mirror(survey_.active.spec, stem) == nullptr)
            throw mirror_refusal(fmt::format(
                "an earlier mirror named {0} still has its disks. Run 'clusterctl mirror release {0}', or choose another --name",
                stem));
        auto const is_used = [&](auto list, auto const& value) {
            return std::ranges::count(seen[0].*list, value) + std::ranges::count(seen[1].*list, value) > 0;
        };
        // The mark on an outdated copy outlives its mirror, and would apply to a new mirror of that name.
        auto const is_taken = [&](std::string const& name) {
            return name == "all" || is_used(&MirrorReply::used_names, name) || survey_.status.old_copies.contains(name) ||
                   group_of_mirror(survey_.active.spec, name) != nullptr;
        };
        record_.name = stem;
        for (int suffix = 2; is_taken(record_.name); ++suffix) record_.name = fmt::format("{}-{}", stem, suffix);
        if (requested_.volume_bytes != 0) record_.keep_in(requested_.place, requested_.volume_bytes);
        while (is_used(&MirrorReply::used_numbers, record_.number)) ++record_.number;
        if (is_used(&MirrorReply::used_ports, requested_.port))
            throw mirror_refusal("another mirror uses that port. Choose another --port");
        record_.port = static_cast<std::uint16_t>(requested_.port == 0 ? first_mirror_port : requested_.port);
        while (is_used(&MirrorReply::used_ports, record_.port)) ++record_.port;
        std::random_device random("/dev/urandom");
        record_.id = fmt::format("{:08x}{:08x}", random(), random());
        record_.secret = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
    }

    void choose_link() {
        auto const& nodes = survey_.active.spec.nodes;
        for (std::size_t index = 0; index < nodes[0].links.size(); ++index) {
            record_.link = {nodes[at(self_)].links.at(index).address, nodes[at(other(self_))].links.at(index).address};
            if (requested_.link.empty() || requested_.link == record_.link.own || requested_.link == record_.link.peer)
                return require_encryption(pair_, survey_.active.spec,
                                          {.link = static_cast<std::uint16_t>(index), .is_mirror = true});
        }
        throw mirror_refusal(requested_.link + " is not the address of a link. 'clusterctl show config' lists the links");
    }

    void inspect(NodeIndex node) {
        bool const needs_mkfs = !requested_.keep_data && !(type_ == "ext4" && tools_.installs(survey_.name(node), "e2fsprogs"));
        disks_[at(node)] =
            pair_.node(survey_.name(node)).perform(procedures::InspectMirrorDisk{record_of(node), needs_mkfs ? type_ : ""});
    }

    void check_contents() {
        if (requested_.keep_data) {
            if (requested_.may_erase(survey_.name(self_)))
                throw Stop{exit_usage,
                           fmt::format("--keep-data keeps the disk of {0}, and --erase {0} would destroy it. Give only one of them",
                                       survey_.name(self_))};
            if (disks_[at(self_)].filesystem_bytes <= 0)
                throw mirror_refusal(describe(self_) +
                                     ". --keep-data needs an ext3, ext4 or xfs filesystem, and nothing else, on the disk of the "
                                     "node where you run the command");
            type_ = disks_[at(self_)].contents.at(0);
        }
        std::vector<std::string> objections;
        for (NodeIndex const node : {self_, other(self_)}) {
            if (disks_[at(node)].contents.empty() || keeps(node) || requested_.may_erase(survey_.name(node))) continue;
            if (requested_.volume_bytes != 0) throw mirror_refusal(describe(node) + ". Remove it, or choose another place");
            objections.push_back(describe(node) + ".");
            if (disks_[at(node)].filesystem_bytes > 0 && !requested_.keep_data)
                objections.push_back(
                    fmt::format("  To keep that data and mirror it, run the command on {} with --keep-data.", survey_.name(node)));
            objections.push_back(fmt::format("  To destroy that data, add --erase {}.", survey_.name(node)));
        }
        if (!objections.empty()) throw mirror_refusal(fmt::format("{}", fmt::join(objections, "\n")));
    }

    void choose_size() {
        MirrorDisk const& own = disks_[at(self_)];
        MirrorDisk const& peer = disks_[at(other(self_))];
        if (own.sector_bytes != peer.sector_bytes && !record_.file_bytes)
            throw mirror_refusal(fmt::format("the disks have sectors of {} and {} bytes. Choose disks with the same sector size",
                                             own.sector_bytes, peer.sector_bytes));
        bytes_ = mirror_capacity(std::min(own.bytes, peer.bytes));
        if (!must_shrink()) return;
        if (peer.bytes < own.filesystem_bytes)
            throw mirror_refusal(
                fmt::format("the filesystem has {} bytes, but the disk of {} has only {}. Choose a larger --peer-disk",
                            own.filesystem_bytes, survey_.name(other(self_)), peer.bytes));
        if (type_ == "xfs")
            throw mirror_refusal(
                fmt::format("DRBD needs room behind the filesystem, and xfs cannot shrink. Enlarge both disks by {}",
                            disk_size_text(own.filesystem_bytes - bytes_ + (1 << 20))));
    }

    // The <data> that will use the volume comes later, so advice on this configuration would mislead.
    CheckedFile place_volume() {
        edit_.notes.clear();
        if (find_group(survey_.active.spec, edit_.group) != nullptr)
            edit_.xml = procedures::value_or_stop(
                editing::with_storage_lines(editing::without_overlap(survey_.active.xml, edit_.group), edit_.group, edit_.added),
                exit_refused);
        for (Problem const& problem : parse_config(edit_.xml, "the new configuration").problems)
            if (!problem.warning) throw mirror_refusal(problem.message);
        return parsed_configuration(edit_.xml);
    }

    void write_configuration() {
        editing::Addition addition;
        addition.kind = editing::Addition::Kind::mirror;
        addition.subject = record_.mount;
        addition.group = requested_.group;
        addition.attributes = {{"device", fmt::format("/dev/drbd{}", record_.number)}, {"type", type_}};
        // ext4 would zero its inode tables in the background, and thereby punch holes into the files.
        if (record_.file_bytes) addition.attributes.emplace_back("options", "noinit_itable");
        if (requested_.quota) addition.attributes.emplace_back("quota", "yes");
        if (record_.can_be_enlarged()) addition.disk = {{"grow", requested_.grows ? "yes" : "no"}};
        addition.drbd = record_.name;
        addition.preferred = survey_.name(self_);
        auto edit = editing::with_addition(survey_.active.xml, survey_.active.spec, addition);
        if (!edit) throw mirror_refusal(edit.error());
        edit_ = std::move(*edit);
        CheckedFile const file = requested_.volume_bytes != 0
                                     ? place_volume()
                                     : checked_text(edit_.xml, "the new configuration", MachineChecks::skipped);
        edit_.xml = file.xml;
        GroupSpec const* const group = group_of_mirror(file.spec, record_.name);
        if (group == nullptr) throw mirror_refusal("the cluster already has a filesystem on " + record_.mount);
        group_ = group->name;
        for (ResourceSpec const& resource : group->resources) {
            added_.insert(resource.name);
            if (resource.type == "filesystem" && resource.attributes.at("mount") == record_.mount) filesystem_ = resource.name;
        }
        new_dependents_ = with_dependents(*group, filesystem_);
        new_dependents_.erase(filesystem_);
        for (GroupStatus const& running : survey_.status.groups) {
            if (running.name != group_) continue;
            if (!running.wanted_online || running.maintenance_until != 0)
                throw mirror_refusal(
                    fmt::format("the group {} is offline or in maintenance. Change that, or choose another --group", group_));
            source_ = running.owner.value_or(self_);
            for (ResourceStatus const& resource : running.resources) added_.erase(resource.name);
        }
        if (requested_.keep_data && source_ != self_)
            throw mirror_refusal(fmt::format("the data is on {0}, but the group {1} is not. First run 'clusterctl move {1} {0}'",
                                             survey_.name(self_), group_));
    }

    procedures::PrepareMirror half_of(NodeIndex node) const {
        return {record_of(node), keeps(node) ? MirrorOverwrite::metadata : MirrorOverwrite::everything,
                disks_[at(node)].fingerprint, node == source_ && !keeps(node) ? type_ : "", bytes_};
    }

    std::string fate_of(NodeIndex node) const {
        std::string fate = node == source_ ? fmt::format("gets a new {} filesystem", type_) : "receives a copy";
        if (!disks_[at(node)].contents.empty()) fate.insert(0, "is ERASED, and ");
        return fmt::format("{}. It {}.", describe(node), keeps(node) ? "keeps its data" : fate);
    }

    procedures::MirrorMeans means() const {
        procedures::MirrorMeans means{.source = half_of(source_),
                                      .target = half_of(other(source_)),
                                      .shrinks_by = must_shrink() ? disks_[at(self_)].filesystem_bytes - bytes_ : 0,
                                      .active = survey_.active.xml,
                                      .proposed = edit_.xml};
        if (record_.file_bytes) {
            means.filesystem = std::exchange(means.source.filesystem, "");
            means.source_change = fmt::format("Reserve {} on each node in the file {}. 'clusterctl grow' can enlarge it later.",
                                              disk_size_text(*record_.file_bytes), record_.disk);
        } else if (record_.volume_bytes) {
            means.source_change = fmt::format("Create the logical volume {} with {} on each node.", record_.disk,
                                              disk_size_text(*record_.volume_bytes));
        } else {
            means.source_change = fate_of(source_);
            means.target_change = fate_of(other(source_));
        }
        if (requested_.volume_bytes == 0) return means;
        means.link_change = (record_.file_bytes ? "Mirror the files. "
                                                : "Mirror them. The group cannot fail over until DRBD has copied every block. ") +
                            mirror_link_text(record_);
        if (!new_dependents_.empty())
            means.link_change += fmt::format(" This restarts {}, because the group has order=\"listed\".", listed(new_dependents_));
        return means;
    }

    MirrorOptions const& requested_;
    DaemonPair& pair_;
    MirrorSurvey const& survey_;
    MirrorTools const tools_;
    NodeIndex const self_;
    NodeIndex source_;  // The first synchronisation copies from this node.
    std::string type_;
    MirrorRecord record_;  // This node's.
    std::array<MirrorDisk, 2> disks_;
    std::int64_t bytes_ = 0;
    editing::Edit edit_;
    std::string group_;
    std::string filesystem_;
    std::set<std::string> added_;
    std::set<std::string> new_dependents_;
};

bool mirror_exists_already(DaemonPair& pair, MirrorSurvey const& survey, MirrorOptions const& requested) {
    for (GroupSpec const& group : survey.active.spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.mirrored) continue;
            auto const known = pair.nodes[0]->perform(procedures::ReadMirror{resource.attributes.at("drbd")}).record;
            if (!known || known->mount != plain_mount_point(requested.mount)) continue;
            if (known->disk == requested.disk &&
                known->peer_disk == (requested.peer_disk.empty() ? requested.disk : requested.peer_disk))
                return true;
            throw mirror_refusal(fmt::format("{} is already on the mirror {}. To replace a disk, use 'clusterctl mirror restore'",
                                             known->mount, known->name));
        }
    return false;
}

void show_mirror_plan(DaemonPair& pair, MirrorPlan const& plan) {
    pair.say(
        fmt::format("The mirror {} will have {}. {}", plan.record.name, disk_size_text(plan.bytes), mirror_link_text(plan.record)));
    pair.list(changes_of(plan.procedure));
    show_new_lines(pair, plan.edit);
    show_backup_plan(pair, {{plan.record.mount}});
}

int create_mirror(Options const& options, MirrorOptions const& requested) {
    for (std::string const& path :
         {requested.disk, requested.mount, requested.peer_disk.empty() ? requested.disk : requested.peer_disk})
        if (!path.starts_with('/') || path.size() < 2)
            throw Stop{exit_usage,
                       fmt::format("'{}': expected an absolute path, as in 'add mirror /dev/vdb --mount /srv/files'", path)};
    if (!requested.type.empty() && requested.type != "ext4" && requested.type != "xfs")
        throw Stop{exit_usage, "--type must be ext4 or xfs"};
    if (auto const wrong = check_name(requested.name); wrong && !requested.name.empty())
        throw Stop{exit_usage, "--name: " + wrong->message};
    DaemonPair pair(options, requested.yes);
    MirrorSurvey const survey = survey_mirrors(pair, requested);
    if (survey.completed && survey.completed->kind == "add mirror")
        await_mount(pair, procedures::unpack<procedures::MirrorAddition>(survey.completed->plan).resources, options.timeout);
    if (mirror_exists_already(pair, survey, requested))
        return pair.finish(plain_mount_point(requested.mount) + " is already on this mirror. Nothing to do.");
    MirrorPlan plan = plan_mirror(pair, survey, requested);
    MirrorTools(pair).require_installable(pair);
    show_mirror_plan(pair, plan);
    if (requested.dry_run) return pair.finish_dry_run(plan.procedure, {{"xml", plan.edit.xml}});
    pair.confirm();
    run_procedure(pair, plan.procedure);
    // The procedure has waited, but it also keeps a mirror that is not mounted in time.
    return pair.finish(
        fmt::format("{} is mounted on {}. The group {} can fail over when the first synchronisation has finished; 'clusterctl "
                    "status' shows the progress.",
                    plan.record.mount, await_mount(pair, plan.addition.resources, {}), plan.group));
}

}  // namespace

std::string plain_mount_point(std::string const& path) {
    return std::string(trim_end(std::filesystem::path(path).lexically_normal().string(), "/"));
}

std::string mirror_link_text(MirrorRecord const& record) {
    return fmt::format("DRBD uses TCP port {} between {} and {}, encrypted unless that link is private.", record.port,
                       record.link.own, record.link.peer);
}

void show_new_lines(DaemonPair& pair, editing::Edit const& edit) {
    pair.say("New lines in the configuration:");
    for (std::string const& line : edit.added)
        pair.dialog.print((line.starts_with('\t') ? "    " + line.substr(1) : "  " + line) + "\n");
    pair.dialog.print("\n");
    for (std::string const& note : edit.notes) pair.say(note);
    if (auto const planned = parse_config(edit.xml, "the new configuration").spec)
        pair.dialog.print(
            changed_verdicts_text(parsed_configuration(pair.nodes[0]->configuration()).spec, *planned, {}, stdout_paint()));
}

MirrorPlan plan_mirror(DaemonPair& pair, MirrorSurvey const& survey, MirrorOptions const& requested) {
    return MirrorCreation(pair, survey, requested).plan();
}

void add_mirror_creation(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<MirrorOptions>();
    Syntax const verb = add.add_subcommand("mirror", "Add a filesystem that DRBD mirrors between a spare disk in each node");
    verb.add_option("DISK", requested->disk, "The disk, partition or logical volume, such as /dev/vdb").required();
    verb.add_option("--mount", requested->mount, "The mount point. It is created unless it exists").required().type_name("PATH");
    verb.add_option("--peer-disk", requested->peer_disk, "The other node's disk (default: the same path)").type_name("PATH");
    auto const keep = verb.add_flag("--keep-data", requested->keep_data,
                                    "Keep the filesystem on this node's disk, and copy it to the other node");
    requested->add_erase_option(verb);
    verb.add_option("--type", requested->type, "The new filesystem: ext4 (default) or xfs").type_name("NAME").excludes(keep);
    verb.add_option("--group", requested->group, "The group. It is created unless it exists").type_name("NAME");
    verb.add_option("--name", requested->name, "The mirror's name (default: the last part of the mount point)").type_name("NAME");
    verb.add_option("--link", requested->link, "An address of the link that carries the data (default: the first link)")
        .type_name("ADDRESS");
    verb.add_option("--port", requested->port, "DRBD's TCP port (default: the first unused port from 7789)")
        .type_name("PORT")
        .range(1, 65535);
    verb.add_flag("--quota", requested->quota, "Enforce the quotas of users and groups");
    requested->add_flags(verb);
    verb.callback(
        [&options, &chosen, requested] { chosen = [&options, requested] { return create_mirror(options, *requested); }; });
}

}  // namespace clusterd::tool
