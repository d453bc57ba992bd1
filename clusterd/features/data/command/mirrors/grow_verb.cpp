// `clusterctl grow`: enlarges a mirror or a shared filesystem while it is in use.
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "clusterd/features/data/model/volume_growth.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <memory>
#include <set>

namespace clusterd::tool {
namespace {

struct GrowthOptions : MirrorConsent {
    std::string name;
    std::string size;
    int as_needed = 0;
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

// It is 0 unless the named mirror is among them.
std::int64_t count_growing_mirrors(Spec const& spec, std::string const& mirror) {
    std::set<std::string> growing;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& each : group.resources)
            if (each.traits.mirrored && Attributes(each.attributes).yes("grow", false)) growing.insert(each.attributes.at("drbd"));
    return growing.contains(mirror) ? std::ssize(growing) : 0;
}

int run_growth(DaemonPair& pair, GrowthOptions const& requested, procedures::StorageGrowth const& plan,
               procedures::ProcedureSteps const& other_steps = {}) {
    procedures::Procedure procedure = growth_procedure(plan);
    if (!other_steps.empty()) procedure.steps = other_steps;
    pair.list(changes_of(procedure));
    if (requested.dry_run) return pair.finish_dry_run(procedure);
    pair.confirm();
    run_procedure(pair, procedure);
    return pair.finish(growth_result(pair, plan));
}

int grow_as_needed(Options const& options, GrowthOptions const& requested) {
    DaemonPair pair(options, requested.yes, Journals::in_memory);
    Spec const spec = parsed_configuration(pair.nodes[0]->configuration()).spec;
    Status const status = pair.nodes[0]->status();
    procedures::StorageGrowth const storage = procedures::storage_named(spec, status, requested.name);
    if (status.old_copies.contains(storage.mirror)) {
        auto const steps = steps_for_smaller_half(pair, storage);
        if (steps.empty()) throw mirror_refusal("its mirror is not synchronised");
        return run_growth(pair, requested, storage, steps);
    }
    std::int64_t const sharers = count_growing_mirrors(spec, storage.mirror);
    auto const plan = sharers > 0 ? growth_for_use(pair, storage, requested.as_needed, sharers) : std::nullopt;
    return plan ? run_growth(pair, requested, *plan) : exit_done;
}

// With the standby off, the owner's half can grow once the other one is marked as outdated.
procedures::StorageGrowth storage_to_grow(DaemonPair& pair, GrowthOptions const& requested) {
    if (pair.stores_journals()) survey_mirrors(pair, requested);
    Status const status = pair.nodes[0]->status();
    auto storage = procedures::storage_named(parsed_configuration(pair.nodes[0]->configuration()).spec, status, requested.name);
    if (pair.stores_journals()) return storage;
    if (status.role == Role::joined || !status.old_copies.contains(storage.mirror) || pair.options.socket.starts_with("https://"))
        throw mirror_refusal("this command needs root on one of the nodes, and both nodes up with this version of clusterd");
    storage.is_alone = true;
    return storage;
}

int grow_storage(Options const& options, GrowthOptions const& requested) {
    if (requested.as_needed != 0) return grow_as_needed(options, requested);
    auto const file_bytes = requested.size.empty() ? Result<std::int64_t>(0) : parse_size(requested.size);
    if (!file_bytes) throw Stop{exit_usage, fmt::format("--size '{}': {}", requested.size, file_bytes.error())};
    DaemonPair pair(options, requested.yes);
    procedures::StorageGrowth const storage = storage_to_grow(pair, requested);
    if (*file_bytes == 0)
        if (auto const steps = steps_for_smaller_half(pair, storage); !steps.empty())
            return run_growth(pair, requested, storage, steps);
    auto const survey = survey_growth(pair, storage, *file_bytes);
    if (survey.without_growth.empty()) return run_growth(pair, requested, survey.plan);
    auto const plan = *file_bytes == 0 ? growth_for_use(pair, storage, percent_for_warning, 0) : std::nullopt;
    return plan ? run_growth(pair, requested, *plan) : pair.finish("Nothing to do. " + survey.without_growth);
}

}  // namespace

void add_grow(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<GrowthOptions>();
    Syntax const verb = app.add_subcommand("grow", "Enlarge a mirror or a shared filesystem while it is in use");
    verb.add_option("RESOURCE", requested->name, "The name of a data directory, a filesystem or a mirror").required();
    auto const size =
        verb.add_option("--size", requested->size,
                        "The new size of a mirror in files or a volume group, such as 20G. Other storage fills its enlarged disks");
    size.type_name("SIZE");
    verb.add_option("--as-needed", requested->as_needed,
                    "Take only the step that clusterd takes by itself, if the mirror is so full. Otherwise print nothing")
        .type_name("PERCENT")
        .range(1, 100)
        .excludes(size);
    requested->add_flags(verb);
    verb.callback([&options, &chosen, requested] { chosen = [&options, requested] { return grow_storage(options, *requested); }; });
}

}  // namespace clusterd::tool
