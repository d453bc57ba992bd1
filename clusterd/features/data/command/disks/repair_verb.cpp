// `clusterctl repair`: checks a filesystem on its owner, while neither node can mount it.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct RepairOptions {
    std::string name;
    bool yes = false, accepts_older = false;
};

class FilesystemRepair {
public:
    FilesystemRepair(Options const& options, RepairOptions const& requested)
        : requested_(requested),
          pair_(options, requested.yes),
          spec_(parsed_configuration(pair_.nodes[0]->configuration()).spec),
          found_(find_by_name(spec_, requested.name)) {}

    int run() {
        if (requested_.accepts_older) return accept_older_disk();
        std::vector<std::string> const argv = checker();
        GroupStatus const before = group_here();
        if (before.maintenance_until != 0)
            throw mirror_refusal(fmt::format("{0} is in maintenance. First run 'clusterctl maintenance off {0}'", before.name));
        pair_.list({fmt::format("Stop {} and what depends on it, and keep {} on this node.", requested_.name, before.name),
                    fmt::format("Run '{}'. It may discard damaged files, or move them to lost+found.", join_words(argv)),
                    "Start those resources again."});
        if (!requested_.yes && !pair_.dialog.asks()) throw mirror_refusal("without a terminal, this command needs --yes");
        pair_.confirm();
        order(Verb::offline, requested_.name);
        order(Verb::maintenance, before.name);
        pair_.ignore_interruptions(true);
        auto const failure = procedures::failure_from([&] { check(argv); });
        order(Verb::maintenance, before.name, false);
        pair_.ignore_interruptions(false);
        if (failure) throw Stop{*failure};
        start_again(before);
        return pair_.finish(requested_.name + " is repaired, and online. Check the application's data, and lost+found.");
    }

private:
    int accept_older_disk() {
        pair_.list({fmt::format("Let {} be served from an older copy of its disk. Clients lose the writes that the copy lacks.",
                                requested_.name)});
        if (!requested_.yes && !pair_.dialog.asks()) throw mirror_refusal("without a terminal, this command needs --yes");
        pair_.confirm();
        Daemon daemon(pair_.options.socket);
        ask_duty(daemon, "disk-positions/accept", JsonObject{{"resource", requested_.name}}.text());
        return pair_.finish("The older disk of " + requested_.name + " is accepted.");
    }

    std::vector<std::string> checker() const {
        if (found_.resource == nullptr || found_.resource->type != "filesystem")
            throw mirror_refusal(requested_.name + " is not a <filesystem>. 'clusterctl show config' lists them");
        std::string const& type = found_.resource->attributes.at("type");
        if (type != "xfs" && !type.starts_with("ext")) throw mirror_refusal("only ext3, ext4 and xfs can be repaired");
        std::string const program = os::program_path(type == "xfs" ? "xfs_repair" : "e2fsck");
        if (program.empty()) throw mirror_refusal(type == "xfs" ? "install xfsprogs first" : "install e2fsprogs first");
        std::string const& device = found_.resource->attributes.at("device");
        if (type == "xfs") return {program, device};
        return {program, requested_.yes ? "-fy" : "-f", device};
    }

    GroupStatus group_here() const {
        Status const status = pair_.nodes[0]->status();
        auto const group = std::ranges::find(status.groups, found_.group->name, &GroupStatus::name);
        if (group == status.groups.end() || !group->wanted_online || !group->owner)
            throw mirror_refusal(fmt::format("its disk is offline. First run 'clusterctl online {}'", found_.group->name));
        if (group->owner != status.self || !is_root_on_a_node(pair_.options))
            throw mirror_refusal("run this command as root on " + status.nodes[at(*group->owner)].name);
        return *group;
    }

    void order(Verb verb, std::string const& target, bool on = true) {
        pair_.give(
            {.id = {}, .verb = verb, .target = target, .to = {}, .user = {}, .on = on, .reason = "repair of " + requested_.name});
    }

    // The group may have moved before its maintenance began. The checkers themselves refuse a mounted device.
    void check(std::vector<std::string> const& argv) const {
        std::set<std::string> const needed = with_dependencies(*found_.group, requested_.name);
        for (ResourceStatus const& each : group_here().resources)
            if (each.name != requested_.name && needed.contains(each.name) && each.report.state != ResourceState::online)
                throw mirror_refusal(fmt::format("{0} is not online. First run 'clusterctl online {0}'", each.name));
        pair_.nodes[0]->perform(procedures::RescanDisk{argv.back(), true});
        std::fflush(nullptr);
        auto child =
            procedures::value_or_stop(os::ChildProcess::start({.argv = argv, .descriptors = {{1, pair_.options.json ? 2 : 1}}}));
        int const code = child.reap().code;
        if (code < 0 || code > (argv[0].ends_with("e2fsck") ? 2 : 0))
            throw Stop{exit_failed, fmt::format("{} has not repaired {}, which stays offline. See its messages above", argv[0],
                                                requested_.name)};
    }

    // What an operator had stopped while the filesystem was online stays offline.
    void start_again(GroupStatus const& before) {
        bool const was_held = std::ranges::find(before.resources, requested_.name, &ResourceStatus::name)->held_offline;
        std::set<std::string> const stopped = with_dependents(*found_.group, requested_.name);
        for (ResourceStatus const& each : before.resources)
            if (stopped.contains(each.name) && (was_held || !each.held_offline)) order(Verb::online, each.name);
    }

    RepairOptions const& requested_;
    DaemonPair pair_;
    Spec const spec_;
    Found const found_;
};

}  // namespace

void add_repair(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<RepairOptions>();
    Syntax const verb = app.add_subcommand("repair", "Stop what uses a damaged filesystem, repair it, and start it again");
    verb.add_option("RESOURCE", requested->name, "The name of a filesystem").required();
    verb.add_flag("--yes", requested->yes, "Do not ask for confirmation, and accept every repair that e2fsck proposes");
    verb.add_flag("--accept-older", requested->accepts_older, "Repair nothing, but serve an older copy of a shared disk");
    verb.callback(
        [&options, &chosen, requested] { chosen = [&options, requested] { return FilesystemRepair(options, *requested).run(); }; });
}

}  // namespace clusterd::tool
