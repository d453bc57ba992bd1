#include "clusterd/features/data/duty/files/file_users.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace clusterd::files {
namespace {

constexpr Duration longest_hold = std::chrono::seconds(20);

}  // namespace

void FileUsers::configure(ConfigPtr config) {
    config_ = std::move(config);
    uses_.clear();
    for (GroupSpec const& group : config_->spec.groups) {
        for (FilesSpec const& files : group.files) {
            auto const reloaded = std::ranges::find(group.resources, files.reload, &ResourceSpec::name);
            uses_[files.name] = {&group, reloaded == group.resources.end() ? nullptr : &*reloaded};
        }
    }
}

FileUsers::Use FileUsers::use_of(std::string const& set) const {
    auto const found = uses_.find(set);
    return found == uses_.end() ? Use{} : found->second;
}

void FileUsers::set_writing(std::string const& set, bool writing) {
    if (writing && uses_.contains(set)) writing_.insert(set);
    if (writing || writing_.erase(set) == 0) return;
    if (writing_.empty()) is_waiting_ = false;
    post_.release_starts();
}

void FileUsers::release_all() {
    writing_.clear();
    is_waiting_ = false;
    post_.release_starts();
}

bool FileUsers::holds_back(std::string const& resource) {
    bool holds = false;
    for (auto const& [set, use] : uses_) {
        if (use.reloaded != nullptr && use.reloaded->name == resource) starting_.insert(set);
        if (writing_.contains(set) && std::ranges::count(use.group->resources, resource, &ResourceSpec::name) > 0) holds = true;
    }
    if (holds && !std::exchange(is_waiting_, true))
        patience_ = context_.loop.at(context_.loop.now().mono + longest_hold, [this] { stop_waiting(); });
    return holds;
}

void FileUsers::stop_waiting() {
    if (!is_waiting_) return;
    for (std::string const& set : writing_)
        context_.recorder.record(Severity::warning, EventKind::note,
                                 "the files of " + set + " are still being written, and their group starts without waiting longer");
    release_all();
}

void FileUsers::see(Event const& event) {
    auto const* const changed = std::get_if<event::ResourceChanged>(&event);
    auto const* const called = std::get_if<event::CopyCallEnded>(&event);
    if (changed == nullptr && called == nullptr) return;
    std::string const& resource = changed != nullptr ? changed->resource : called->resource;
    auto const has_started = [&](std::string const& set) { return main_user(set) == resource; };
    if (std::erase_if(starting_, has_started) == 0 || reloads_due_.empty()) return;
    reload_timer_ = context_.loop.at(context_.loop.now().mono + std::chrono::seconds(1), [this] {
        for (std::string const& set : std::exchange(reloads_due_, {})) reload(set);
    });
}

std::string FileUsers::unit_to_reload(std::string const& set) const {
    ResourceSpec const* const resource = use_of(set).reloaded;
    return resource != nullptr && resource->type == "service" ? resource->attributes.at("unit") : "";
}

void FileUsers::reload(std::string const& set) {
    auto const [group, resource] = use_of(set);
    if (resource == nullptr) return;
    // SIGHUP would end a process that has not installed its handler yet.
    if (starting_.contains(set)) {
        reloads_due_.insert(set);
        return;
    }
    if (resource->type == "postgres" && context_.guard.signal(resource->name, "server", SIGHUP)) return;
    if (resource->type == "postgres" || resource->type == "mariadb" || resource->type == "redis")
        post_.ask(context_.self, {"servers", "reload", JsonObject{{"resource", resource->name}}.text()}, std::chrono::minutes(1),
                  {});
    if (resource->type != "process" || context_.guard.signal(resource->name, "main", SIGHUP)) return;
    if (auto const running = context_.guard.count(resource->name); running && *running > 0)
        context_.recorder.record({Severity::warning, group->name, resource->name,
                                  "cannot be reloaded, because its command went into the background; reload it yourself",
                                  EventKind::note});
}

std::string FileUsers::main_user(std::string const& set) const {
    auto const [group, resource] = use_of(set);
    if (resource != nullptr) return resource->name;
    return group == nullptr || group->resources.empty() ? "" : group->resources.back().name;
}

}  // namespace clusterd::files
