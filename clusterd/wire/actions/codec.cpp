// The messages that all procedures share.
#include "clusterd/wire/actions/codec.hpp"

#include "clusterd/wire/actions/answers.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "clusterd/wire/actions/journal.hpp"
#include "clusterd/wire/actions/packages.hpp"
#include "clusterd/wire/actions/parts.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "clusterd/wire/application_state.hpp"

namespace clusterd::procedures {

boost::json::value parse_packed(std::string_view json) {
    if (json.size() > longest_action_line) throw Stop{exit_failed, "the message is longer than 16 MiB"};
    boost::json::parse_options options;
    options.allow_invalid_utf8 = true;  // Files and programs' output may hold any bytes.
    boost::system::error_code error;
    boost::json::value value = boost::json::parse(json, error, {}, options);
    if (error) throw Stop{exit_failed, "the message is not JSON: " + error.message()};
    return value;
}

CLUSTERD_PACKABLE(bool);
CLUSTERD_PACKABLE(std::string);
CLUSTERD_PACKABLE(Texts);
CLUSTERD_PACKABLE(Duration);
CLUSTERD_MESSAGE(NoReply, ());
CLUSTERD_PACKABLE(PackedAction);

BOOST_DESCRIBE_ENUM(JournalPhase, open, held, returned, committed)
BOOST_DESCRIBE_STRUCT(JournalHead, (), (id, kind, command, plan, phase, done))
BOOST_DESCRIBE_STRUCT(JournalEntry, (), (order, action, inverse))
CLUSTERD_MESSAGE(ProcedureJournal, (format, head, entries));
CLUSTERD_MESSAGE(ReadJournal, ());
CLUSTERD_MESSAGE(MarkJournal, (head));
CLUSTERD_MESSAGE(NoteInverse, (action, inverse));
CLUSTERD_MESSAGE(UndoNewest, (alone));
CLUSTERD_MESSAGE(LoadJournal, ());
CLUSTERD_MESSAGE(StoreJournal, (text));
CLUSTERD_MESSAGE(FindProcedures, ());
CLUSTERD_MESSAGE(FindProcedures::Reply, (running, unfinished));
CLUSTERD_MESSAGE(ProcedureJobOrder, (action, state_directory, socket));
CLUSTERD_MESSAGE(ActionAnswer, (reply, error));

BOOST_DESCRIBE_ENUM(UnitChange, start, stop, enable, disable, reset_failed)
BOOST_DESCRIBE_STRUCT(UnitLink, (), (path, target))
CLUSTERD_MESSAGE(UnitStates, (running, failed, enabled, links));
CLUSTERD_MESSAGE(ReadUnits, (units));
CLUSTERD_MESSAGE(RestartUnits, (units));
CLUSTERD_MESSAGE(ChangeUnits, (change, units));
CLUSTERD_MESSAGE(RestoreUnitLinks, (units, links));

CLUSTERD_MESSAGE(QueryDaemon, (path));
CLUSTERD_MESSAGE(PushFiles, (set, from));

BOOST_DESCRIBE_STRUCT(HandedContainer, (), (engine, name, former_unit, former_restart, resource))
BOOST_DESCRIBE_STRUCT(EngineObject, (), (kind, name, options, addresses, path))
BOOST_DESCRIBE_STRUCT(ContainerDefinition, (),
                      (container, origin, image, image_names, request, connections, arguments, objects, directories,
                       must_be_replaced, has_own_files))
CLUSTERD_MESSAGE(PreviewContainers, (definitions, starts_engines));
CLUSTERD_MESSAGE(PreviewContainers::Reply, (missing_images, missing, foreign, uses_containerd_store));
CLUSTERD_MESSAGE(StoreImagePart, (offset, base64));
CLUSTERD_MESSAGE(LoadImage, (engine, image));
CLUSTERD_MESSAGE(CreateContainers, (definitions));
CLUSTERD_MESSAGE(SeizeContainers, (definitions));
CLUSTERD_MESSAGE(ReleaseContainers, (containers, is_holder));

CLUSTERD_PACKABLE(std::int64_t);
BOOST_DESCRIBE_ENUM(DataContents, missing, empty, filled)
BOOST_DESCRIBE_STRUCT(DataAccount, (), (is_group, name, id))
CLUSTERD_PACKABLE(DataAccounts);
CLUSTERD_MESSAGE(DataPlace, (path, home));
BOOST_DESCRIBE_STRUCT(DataDetails, (), (disk, original, transferred_to, partial, copied_entries, copied_bytes))
CLUSTERD_MESSAGE(DataFacts, (contents, has_files, prepared, covered_by, details));
CLUSTERD_MESSAGE(DataSize, (entries, bytes, accounts));
CLUSTERD_MESSAGE(LookAtData, (place));
CLUSTERD_MESSAGE(ResolveDataPath, (path));
CLUSTERD_MESSAGE(MeasureData, (path));
CLUSTERD_MESSAGE(InspectDataTarget, (path, directory, accounts));
CLUSTERD_MESSAGE(InspectDataTarget::Reply, (obstacle, free_bytes, free_entries, accounts, mapping_obstacle));
CLUSTERD_MESSAGE(PrepareData, (place));
CLUSTERD_MESSAGE(RetireData, (place, keeps_partial));
CLUSTERD_MESSAGE(YieldDataDisk, (place));
BOOST_DESCRIBE_STRUCT(AddedDisk, (), (point, device, is_seen))
CLUSTERD_PACKABLE(std::vector<AddedDisk>);
CLUSTERD_MESSAGE(FindAddedDisks, (path));
CLUSTERD_MESSAGE(AdoptDisk, (place, point, copies));
CLUSTERD_MESSAGE(AdoptDisk::Reply, (parking, replaced));
BOOST_DESCRIBE_ENUM(TransferStage, early, consent, last, cancel, finish)
CLUSTERD_MESSAGE(TransferData, (place, stage));
CLUSTERD_MESSAGE(TransferData::Reply, (written, kept));
CLUSTERD_MESSAGE(CopyDataBack, (place, is_last));
CLUSTERD_MESSAGE(DiscardCopyBack, (place));
CLUSTERD_MESSAGE(UncoverData, (place));
CLUSTERD_MESSAGE(StartReleasedUnit, (unit));
CLUSTERD_MESSAGE(DataRequest, (id, action));
CLUSTERD_MESSAGE(DataPeer, (node, owns_group, facts));
BOOST_DESCRIBE_STRUCT(HandedData, (), (resource, place))
CLUSTERD_MESSAGE(DataAddition, (command, data, group, source, serving, timeout));
CLUSTERD_MESSAGE(StorageChange, (command, group, owner, directories, serving, timeout));
CLUSTERD_MESSAGE(DataHandBack, (name, group, owner, directories, serving, units, timeout, job_units, containers));
CLUSTERD_MESSAGE(ReleaseJobs, (unit));

CLUSTERD_MESSAGE(SandboxedStart, (obstacle, has_started, read, written));
CLUSTERD_MESSAGE(SeenWrite, (group, path));
CLUSTERD_PACKABLE(std::vector<SeenWrite>);
CLUSTERD_MESSAGE(StateOrder, (xml, state_directory, groups, writes, compares_services));
BOOST_DESCRIBE_STRUCT(WatchedGroup, (), (name, units, users, candidates, settled))
BOOST_DESCRIBE_STRUCT(UnprotectedState, (), (group, resource, name, reason, command, is_advice, is_part, remedy, is_definite))
BOOST_DESCRIBE_STRUCT(ExpectedPart, (), (name, state, finding))
CLUSTERD_MESSAGE(WatchOrder, (groups, mounts));
CLUSTERD_MESSAGE(StateReport, (error, states, watch, parts, question, watched, stamp, left_out));
BOOST_DESCRIBE_STRUCT(LeftOutOfGroup, (), (group, names))
CLUSTERD_PACKABLE(std::vector<LeftOutOfGroup>);
BOOST_DESCRIBE_STRUCT(StandbyDirectory, (), (path, since_ms, file, written_ms))
CLUSTERD_PACKABLE(StandbyDirectories);
BOOST_DESCRIBE_STRUCT(SealVictim, (), (path, unit, remedy))
CLUSTERD_PACKABLE(std::vector<SealVictim>);

BOOST_DESCRIBE_STRUCT(NeededAccount, (), (is_group, name, id, home, shell, groups))
BOOST_DESCRIBE_STRUCT(NeededPackage, (), (name, version, record))
BOOST_DESCRIBE_STRUCT(NeededPlace, (), (path, user, group, mode, is_file))
BOOST_DESCRIBE_STRUCT(NeededLink, (), (path, target, user))
BOOST_DESCRIBE_STRUCT(PeerRequirements, (),
                      (accounts, packages, directories, units, helpers, housekeeping, cron_files, upgrades, places, links,
                       copied_settings))
CLUSTERD_MESSAGE(PreviewRequirements, (equipment));
CLUSTERD_MESSAGE(PreviewRequirements::Reply,
                 (accounts, installed, upgraded, removed, other_versions, running, memberships, other_ids));
CLUSTERD_MESSAGE(ProvisionPeer, (equipment));
BOOST_DESCRIBE_STRUCT(PackageOffer, (), (name, version, maintainer))
CLUSTERD_MESSAGE(FindOffers, (packages, repositories));
CLUSTERD_MESSAGE(FindOffers::Reply, (installed, offers, repositories));
CLUSTERD_MESSAGE(AddRepository, (file));
CLUSTERD_MESSAGE(StoreAnswers, (answers));
CLUSTERD_MESSAGE(AdoptMailSettings, (keeps_reach));
CLUSTERD_MESSAGE(ForwardMail, (server, source));
CLUSTERD_MESSAGE(DescribeParts, (names, hashed));
CLUSTERD_MESSAGE(DescribeParts::Reply, (states, administrators_homes, watched, stamp));
CLUSTERD_MESSAGE(ReloadUnitFiles, ());
BOOST_DESCRIBE_STRUCT(ProtectedUnit, (), (resource, unit))
CLUSTERD_MESSAGE(ApplicationAddition, (command, group, source, directories, units, serving, timeout, wrappers, containers));
CLUSTERD_MESSAGE(FindLeftState, (units));
BOOST_DESCRIBE_STRUCT(ServiceQuestion, (), (service, address, port, udp, dialect, name))
BOOST_DESCRIBE_STRUCT(ServiceAnswer, (), (question, works, text, page, title, certificate, hosts))
CLUSTERD_MESSAGE(FindEncryption, (places));
CLUSTERD_MESSAGE(AskServices, (questions, site));
CLUSTERD_MESSAGE(AskServices::Reply, (answers));

}  // namespace clusterd::procedures
