// `clusterctl add mirror`: checks both disks, builds the mirror, and adds it to the configuration.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_commands.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_pair.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <random>
#include <set>
#include <thread>

namespace clusterd::tool {
namespace {

struct MirrorWishes : MirrorConsent {
    std::string disk;
    std::string peer_disk;
    std::string mount;
    std::string type;
    std::string group;
    std::string name;
    std::string link;
    int port = 0;
    bool keep_data = false;
};

class MirrorCreation {
public:
    MirrorCreation(Options const& options, MirrorWishes const& wishes)
        : options_(options),
          wishes_(wishes),
          pair_(options, wishes),
          self_(pair_.status().self),
          source_(self_),
          type_(wishes.type.empty() ? "ext4" : wishes.type) {
        record_.disk = wishes.disk;
        record_.peer_disk = wishes.peer_disk.empty() ? wishes.disk : wishes.peer_disk;
        record_.mount = trim_end(std::filesystem::path(wishes.mount).lexically_normal().string(), "/");
    }

    int run() {
        if (exists_already()) return pair_.finish(record_.mount + " is already on this mirror. Nothing to do.");
        if (pair_.status().confirm_until != 0)
            throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
        choose_identity();
        choose_link();
        for (NodeIndex const node : {self_, other(self_)}) inspect(node);
        check_contents();
        choose_size();
        write_configuration();
        show_plan();
        if (wishes_.dry_run && options_.json) {
            fmt::print("{{\"xml\":{}}}\n", json_text(edit_.xml));
            return exit_done;
        }
        if (pair_.may_proceed()) build_or_undo();
        return pair_.finish(
            fmt::format("{} is mounted on {}. The group {} can fail over when the first synchronisation has finished; 'clusterctl "
                        "status' shows the progress.",
                        record_.mount, pair_.name(source_), group_));
    }

private:
    MirrorRecord record_of(NodeIndex node) const { return node == self_ ? record_ : record_.for_peer(); }
    bool keeps(NodeIndex node) const { return wishes_.keep_data && node == self_; }
    bool must_shrink() const { return wishes_.keep_data && disks_[at(self_)].filesystem_bytes > bytes_; }
    MirrorOverwrite overwrite_on(NodeIndex node) const {
        return keeps(node) ? MirrorOverwrite::metadata : MirrorOverwrite::everything;
    }
    std::string describe(NodeIndex node) const {
        return disk_contents_text(record_of(node).disk, pair_.name(node), disks_[at(node)]);
    }

    bool exists_already() const {
        for (GroupSpec const& group : pair_.spec().groups)
            for (ResourceSpec const& resource : group.resources) {
                if (!resource.traits.mirrored) continue;
                auto const known = pair_.look(self_, resource.attributes.at("drbd")).record;
                if (!known || known->mount != record_.mount) continue;
                if (known->disk == record_.disk && known->peer_disk == record_.peer_disk) return true;
                throw mirror_refusal(
                    fmt::format("{} is already on the mirror {}. To replace a disk, use 'clusterctl mirror restore'", record_.mount,
                                known->name));
            }
        return false;
    }

    void choose_identity() {
        std::string const stem = wishes_.name.empty() ? editing::name_for_directory(record_.mount) : wishes_.name;
        std::array const seen{pair_.look(self_, stem), pair_.look(other(self_), stem)};
        if ((seen[0].record || seen[1].record) && group_of_mirror(pair_.spec(), stem) == nullptr)
            throw mirror_refusal(fmt::format(
                "an earlier mirror named {0} still has its disks. Run 'clusterctl mirror release {0}', or choose another --name",
                stem));
        auto const is_used = [&](auto list, auto const& value) {
            return std::ranges::count(seen[0].*list, value) + std::ranges::count(seen[1].*list, value) > 0;
        };
        // The mark on an outdated copy outlives its mirror, and would apply to a new mirror of that name.
        auto const is_taken = [&](std::string const& name) {
            return name == "all" || is_used(&MirrorReply::used_names, name) || pair_.status().old_copies.contains(name) ||
                   group_of_mirror(pair_.spec(), name) != nullptr;
        };
        record_.name = stem;
        for (int suffix = 2; is_taken(record_.name); ++suffix) record_.name = fmt::format("{}-{}", stem, suffix);
        while (is_used(&MirrorReply::used_numbers, record_.number)) ++record_.number;
        if (is_used(&MirrorReply::used_ports, wishes_.port))
            throw mirror_refusal("another mirror uses that port. Choose another --port");
        record_.port = static_cast<std::uint16_t>(wishes_.port == 0 ? 7789 : wishes_.port);
        while (is_used(&MirrorReply::used_ports, record_.port)) ++record_.port;
        std::random_device random("/dev/urandom");
        record_.id = fmt::format("{:08x}{:08x}", random(), random());
        record_.secret = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
    }

    void choose_link() {
        auto const& nodes = pair_.spec().nodes;
        for (std::size_t index = 0; index < nodes[0].links.size(); ++index) {
            record_.link = {nodes[at(self_)].links.at(index).address, nodes[at(other(self_))].links.at(index).address};
            if (wishes_.link.empty() || wishes_.link == record_.link.own || wishes_.link == record_.link.peer) return;
        }
        throw mirror_refusal(wishes_.link + " is not the address of a link. 'clusterctl show config' lists the links");
    }

    void inspect(NodeIndex node) {
        disks_[at(node)] =
            pair_
                .perform(node,
                         {.step = MirrorStep::inspect, .record = record_of(node), .filesystem = wishes_.keep_data ? "" : type_})
                .disk;
    }

    void check_contents() {
        if (wishes_.keep_data) {
            if (pair_.may_erase(self_))
                throw Stop{exit_usage,
                           fmt::format("--keep-data keeps the disk of {0}, and --erase {0} would destroy it. Give only one of them",
                                       pair_.name(self_))};
            if (disks_[at(self_)].filesystem_bytes <= 0)
                throw mirror_refusal(describe(self_) +
                                     ". --keep-data needs an ext3, ext4 or xfs filesystem, and nothing else, on the disk of the "
                                     "node where you run the command");
            type_ = disks_[at(self_)].contents.at(0);
        }
        std::vector<std::string> objections;
        for (NodeIndex const node : {self_, other(self_)}) {
            if (disks_[at(node)].contents.empty() || keeps(node) || pair_.may_erase(node)) continue;
            objections.push_back(describe(node) + ".");
            if (disks_[at(node)].filesystem_bytes > 0 && !wishes_.keep_data)
                objections.push_back(
                    fmt::format("  To keep that data and mirror it, run the command on {} with --keep-data.", pair_.name(node)));
            objections.push_back(fmt::format("  To destroy that data, add --erase {}.", pair_.name(node)));
        }
        if (!objections.empty()) throw mirror_refusal(fmt::format("{}", fmt::join(objections, "\n")));
    }

    void choose_size() {
        MirrorDisk const& own = disks_[at(self_)];
        MirrorDisk const& peer = disks_[at(other(self_))];
        if (own.sector_bytes != peer.sector_bytes)
            throw mirror_refusal(fmt::format("the disks have sectors of {} and {} bytes. Choose disks with the same sector size",
                                             own.sector_bytes, peer.sector_bytes));
        bytes_ = mirror_capacity(std::min(own.bytes, peer.bytes));
        if (!must_shrink()) return;
        if (peer.bytes < own.filesystem_bytes)
            throw mirror_refusal(
                fmt::format("the filesystem has {} bytes, but the disk of {} has only {}. Choose a larger --peer-disk",
                            own.filesystem_bytes, pair_.name(other(self_)), peer.bytes));
        if (type_ == "xfs")
            throw mirror_refusal(
                fmt::format("DRBD needs room behind the filesystem, and xfs cannot shrink. Enlarge both disks by {}",
                            disk_size_text(own.filesystem_bytes - bytes_ + (1 << 20))));
    }

    void write_configuration() {
        editing::Addition addition;
        addition.kind = editing::Addition::Kind::mirror;
        addition.subject = record_.mount;
        addition.group = wishes_.group;
        addition.attributes = {{"device", fmt::format("/dev/drbd{}", record_.number)}, {"type", type_}};
        addition.drbd = record_.name;
        addition.preferred = pair_.name(self_);
        auto edit = editing::with_addition(pair_.xml(), pair_.spec(), addition);
        if (!edit) throw mirror_refusal(edit.error());
        edit_ = std::move(*edit);
        CheckedFile const file = checked_text(edit_.xml, "the new configuration", MachineChecks::skipped);
        edit_.xml = file.xml;
        GroupSpec const* const group = group_of_mirror(file.spec, record_.name);
        if (group == nullptr) throw mirror_refusal("the cluster already has a filesystem on " + record_.mount);
        group_ = group->name;
        for (ResourceSpec const& resource : group->resources) added_.insert(resource.name);
        for (GroupStatus const& running : pair_.status().groups) {
            if (running.name != group_) continue;
            if (!running.wanted_online || running.maintenance_until != 0)
                throw mirror_refusal(
                    fmt::format("the group {} is offline or in maintenance. Change that, or choose another --group", group_));
            source_ = running.owner.value_or(self_);
            for (ResourceStatus const& resource : running.resources) added_.erase(resource.name);
        }
        if (wishes_.keep_data && source_ != self_)
            throw mirror_refusal(fmt::format("the data is on {0}, but the group {1} is not. First run 'clusterctl move {1} {0}'",
                                             pair_.name(self_), group_));
    }

    void show_plan() const {
        pair_.say(fmt::format("The mirror {} will have {}, and use TCP port {} between {} and {}.", record_.name,
                              disk_size_text(bytes_), record_.port, record_.link.own, record_.link.peer));
        for (NodeIndex const node : {source_, other(source_)}) {
            std::string fate = node == source_ ? fmt::format("gets a new {} filesystem", type_) : "receives a copy";
            if (!disks_[at(node)].contents.empty()) fate.insert(0, "is ERASED, and ");
            pair_.say(fmt::format("  {}. It {}.", describe(node), keeps(node) ? "keeps its data" : fate));
        }
        if (must_shrink())
            pair_.say(
                fmt::format("  The filesystem is checked, and shrinks by {} KiB to make room for DRBD. A power cut during that "
                            "step can damage it.",
                            (disks_[at(self_)].filesystem_bytes - bytes_) / 1024));
        pair_.say("");
        pair_.say("New lines in the configuration:");
        for (std::string const& line : edit_.added) pair_.say(line.starts_with('\t') ? "    " + line.substr(1) : "  " + line);
        pair_.say("");
        for (std::string const& note : edit_.notes) pair_.say(note);
    }

    // These programs run here and in their own process group, because neither a job's time limit nor Ctrl-C may end them.
    void shrink() {
        auto const run_to_end = [](std::vector<std::string> const& argv, int worst_code) {
            auto const done = os::run_child({.argv = argv, .own_process_group = true}, {.timeout = std::chrono::hours(1000)});
            if (!done || done->status.code < 0 || done->status.code > worst_code)
                throw Stop{exit_failed,
                           fmt::format("'{}' failed: {}", fmt::join(argv, " "), trim(done ? done->output : done.error()))};
        };
        pair_.say("Checking and shrinking the filesystem");
        run_to_end({"/sbin/e2fsck", "-f", "-p", record_.disk}, 1);
        run_to_end({"/sbin/resize2fs", record_.disk, fmt::format("{}K", bytes_ / 1024)}, 0);
        inspect(self_);
    }

    void apply(std::string const& from, std::string const& to) const {
        Command command;
        command.verb = Verb::apply;
        command.config = unread_config(to);
        command.base = hash_config(from);
        Daemon daemon(options_.socket);
        await_outcome(daemon, options_, submit(daemon, options_, std::move(command)));
    }

    void build() {
        if (must_shrink()) shrink();
        // The source comes first. If both nodes see one shared disk, the other node then finds it changed, and does not erase it.
        for (NodeIndex const node : {source_, other(source_)}) {
            pair_.say(fmt::format("Preparing {} on {}", record_of(node).disk, pair_.name(node)));
            touched_.insert(touched_.begin(), node);
            pair_.perform(node, {.step = MirrorStep::prepare,
                                 .record = record_of(node),
                                 .overwrite = overwrite_on(node),
                                 .fingerprint = disks_[at(node)].fingerprint,
                                 .filesystem = node == source_ && !keeps(node) ? type_ : "",
                                 .filesystem_bytes = bytes_});
        }
        pair_.say("Connecting the disks");
        pair_.await_connection(source_, record_);
        pair_.perform(source_, {.step = MirrorStep::make_source, .record = record_of(source_)});
        submitted_ = true;
        apply(pair_.xml(), edit_.xml);
        await_mount();
    }

    // Whatever the user writes to the mount point before the mount would be hidden, and not mirrored.
    void await_mount() {
        pair_.say("Mounting " + record_.mount);
        auto const deadline = std::chrono::steady_clock::now() + options_.timeout;
        while (!is_mounted()) {
            if (std::chrono::steady_clock::now() > deadline)
                throw Stop{exit_timed_out, "the mirror was added, but is not mounted yet. See 'clusterctl status'"};
            std::this_thread::sleep_for(std::chrono::milliseconds(300));
        }
    }

    bool is_mounted() {
        auto const status = parse_status(Daemon(options_.socket).get("/v1/status"));
        if (!status) return false;
        auto const group = std::ranges::find(status->groups, group_, &GroupStatus::name);
        if (group == status->groups.end()) return false;
        std::size_t online = 0;
        for (ResourceStatus const& resource : group->resources) {
            if (!added_.contains(resource.name)) continue;
            if (resource.report.state == ResourceState::failed)
                throw Stop{exit_failed, fmt::format("{} has failed to start: {}", resource.name, resource.report.message)};
            if (resource.report.state == ResourceState::online) ++online;
        }
        if (online < added_.size()) return false;
        source_ = group->owner.value_or(source_);
        return true;
    }

    void build_or_undo() {
        catch_interrupts({SIGHUP});
        try {
            build();
        } catch (Stop& stop) {
            // After a timeout or Ctrl-C, the cluster goes on applying the configuration.
            if (submitted_ && stop.code != exit_failed && stop.code != exit_refused) throw;
            interrupted = false;
            stop.message += undo();
            throw;
        }
    }

    // Returns further lines for the error message.
    std::string undo() const {
        std::string failures;
        auto const attempt = [&](auto const& action) {
            try {
                action();
            } catch (Stop const& stop) {
                failures += "\nThe undo failed: " + stop.message;
            }
        };
        // Once the configuration has been active, the filesystem may have been mounted and written to.
        bool was_active = submitted_;
        attempt([&] {
            was_active = submitted_ && Daemon(options_.socket).get("/v1/config") == edit_.xml;
            if (was_active) apply(edit_.xml, pair_.xml());
        });
        for (NodeIndex const node : touched_) {
            MirrorOverwrite const overwrite = was_active && node == source_ ? MirrorOverwrite::metadata : overwrite_on(node);
            attempt([&] { pair_.perform(node, {.step = MirrorStep::remove, .record = record_of(node), .overwrite = overwrite}); });
        }
        if (!failures.empty())
            return fmt::format("{}\nWhen both nodes work, run 'clusterctl mirror release {}'.", failures, record_.name);
        std::string const kept = fmt::format(" The filesystem is still on {} on {}.", record_of(source_).disk, pair_.name(source_));
        return "\nThe mirror was removed again." + (wishes_.keep_data || was_active ? kept : "");
    }

    Options const& options_;
    MirrorWishes const& wishes_;
    MirrorPair const pair_;
    NodeIndex const self_;
    NodeIndex source_;  // The first synchronisation copies from this node.
    std::string type_;
    MirrorRecord record_;  // This node's.
    std::array<MirrorDisk, 2> disks_;
    std::int64_t bytes_ = 0;
    editing::Edit edit_;
    std::string group_;
    std::set<std::string> added_;
    std::vector<NodeIndex> touched_;  // In the order of the undo.
    bool submitted_ = false;
};

int create_mirror(Options const& options, MirrorWishes const& wishes) {
    for (std::string const& path : {wishes.disk, wishes.mount, wishes.peer_disk.empty() ? wishes.disk : wishes.peer_disk})
        if (!path.starts_with('/') || path.size() < 2)
            throw Stop{exit_usage,
                       fmt::format("'{}': expected an absolute path, as in 'add mirror /dev/vdb --mount /srv/files'", path)};
    if (!wishes.type.empty() && wishes.type != "ext4" && wishes.type != "xfs") throw Stop{exit_usage, "--type must be ext4 or xfs"};
    if (auto const wrong = check_name(wishes.name); wrong && !wishes.name.empty())
        throw Stop{exit_usage, "--name: " + wrong->message};
    return MirrorCreation(options, wishes).run();
}

}  // namespace

void add_mirror_creation(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const wishes = std::make_shared<MirrorWishes>();
    Syntax const verb = add.add_subcommand("mirror", "Add a filesystem that DRBD mirrors between a spare disk in each node");
    verb.add_option("DISK", wishes->disk, "The disk, partition or logical volume, such as /dev/vdb").required();
    verb.add_option("--mount", wishes->mount, "The mount point. It is created unless it exists").required().type_name("PATH");
    verb.add_option("--peer-disk", wishes->peer_disk, "The other node's disk (default: the same path)").type_name("PATH");
    auto const keep =
        verb.add_flag("--keep-data", wishes->keep_data, "Keep the filesystem on this node's disk, and copy it to the other node");
    wishes->add_erase_option(verb);
    verb.add_option("--type", wishes->type, "The new filesystem: ext4 (default) or xfs").type_name("NAME").excludes(keep);
    verb.add_option("--group", wishes->group, "The group. It is created unless it exists").type_name("NAME");
    verb.add_option("--name", wishes->name, "The mirror's name (default: the last part of the mount point)").type_name("NAME");
    verb.add_option("--link", wishes->link, "An address of the link that carries the data (default: the first link)")
        .type_name("ADDRESS");
    verb.add_option("--port", wishes->port, "DRBD's TCP port (default: the first unused port from 7789)")
        .type_name("PORT")
        .range(1, 65535);
    wishes->add_flags(verb);
    verb.callback([&options, &chosen, wishes] { chosen = [&options, wishes] { return create_mirror(options, *wishes); }; });
}

}  // namespace clusterd::tool
