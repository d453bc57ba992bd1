#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/data/command/copy_effort.hpp"
#include "clusterd/features/data/command/files_verb.hpp"
#include "clusterd/features/data/model/messages/backups.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/features/data/model/messages/shared_disks.hpp"
#include "clusterd/features/databases/command/commands.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"
#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/actions/answers.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "clusterd/wire/actions/packages.hpp"
#include "clusterd/wire/actions/parts.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "clusterd/wire/api.hpp"
#include "config/parse.hpp"

namespace clusterd::tool {

namespace {

using namespace procedures;

template <class Action>
typename Action::Reply ask_procedure_duty(NodeDuties const& duties, Action const& action) {
    return unpack<typename Action::Reply>(duties.perform(packed(action)));
}

void offer_node_actions(Performer& performer, NodeDuties const& duties) {
    performer.delegate<RescanDisk, MeasureMirror, MeasureFilesystem, GrowFilesystem, ExamineSharedDisk, ExamineMountPoint,
                       SetMountPoint, SetFstabLine, SetMounted, FormatDisk, UnformatDisk, WriteDiskToken, HasDiskToken, SetDiskKey,
                       HasDiskKey, RequireQuotas>([duties](PackedAction const& action) { return duties.perform(action); });
    performer.delegate<PreviewContainers, StoreImagePart, LoadImage, CreateContainers, SeizeContainers, LookAtData, ResolveDataPath,
                       InspectDataTarget, YieldDataDisk, DiscardCopyBack, UncoverData, ReleaseJobs, PreviewRequirements,
                       AskServices, DescribeParts, ProvisionPeer, FindOffers, FindBackups, AddRepository, StoreAnswers,
                       AdoptMailSettings, ForwardMail, FindAddedDisks, AdoptDisk, ReloadUnitFiles, ChangeUnits>(
        [duties](PackedAction const& action) { return duties.perform_long(action, false); });
    performer.delegate<RetireData, StartReleasedUnit, ReleaseContainers>(
        [duties](PackedAction const& action) { return duties.perform_long(action, true); });
    performer.delegate<DescribeFirewall, TryFirewall, InspectTunnel, FindEncryption>(
        [duties](PackedAction const& action) { return reply_or_stop(duties.send("data/ask", pack(action), false), duties.node); });
    offer_database_actions(performer, duties);
    offer_mirror_actions(performer, duties);
}

// The journal's rules run here, so that an action can be a request to any of the node's duties.
class DaemonMachine final : public procedures::Machine {
public:
    DaemonMachine(MachinePair& pair, Options const& options, std::string const& node, bool durable)
        : duties_{options.socket, node},
          performer_({[this, durable](std::string const&) { return durable ? ask_procedure_duty(duties_, LoadJournal{}) : text_; },
                      [this, durable](std::string const&, std::string const& text) {
                          if (durable) ask_procedure_duty(duties_, StoreJournal{text});
                          text_ = text;
                      }}) {
        name = node;
        journal = cluster_journal;
        offer_cluster_actions(performer_, options);
        offer_node_actions(performer_, duties_);
        offer_copying_actions(performer_, duties_, pair);
    }

private:
    std::string exchange(ActionCall const& call) override {
        throw_if_interrupted();
        return performer_.perform(call);
    }

    NodeDuties duties_;
    std::string text_;
    Performer performer_;
};

}  // namespace

DaemonPair::DaemonPair(Options const& given, bool yes, Journals journals) : TerminalPair(given, yes) {
    Status const status = value_or_stop(parse_status(Daemon(options.socket).get("/v1/status")));
    std::array const names{status.nodes[at(status.self)].name, status.nodes[at(other(status.self))].name};
    // Each runner takes its own node's lock before it looks at the peer's, so at most one continues.
    if (journals == Journals::stored && ::geteuid() == 0 && ::access(options.socket.c_str(), F_OK) == 0)
        lock_ = take_procedure_lock(cluster_lock(options.socket));
    for (std::size_t index = 0; index < 2 && lock_; ++index) {
        Texts running;
        if (attempt([&] { running = ask_procedure_duty({options.socket, names[index]}, FindProcedures{}).running; })) lock_.reset();
        if (index == 1 && std::ranges::count(running, cluster_journal) > 0)
            throw Stop{exit_refused, "a command on " + names[1] + " is changing the pair. Try again when it has ended"};
    }
    for (std::size_t index = 0; index < 2; ++index)
        nodes[index] = std::make_shared<DaemonMachine>(*this, options, names[index], stores_journals());
}

void DaemonPair::require_revision(std::optional<std::uint64_t> revision) const {
    if (!revision || nodes[0]->status().origin.revision == *revision) return;
    throw Stop{exit_refused,
               fmt::format("refused: the active revision is not {}. See 'clusterctl show config --history'", *revision)};
}

int DaemonPair::finish(std::string const& message) const {
    if (options.json)
        fmt::print("{}\n", outcome_json("", "done", message));
    else
        dialog.say(message, "", Tone::good);
    return exit_done;
}

int DaemonPair::finish_dry_run(procedures::Procedure const& procedure, JsonObject json) const {
    std::string const message = "This was a dry run. Nothing was changed.";
    if (!options.json) return finish(message);
    if (json.empty()) json = JsonObject::encoded(outcome_json("", "done", message));
    print_json(json.add("steps", JsonValue::encoded(steps_json(procedure))));
    return exit_done;
}

CheckedFile parsed_configuration(std::string xml) {
    ParseResult parsed = parse_config(xml, "the configuration", Standing::counts);
    if (!parsed.spec)
        throw Stop{exit_failed, "cannot read the configuration. Check that clusterctl and clusterd have the same version"};
    CheckedFile file;
    file.spec = std::move(*parsed.spec);
    file.telling = std::move(parsed.telling);
    file.xml = std::move(xml);
    return file;
}

void offer_cluster_actions(Performer& performer, Options const& options) {
    performer.offer<QueryDaemon>([options](auto const& action) { return Daemon(options.socket).get(action.path); });
    performer.offer<PushFiles>([options](auto const& action) {
        Options quiet = options;
        quiet.json = quiet.silent = true;
        push_files(quiet, {.name = action.set, .from = action.from, .yes = true});
    });
}

}  // namespace clusterd::tool
