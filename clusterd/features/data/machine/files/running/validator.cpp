#include "clusterd/features/data/machine/files/running/validator.hpp"

#include "clusterd/features/data/machine/files/running/absent_addresses.hpp"
#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <algorithm>

namespace clusterd::files {
namespace {

bool is_mounted_here(std::string const& point) {
    auto const table = os::read_mount_table();
    return table && std::ranges::count(*table, point, &os::MountEntry::mount_point) != 0;
}

}  // namespace

Validator::Validator(JobSetup const& job, SetSetup set) : set_(std::move(set)) {
    for (SetSetup const& other : job.sets)
        if (other.name != set_.name && other.validate == set_.validate) validated_together_.push_back(other.path);
}

Rejection Validator::run() const {
    Rejection rejection;
    run_as_if_bindable(set_.addresses.value_or(std::vector<std::string>()),
                       [&] { rejection = run_validation({.path = set_.path, .validate = set_.validate}, validated_together_); });
    return rejection;
}

Rejection Validator::run_after(std::vector<Arrival> const& arrivals) const {
    Rejection rejection;
    run_in_preview(arrivals, [&] { rejection = run(); });
    if (arrivals.empty()) return rejection;
    for (std::string const& mount : set_.mounts.value_or(std::vector<std::string>()))
        if (rejection.output.find(mount + "/") != std::string::npos && !is_mounted_here(mount))
            throw Failure("they refer to " + mount + ", which only the owner has mounted");
    return rejection;
}

}  // namespace clusterd::files
