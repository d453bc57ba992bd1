// `clusterctl add data` for a directory that is copied already.
#include "clusterd/features/data/command/data_planning.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "config/edit/storage_addition.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

class CopyDeparture : DataPlanning {
public:
    explicit CopyDeparture(DataPlanning const& begun) : DataPlanning(begun) {}

    // A group's copied directories hold one moment, so they all move in the same restart.
    int run() {
        if (!requested_.name.empty()) throw data_refusal("the resource keeps its name. Omit --name");
        for (ResourceSpec const& each : group().resources)
            if (each.traits.copied) measure_copied(each);
        choose_storage();
        for (procedures::Machine* const node : {&owner(), &standby()}) check_node(*node);
        std::string const before = volume_ ? volume_->edit.xml : active_.xml;
        edit_.xml = before;
        procedures::StorageChange plan{
            command(), running_.name, owner().name, {}, online_among(running_, users_), pair_.options.timeout};
        for (auto const& [path, name] : copied_) {
            plan.directories.push_back({name, {path, data_home_on(mount_, path)}});
            edit_.xml = procedures::value_or_stop(editing::with_data_on(edit_.xml, name, storage_), exit_refused);
            edit_.added.push_back(fmt::format(R"(<data name="{}" storage="{}" .../>)", name, storage_));
        }
        checked_edit();
        procedures::Procedure const procedure = storage_change_procedure(plan, {before, edit_.xml});
        if (auto const code = propose(procedure)) return *code;
        if (volume_) run_procedure(pair_, volume_->procedure);
        if (is_mirrored_) await_synchronisation();
        run_procedure(pair_, procedure);
        std::string const outcome = fmt::format("The data of {} is now on {}", shown_paths(), storage_);
        for (GroupStatus const& each : pair_.nodes[0]->status().groups)
            if (each.name == running_.name && online_among(each, users_).size() < plan.serving.size())
                throw Stop{exit_failed,
                           fmt::format("{}, but not everything has started. See 'clusterctl why {}'", outcome, each.name)};
        return pair_.finish(outcome + ".");
    }

private:
    void measure_copied(ResourceSpec const& data) {
        if (online_among(running_, {data.name}).empty())
            throw data_refusal(
                fmt::format("{0} is not online, so its newest data may not be on {1}. First run 'clusterctl online {0}'", data.name,
                            owner().name));
        procedures::DataSize const size = surveyed(owner(), procedures::MeasureData{data_path_of(data)});
        size_.entries += size.entries - (copied_.empty() ? 0 : 1);
        size_.bytes += size.bytes;
        if (!has_numeric_owners(data)) std::ranges::copy(size.accounts, std::back_inserter(size_.accounts));
        copied_[data_path_of(data)] = data.name;
        users_.merge(with_dependents(group(), data.name));
    }

    // Until then, the standby's copy is the only second copy of the data.
    void await_synchronisation() {
        Spec const spec = parsed_configuration(pair_.nodes[0]->configuration()).spec;
        for (ResourceSpec const& each : find_group(spec, running_.name)->resources) {
            if (!each.traits.mirrored) continue;
            pair_.await(std::chrono::hours(24 * 7), [&] {
                bool const is_done = owner().perform(procedures::MeasureMirror{each.attributes.at("drbd")}).is_synchronised;
                return is_done ? "" : "the mirror is not synchronised yet. 'clusterctl status' shows the progress";
            });
        }
    }
};

}  // namespace

int leave_copies(DataPlanning const& begun) {
    return CopyDeparture(begun).run();
}

}  // namespace clusterd::tool
