// `clusterctl mirror restore`: gives a node its half of a mirror back, from the other node's record. It never chooses a source.
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "clusterd/features/data/command/mirrors/mirror_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <memory>

namespace clusterd::tool {
namespace {

struct RestoreOptions : MirrorConsent {
    std::string name;
    std::string disk;
};

class MirrorRestore {
public:
    MirrorRestore(DaemonPair& pair, MirrorSurvey const& survey, RestoreOptions const& requested, std::string const& name)
        : pair_(pair), survey_(survey), requested_(requested), name_(name), target_(survey.status.self) {
        for (NodeIndex const node : {target_, other(target_)})
            seen_[at(node)] = pair.node(survey.name(node)).perform(procedures::ReadMirror{name});
        if (has_disk(target_)) target_ = other(target_);
    }

    void run(std::string const& path) const {
        if (has_disk(target_)) return reconnect();
        if (!has_disk(other(target_)))
            throw mirror_refusal(fmt::format("neither node has a disk of the mirror {}. See 'clusterctl status'", name_));
        if (!survivor().record)
            throw mirror_refusal(
                fmt::format("the mirror {0} was configured by hand. Copy its file in /etc/drbd.d to {1}, and run there: drbdadm "
                            "create-md {0} (only for a new disk); drbdadm up {0}",
                            name_, survey_.name(target_)));
        MirrorRecord record = seen_[at(target_)].record.value_or(survivor().record->for_peer());
        if (record.id != survivor().record->id)
            throw mirror_refusal(fmt::format("the nodes have two different mirrors named {}. See /etc/drbd.d", name_));
        record.node_id = survivor().record->for_peer().node_id;
        record.file_bytes = survivor().record->file_bytes;
        if (record.has_own_volume()) record.volume_bytes = std::max(record.volume_bytes, survivor().record->volume_bytes);
        if (record.file_bytes) require_drbd(pair_.node(survey_.name(target_)));
        if (record.file_bytes && !path.empty())
            throw mirror_refusal(fmt::format("the mirror {} is in the file {} on each node. Leave out --disk", name_, record.disk));
        if (!path.empty()) record.disk = path;
        MirrorDisk const disk = inspect(record);
        std::string const described =
            record.file_bytes && disk.contents.empty()
                ? fmt::format("{} ({}) is created on {}", record.disk, disk_size_text(disk.bytes), survey_.name(target_))
                : disk_contents_text(record.disk, survey_.name(target_), disk);
        bool const returns = disk.mirror_id == record.id && !requested_.may_erase(survey_.name(target_));
        if (returns) {
            pair_.say(fmt::format("{}. It belongs to the mirror {}, and keeps its data.", described, name_));
        } else {
            check_survivor();
            check_new_disk(disk, described);
            require_encrypted_places(pair_, survey_.name(other(target_)), {{survivor().record->disk, {}, {record.disk}}});
            pair_.say(fmt::format("{}. It {}receives a copy of the mirror {} from {}.", described,
                                  disk.contents.empty() ? "" : "is ERASED, and ", name_, survey_.name(other(target_))));
        }
        connect(record, procedures::PrepareMirror{record, returns ? MirrorOverwrite::nothing : MirrorOverwrite::everything,
                                                  disk.fingerprint});
    }

private:
    void connect(MirrorRecord const& record, std::optional<procedures::PrepareMirror> const& half) const {
        MirrorTools const tools(pair_);
        if (!tools.notice().empty()) pair_.say(tools.notice());
        if (requested_.dry_run) return;
        pair_.confirm();
        procedures::Procedure procedure = restoration_procedure({name_, survey_.name(target_)}, half);
        tools.add_step_to(procedure);
        run_procedure(pair_, procedure);
        await_mirror_connection(pair_, survey_.name(target_), record, pair_.options.timeout);
    }

    bool has_disk(NodeIndex node) const { return seen_[at(node)].has_disk(); }
    MirrorReply const& survivor() const { return seen_[at(other(target_))]; }
    std::string other_disk_advice() const {
        if (survivor().record->file_bytes) return {};
        return fmt::format("\n  To use another disk: clusterctl mirror restore {} --disk PATH", name_);
    }

    // An earlier attempt may have ended between attaching and connecting. After a split brain, DRBD refuses to connect.
    void reconnect() const {
        pair_.say(fmt::format("The mirror {} has a disk on both nodes.", name_));
        if (survivor().connected || !survivor().record) return;
        pair_.say("The disks will be connected again.");
        connect(*survivor().record, std::nullopt);
    }

    MirrorDisk inspect(MirrorRecord record) const {
        record.mount.clear();  // A package may have put its default files there.
        try {
            return pair_.node(survey_.name(target_)).perform(procedures::InspectMirrorDisk{std::move(record)});
        } catch (Stop& stop) {
            stop.message += other_disk_advice();
            throw;
        }
    }

    void check_survivor() const {
        std::string const& node = survey_.name(other(target_));
        if (survey_.is_outdated(other(target_), name_))
            throw mirror_refusal(
                fmt::format("the copy of {0} on {1} is outdated. Put the old disk of {2} back if you can. Otherwise stop clusterd "
                            "on {2}, run 'clusterctl mirror accept-loss {0}' on {1}, start clusterd again, and repeat this command",
                            name_, node, survey_.name(target_)));
        if (survivor().disk_state != "UpToDate" && survivor().disk_state != "Consistent")
            throw mirror_refusal(fmt::format("the copy of {} on {} is {}, so it cannot be the source. Put the old disk back", name_,
                                             node, survivor().disk_state));
    }

    void check_new_disk(MirrorDisk const& disk, std::string const& described) const {
        if (std::int64_t const missing = survivor().disk.bytes - mirror_capacity(disk.bytes); missing > 0)
            throw mirror_refusal(fmt::format("{}, but is {} KiB too small.{}", described, missing / 1024, other_disk_advice()));
        if (disk.sector_bytes > survivor().disk.sector_bytes)
            throw mirror_refusal(fmt::format("{}, but has larger sectors than the mirror.{}", described, other_disk_advice()));
        if (!disk.contents.empty() && !requested_.may_erase(survey_.name(target_)))
            throw mirror_refusal(fmt::format("{}.\n  To destroy that data, run 'clusterctl mirror restore {}' with --erase {}{}",
                                             described, name_, survey_.name(target_), other_disk_advice()));
    }

    DaemonPair& pair_;
    MirrorSurvey const& survey_;
    RestoreOptions const& requested_;
    std::string const name_;
    NodeIndex target_;
    std::array<MirrorReply, 2> seen_;
};

int restore_mirrors(Options const& options, RestoreOptions const& requested) {
    if (!requested.disk.empty() && !requested.disk.starts_with('/'))
        throw Stop{exit_usage, "--disk needs an absolute path, such as /dev/vdb"};
    DaemonPair pair(options, requested.yes);
    MirrorSurvey const survey = survey_mirrors(pair, requested);
    std::string const wanted = survey.drbd_name(requested.name);
    std::vector<std::string> names;
    for (GroupSpec const& group : survey.active.spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored && (wanted.empty() || wanted == resource.attributes.at("drbd")))
                names.push_back(resource.attributes.at("drbd"));
    if (names.empty()) throw mirror_refusal("the configuration has no such mirror. See 'clusterctl show config'");
    if (names.size() > 1 && (!requested.disk.empty() || !requested.erase.empty()))
        throw Stop{exit_usage, fmt::format("--disk and --erase need the name of one mirror: {}", fmt::join(names, ", "))};
    std::vector<std::string> refusals;
    for (std::string const& name : names) {
        try {
            MirrorRestore(pair, survey, requested, name).run(requested.disk);
        } catch (Stop const& stop) {
            if (stop.code != exit_refused) throw;
            refusals.push_back(stop.message);
        }
    }
    if (!refusals.empty()) throw Stop{exit_refused, fmt::format("{}", fmt::join(refusals, "\n"))};
    return pair.finish(requested.dry_run ? "This was a dry run. Nothing was changed."
                                         : "'clusterctl status' shows whether DRBD is still synchronising.");
}

}  // namespace

void add_mirror_restore(Syntax const& mirror, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<RestoreOptions>();
    Syntax const verb =
        mirror.add_subcommand("restore", "Rebuild the missing half of a mirror after a disk or a node was replaced");
    verb.add_option("NAME", requested->name, "The mirror (default: all mirrors)");
    verb.add_option("--disk", requested->disk, "The new disk (default: the path of the old disk)").type_name("PATH");
    requested->add_erase_option(verb);
    requested->add_flags(verb);
    verb.callback(
        [&options, &chosen, requested] { chosen = [&options, requested] { return restore_mirrors(options, *requested); }; });
}

}  // namespace clusterd::tool
