#include "clusterd/features/standby/job/trial/inputs.hpp"

#include "clusterd/features/standby/job/trial/input_stamp.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/os/log_lines.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"
#include "config/types.hpp"

#include <sys/stat.h>
#include <algorithm>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_inputs = 3000;
constexpr std::size_t most_searched_files = 500, largest_searched_file = 128U << 10U;

// A start may depend on these without opening them.
constexpr auto machine_inputs = std::to_array<char const*>(
    {"/etc/passwd", "/etc/group", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf", "/etc/nsswitch.conf", "/etc/ld.so.cache",
     "/etc/ld.so.preload", "/etc/default", "/etc/sysconfig", "/etc/pam.d", "/etc/security", "/etc/ssl", "/etc/tmpfiles.d",
     "/etc/systemd/system", "/etc/systemd/system.control", "/run/systemd/system", "/run/systemd/system.control",
     "/usr/lib/systemd/system"});

bool is_passing_place(std::string const& path) {
    return is_within_any(path, {"/run", "/var/run", "/var/lock", "/dev", "/proc", "/sys", "/tmp", "/var/tmp", "/etc/clusterd"});
}

bool holds_state(std::string const& path) {
    return is_within_any(path, {"/var/log", "/var/cache", "/var/spool", "/var/lib", "/var/mail"});
}

}  // namespace

Inputs::Inputs(GroupSpec const& group, std::string const& state_dir, int inotify_fd)
    : group_(group), file_(state_dir + "/trial-inputs/" + group.name + ".json"), inotify_fd_(inotify_fd) {
    auto const text = os::read_file(file_, 8U << 20U);
    auto const stored = parse_trial_document<TrialInputs>(text ? *text : "");
    if (!stored) return;
    machine_ = stored->machine;
    questions_ = stored->questions;
    for (TrialInput const& input : stored->inputs) inputs_[input.path] = input;
}

bool Inputs::have_changed() {
    newest_change_ms_ = 0;
    std::string const machine = stamp_of_machine();
    bool changed = std::exchange(machine_, machine) != machine;
    for (auto& [path, input] : inputs_) {
        InputStamp const found = stamp_and_watch(input, inotify_fd_);
        newest_change_ms_ = std::max(newest_change_ms_, found.newest_change_ms);
        if (input.kind == TrialInputKind::data && !found.exists) continue;
        changed = std::exchange(input.stamp, found.text) != found.text || changed;
    }
    return changed;
}

void Inputs::store(bool with_stamps) const {
    TrialInputs stored{.machine = with_stamps ? machine_ : "", .questions = questions_};
    for (auto const& [path, input] : inputs_) stored.inputs.push_back(input);
    ::mkdir(std::filesystem::path(file_).parent_path().c_str(), 0700);
    (void)os::replace_file(file_, trial_document_json(stored));
}

// The group's own filesystems are not on this node, or cover what is.
void Inputs::add(std::string const& path, TrialInputKind kind) {
    for (ResourceSpec const& resource : group_.resources)
        if (resource.attributes.contains("mount") && lies_within(path, resource.attributes.at("mount"))) return;
    for (std::filesystem::path place = path; place.has_relative_path(); place = place.parent_path()) {
        if (inputs_.size() >= most_inputs) return;
        TrialInput& input = inputs_.try_emplace(place, TrialInput{place}).first->second;
        input.kind = std::max(input.kind, std::exchange(kind, TrialInputKind::place));
        if (input.kind == TrialInputKind::data) return;
    }
}

// Most words that begin with a slash are parts of URLs. If a missing path is needed, the trial fails and is repeated anyway.
void Inputs::add_named_path(std::string path) {
    if (std::size_t const pattern = path.find_first_of("*?$%"); pattern != std::string::npos) path.erase(path.rfind('/', pattern));
    std::filesystem::path place = std::string(trim_end(std::filesystem::path(path).lexically_normal().native(), "/"));
    bool const is_content = !holds_state(place) && place.parent_path() != "/";
    if (!place.has_relative_path() || is_passing_place(place)) return;
    std::error_code error;
    named_.insert({place, std::filesystem::weakly_canonical(place, error)});
    if (::access(place.c_str(), F_OK) == 0) return add(place, is_content ? TrialInputKind::folder : TrialInputKind::place);
    if (::access(place.parent_path().c_str(), F_OK) == 0) add(place.parent_path(), TrialInputKind::place);
}

void Inputs::add_paths_in_text(std::string const& text) {
    for (std::string const& path : os::absolute_paths_in(text)) add_named_path(path);
}

void Inputs::add_paths_named_in(std::string const& tree) {
    std::vector<std::string> files{tree};
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator it(tree, error), end;
         !error && it != end && files.size() < most_searched_files; it.increment(error))
        files.push_back(it->path());
    for (std::string const& file : files) {
        if (!std::filesystem::is_regular_file(file, error)) continue;
        if (std::filesystem::is_symlink(file, error)) add_named_path(std::filesystem::canonical(file, error));
        if (auto text = os::read_file(file, largest_searched_file); text && text->find('\0') == std::string::npos)
            add_paths_in_text(*text);
    }
}

void Inputs::add_unit(std::string const& unit) {
    auto const service = machine::describe_service({.unit = unit}, {.drop_ins = true, .configuration = true});
    std::string const stem = unit.substr(0, unit.find_first_of("@."));
    for (char const* const parent : {"/etc/", "/var/lib/", "/var/log/", "/var/spool/", "/usr/share/"})
        add_named_path(parent + stem);
    for (char const* const parent : {"/etc/systemd/system/", "/usr/lib/systemd/system/"}) add_paths_named_in(parent + unit);
    for (std::string const& file : service.drop_ins) add_paths_named_in(file);
    for (std::string const& path : service.configuration) {
        add(path, TrialInputKind::tree);
        add_paths_named_in(path);
    }
}

void Inputs::add_expected() {
    for (char const* const path : machine_inputs) add(path, TrialInputKind::tree);
    add(machine::package_manager().traits.database, TrialInputKind::tree);
    for (FilesSpec const& files : group_.files) add(files.path, TrialInputKind::tree);
    for (ResourceSpec const& resource : group_.resources) {
        Attributes const given(resource.attributes);
        if (!given.text("unit").empty()) add_unit(given.text("unit"));
        add_paths_in_text(given.text("command"));
        if (descriptor_of(resource).mounts) named_.insert(given.text("mount"));
    }
    for (FilesSpec const& files : group_.files) add_paths_named_in(files.path);
}

// A program that reads one file of a directory in /etc would also notice a new one there.
void Inputs::add_used_file(std::string const& path, TrialInputKind kind) {
    if (is_passing_place(path)) return;
    for (ResourceSpec const& resource : group_.resources)
        if (is_data(resource) && resource.traits.copied && kind != TrialInputKind::place &&
            lies_within(path, data_path_of(resource)))
            return add(resource.attributes.at("device") + path.substr(data_path_of(resource).size()), TrialInputKind::data);
    constexpr std::string_view settings = "/etc/";
    if (path.starts_with(settings)) return add(path.substr(0, path.find('/', settings.size())), TrialInputKind::tree);
    if (::access(path.c_str(), F_OK) == 0) return add(path, kind);
    add(std::filesystem::path(path).parent_path(), TrialInputKind::place);
}

void Inputs::add_observed(TrialResult const& result) {
    if (std::ranges::all_of(result.attempts, [](TrialAttempt const& each) { return each.reach == TrialReach::passed; })) {
        inputs_.clear();
        add_expected();
    }
    for (TrialAttempt const& attempt : result.attempts)
        if (attempt.reach != TrialReach::passed) add_paths_in_text(attempt.status.message);
    for (std::string const& path : result.written) {
        add_used_file(path, TrialInputKind::place);
        // What the service writes itself is its state, even if its configuration names it.
        for (std::string const& place : {path, std::filesystem::path(path).parent_path().string()})
            if (auto const named = inputs_.find(place); named != inputs_.end() && named->second.kind == TrialInputKind::folder)
                named->second.kind = TrialInputKind::place;
    }
    for (std::string const& path : result.files)
        if (!std::ranges::binary_search(result.written, path))
            add_used_file(path, lies_within(path, "/var/log") ? TrialInputKind::place : TrialInputKind::folder);
}

}  // namespace clusterd::trial
