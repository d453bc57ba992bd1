#include "clusterd/features/data/command/added_disk_adoption.hpp"

#include "clusterd/features/data/model/data_step_parts.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

class AddedDiskAdoption : DataPlanning {
public:
    AddedDiskAdoption(DataPlanning const& begun, ResourceSpec const& data)
        : DataPlanning(begun), name_(data.name), place_{path_, data_home_of(data)} {}

    std::optional<int> run() {
        pair_.attempt([this] { disks_ = here().perform(procedures::FindAddedDisks{path_}); });
        if (disks_.empty()) return std::nullopt;
        std::ranges::reverse(disks_);  // One may be mounted inside another.
        procedures::Texts steps;
        for (procedures::AddedDisk const& disk : disks_) describe(disk, steps);
        pair_.dialog.print("The steps are:\n");
        pair_.list(steps);
        if (requested_.dry_run) return pair_.finish("This was a dry run. Nothing was changed.");
        pair_.confirm();
        std::set<std::string> users = with_dependents(group(), name_);
        users.erase(name_);
        bool const stops = std::ranges::any_of(disks_, [this](auto const& disk) { return is_in_use(disk); });
        procedures::Texts const serving = stops ? online_among(running_, users) : procedures::Texts();
        auto const failure = procedures::failure_from([&] {
            for (std::string const& user : serving) procedures::stop_data(pair_, user, pair_.options.timeout);
            for (procedures::AddedDisk const& disk : disks_) adopt(disk);
        });
        pair_.ignore_interruptions(true);
        procedures::restart_data_users(pair_, serving);
        if (failure) throw Stop{*failure};
        return pair_.finish(fmt::format("All of {} follows the group {} again.", path_, running_.name));
    }

private:
    procedures::Machine& here() const { return *pair_.nodes[0]; }
    bool is_in_use(procedures::AddedDisk const& disk) const { return disk.is_seen && &here() == &owner(); }

    void describe(procedures::AddedDisk const& disk, procedures::Texts& steps) const {
        if (is_in_use(disk))
            steps.push_back(
                fmt::format("Stop the programs of {}, copy the files of {} to the group's storage, and start them again.",
                            running_.name, disk.device));
        steps.push_back(fmt::format("Give {} on {} another mount point than {}, also in /etc/fstab. It keeps its contents.",
                                    disk.device, here().name, disk.point));
    }

    void adopt(procedures::AddedDisk const& disk) const {
        auto const done = here().perform(procedures::AdoptDisk{place_, disk.point, is_in_use(disk)});
        pair_.say(fmt::format("{} is now mounted on {}.{}", disk.device, done.parking,
                              is_in_use(disk) ? ""
                                              : fmt::format(" The group has served without it, so nothing was copied. Copy the "
                                                            "files that {} lacks from there, on the group's owner.",
                                                            disk.point)));
        if (!done.replaced.empty()) pair_.say(fmt::format("The older files that differ are in {}.", done.replaced));
    }

    std::string const name_;
    procedures::DataPlace const place_;
    std::vector<procedures::AddedDisk> disks_;
};

}  // namespace

std::optional<int> adopt_added_disks(DataPlanning const& begun, ResourceSpec const& data) {
    return AddedDiskAdoption(begun, data).run();
}

}  // namespace clusterd::tool
