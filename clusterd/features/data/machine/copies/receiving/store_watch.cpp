#include "clusterd/features/data/machine/copies/receiving/store_watch.hpp"

namespace clusterd::copying {
namespace {

bool explains_event(MomentChanges const& own, std::string const& path) {
    if (own.described.contains(path) || own.rewritten.contains(path)) return true;
    auto const child = own.cleared.lower_bound(path + "/");
    if (child != own.cleared.end() && child->starts_with(path + "/")) return true;
    for (std::string above = path; !above.empty(); above = files::parent_of(above))
        if (own.cleared.contains(above)) return true;
    return false;
}

}  // namespace

void StoreWatch::take_events(ChangesByHome const& own) {
    ChangeWatch::Changes const events = watch_.take();
    for (auto const& [path, depth] : events.paths) {
        std::string const home = path.substr(0, path.find('/'));
        if (own.contains(home) && explains_event(own.at(home), path)) continue;
        if (events.only_attributes.contains(path))
            has_touched_files_ = true;
        else
            disturbed_[home] = path;
    }
}

void StoreWatch::excuse(Homes const& homes, ChangesByHome const& own) {
    take_events(own);
    for (auto const& [home, changes] : own)
        for (auto const& [path, description] : changes.described)
            if (description.is_directory)
                homes.look_at(path, [this](WalkedEntry const& entry) {
                    if (entry.is_directory()) watch(entry.fd, entry.path);
                });
}

std::map<std::string, std::string> StoreWatch::take_disturbed() {
    take_events({});
    return std::exchange(disturbed_, {});
}

}  // namespace clusterd::copying
