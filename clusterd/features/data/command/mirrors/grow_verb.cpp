// `clusterctl grow`: enlarges a mirror or a shared filesystem while it is in use.
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "clusterd/features/data/model/growth.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct GrowthOptions : MirrorConsent {
    std::string name;
    std::string size;
};

std::string growth_result(DaemonPair& pair, procedures::StorageGrowth const& plan) {
    procedures::Machine& owner = pair.node(plan.owner);
    if (plan.filesystem.mount.empty())
        return fmt::format("The mirror {} now has {}. Enlarge what is on it with its own tools.", plan.mirror,
                           disk_size_text(owner.perform(procedures::MeasureMirror{plan.mirror}).usable));
    auto const sizes = owner.perform(procedures::MeasureFilesystem{plan.filesystem});
    return fmt::format("{} now has {}, of which {} are free.", plan.subject, disk_size_text(sizes.total),
                       disk_size_text(sizes.available));
}

int grow_storage(Options const& options, GrowthOptions const& requested) {
    auto const file_bytes = requested.size.empty() ? Result<std::int64_t>(0) : parse_size(requested.size);
    if (!file_bytes) throw Stop{exit_usage, fmt::format("--size '{}': {}", requested.size, file_bytes.error())};
    DaemonPair pair(options, requested.yes);
    if (!pair.stores_journals())
        throw mirror_refusal("this command needs root on one of the nodes, and both nodes up with this version of clusterd");
    MirrorSurvey const cluster = survey_mirrors(pair, requested);
    auto const survey =
        survey_growth(pair, procedures::storage_named(cluster.active.spec, cluster.status, requested.name), *file_bytes);
    if (!survey.without_growth.empty()) return pair.finish("Nothing to do. " + survey.without_growth);
    procedures::Procedure const procedure = growth_procedure(survey.plan);
    pair.list(changes_of(procedure));
    if (requested.dry_run) return pair.finish_dry_run(procedure);
    pair.confirm();
    run_procedure(pair, procedure);
    return pair.finish(growth_result(pair, survey.plan));
}

}  // namespace

void add_grow(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<GrowthOptions>();
    Syntax const verb = app.add_subcommand("grow", "Enlarge a mirror or a shared filesystem while it is in use");
    verb.add_option("RESOURCE", requested->name, "The name of a data directory, a filesystem or a mirror").required();
    verb.add_option("--size", requested->size,
                    "The new size of a mirror in files, such as 20G. Other storage fills its enlarged disks")
        .type_name("SIZE");
    requested->add_flags(verb);
    verb.callback([&options, &chosen, requested] { chosen = [&options, requested] { return grow_storage(options, *requested); }; });
}

}  // namespace clusterd::tool
