// The actions on files. Each change has reached the disk when the action returns.
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "clusterd/features/setup/machine/file_rights.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/features/setup/machine/saved_tree.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

namespace clusterd::procedures {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t longest_copied_file = 4U << 20U;

FileContent read_with_rights(ReadFile const& action) {
    return {value_or_stop(os::read_file(action.path, longest_copied_file)),
            (fs::status(action.path).permissions() & fs::perms::others_read) == fs::perms::none, rights_along(action.path)};
}

void overwrite_file(OverwriteFile const& action) {
    fs::path const directory = fs::path(action.path).parent_path();
    if (fs::create_directory(directory)) value_or_stop(os::sync_directory_of(directory));
    value_or_stop(
        os::replace_file(action.path, action.content.bytes, {.mode = action.content.secret ? mode_t{0600} : mode_t{0644}}));
}

void remove_durably(fs::path const& path) {
    if (fs::is_directory(path) && !fs::is_empty(path)) return;
    if (fs::remove(path)) value_or_stop(os::sync_directory_of(path));
    fs::path const directory = path.parent_path();
    bool const is_ours = path.string().find("/systemd/system/") != std::string::npos || directory == "/etc/clusterd/secrets";
    if (is_ours) ::rmdir(directory.c_str());
}

Texts install_file(Performer& performer, InstallFile const& action) {
    std::string const& path = action.path;
    Texts warnings;
    if (auto const present = os::read_file(path, longest_action_line); present && *present == action.content.bytes) return warnings;
    fs::path directory;
    for (fs::path const& part : fs::path(path).parent_path()) {
        directory /= part;
        if (fs::exists(directory)) continue;
        performer.note(RemoveFiles{{directory}});
        fs::create_directory(directory);
        give_rights(directory, action.content.rights, warnings);
        value_or_stop(os::sync_directory_of(directory));
    }
    if (fs::exists(fs::symlink_status(path))) {
        if (!action.displace)
            throw Stop{exit_refused, path + " already exists with other content. If nothing uses that file, rename it"};
        std::string saved = path + ".replaced";
        while (fs::exists(fs::symlink_status(saved))) saved += "~";
        performer.note(PutFileBack{path, saved});
        fs::rename(path, saved);
    } else {
        performer.note(RemoveFiles{{path}});
    }
    overwrite_file({path, action.content});
    give_rights(path, action.content.rights, warnings);
    return warnings;
}

void put_file_back(PutFileBack const& action) {
    if (!fs::exists(fs::symlink_status(action.saved))) return;
    fs::rename(action.saved, action.path);
    value_or_stop(os::sync_directory_of(action.path));
}

}  // namespace

void offer_file_actions(Performer& performer, std::string const& attachments) {
    performer.offer<ReadFile>(read_with_rights);
    performer.offer<OverwriteFile>(overwrite_file);
    performer.offer<RemoveFiles>([](auto const& action) { std::ranges::for_each(action.paths, remove_durably); });
    performer.offer<InstallFile>([&performer](auto const& action) { return install_file(performer, action); });
    performer.offer<PutFileBack>(put_file_back);
    performer.offer<SaveTree>([&performer, attachments](auto const& action) {
        performer.note(RestoreTree{action.path, save_tree(action.path, action.arriving, attachments)});
    });
    performer.offer<RestoreTree>([&performer](auto const& action) {
        if (std::string left = restore_tree(action.path, action.directory); !left.empty()) performer.leave(std::move(left));
    });
}

}  // namespace clusterd::procedures
