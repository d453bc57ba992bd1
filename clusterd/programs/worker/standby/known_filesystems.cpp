#include "clusterd/programs/worker/standby/known_filesystems.hpp"

#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <sstream>

namespace clusterd {
namespace {

bool has_read_filesystem(Readiness const* report, Setting const& wanted) {
    return report != nullptr && std::ranges::any_of(report->settings, [&wanted](auto const& each) {
               return each.setting.kind == wanted.kind && each.setting.name == wanted.name && each.setting.value == wanted.value;
           });
}

}  // namespace

KnownFilesystems::KnownFilesystems(Loop& loop, std::string const& state_dir)
    : file_(loop, state_dir + "/filesystems", [this] {
          std::string text;
          for (auto const& [device, uuid] : uuids_) text.append(uuid).append(" ").append(device).append("\n");
          return text;
      }) {
    std::istringstream lines(file_.load());
    for (std::string uuid, device; lines >> uuid && std::getline(lines >> std::ws, device);) uuids_[device] = uuid;
}

void KnownFilesystems::follow(Spec const& spec) {
    binding_.clear();
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == "filesystem")
                binding_[resource.attributes.at("device")] = is_on_group_storage(resource) && !rests_on_mirror(group, resource);
    if (std::erase_if(uuids_, [this](auto const& each) { return !binding_.contains(each.first); }) != 0) file_.save();
}

// A peer without this memory may have mounted anything, so it changes the memory only if this node finds the same filesystem.
bool KnownFilesystems::learn(Readiness const& report, Readiness const* own) {
    bool changed = false;
    for (auto const& [resource, setting] : report.settings) {
        bool const is_mounted = std::ranges::count(report.looked_at, resource) == 0;
        if (setting.kind != Setting::filesystem || !is_mounted || !binding_.contains(setting.name)) continue;
        if (is_binding(setting.name) && !has_read_filesystem(own, setting)) continue;
        changed = std::exchange(uuids_[setting.name], setting.value) != setting.value || changed;
    }
    if (changed) file_.save();
    return changed;
}

std::string KnownFilesystems::uuid_of(std::string const& device) const {
    auto const found = uuids_.find(device);
    return found == uuids_.end() ? std::string() : found->second;
}

bool KnownFilesystems::is_binding(std::string const& device) const {
    return uuids_.contains(device) && binding_.contains(device) && binding_.at(device);
}

}  // namespace clusterd
