// See node_actions.hpp.
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/programs/clusterctl/importing/local_files.hpp"
#include "clusterd/programs/clusterctl/setup/changes.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool::setup {
namespace {

void write_durably(std::filesystem::path const& path, std::string const& content, bool secret) {
    if (std::filesystem::create_directory(path.parent_path())) value_or_stop(os::sync_directory_of(path.parent_path()));
    value_or_stop(os::replace_file(path, content, {.mode = secret ? mode_t{0600} : mode_t{0644}}));
}

void remove_durably(std::filesystem::path const& path) {
    if (std::filesystem::remove(path)) value_or_stop(os::sync_directory_of(path));
    std::filesystem::path const directory = path.parent_path();
    if (directory.extension() == ".d" || directory.filename() == "secrets") ::rmdir(directory.c_str());
}

void erase_stopped_daemon() {
    // Without this file, clusterd cannot start the groups from an empty state.
    remove_durably("/etc/clusterd/cluster.xml");
    for (std::filesystem::path const& entry : unit_files::entries_of_directory(state_directory)) {
        if (entry.filename() == "lost+found") continue;
        std::filesystem::remove_all(entry);
        value_or_stop(os::sync_directory_of(entry));
    }
    ::rmdir(state_directory);
    remove_daemon_leftovers();
}

}  // namespace

std::string run_on(Machine& machine, std::vector<std::string> const& command) {
    Response const response = machine.call({.action = Action::cut_over, .source = "run", .list = command});
    if (response.list.empty()) return value_or_stop(decode_content(response.text));
    throw Stop{exit_failed, fmt::format("on {}, '{}' failed: {}", machine.name, fmt::join(command, " "),
                                        value_or_stop(decode_content(response.list.front())))};
}

std::optional<std::string> try_on(Machine& machine, std::vector<std::string> const& command) {
    Response const response = machine.call({.action = Action::cut_over, .source = "run", .list = command});
    if (!response.list.empty()) return std::nullopt;
    return value_or_stop(decode_content(response.text));
}

std::string unit_property_on(Machine& machine, std::string const& unit, std::string const& property) {
    return std::string(trim(run_on(machine, {"systemctl", "show", "--value", "--property=" + property, "--", unit})));
}

bool holds_address(Machine& machine, std::string const& address) {
    std::string const output = run_on(machine, {"ip", "-brief", "address", "show", "to", address});
    return std::ranges::any_of(split_lines(output),
                               [](std::string_view line) { return !line.empty() && !line.starts_with("lo "); });
}

std::vector<std::string> files_on(Machine& machine, std::string const& pattern) {
    return machine.call({.action = Action::cut_over, .target = pattern, .source = "match"}).list;
}

std::optional<importing::FilePermissions> permissions_on(Machine& machine, std::string const& path) {
    auto const flags = machine.call({.action = Action::cut_over, .target = path, .source = "permissions"}).numbers;
    if (flags.size() != 2) return std::nullopt;
    return importing::FilePermissions{flags[0] != 0, flags[1] != 0};
}

std::string read_on(Machine& machine, std::string const& path) {
    return value_or_stop(decode_content(machine.call({.action = Action::read_file, .target = path}).text));
}

void write_on(Machine& machine, std::string const& path, std::string const& content, bool secret) {
    machine.call({.action = Action::cut_over, .target = path, .source = "write", .content = content, .flag = secret});
}

void remove_on(Machine& machine, std::vector<std::string> const& paths) {
    machine.call({.action = Action::cut_over, .source = "remove", .list = paths});
}

std::vector<std::string> firewall_removals_of(Machine& machine) {
    return machine.call({.action = Action::cut_over, .source = "rules"}).list;
}

void remove_firewall_rules(Machine& machine, std::vector<std::string> const& removals) {
    for (std::string const& removal : removals) {
        auto const words = split_lines(removal);
        try_on(machine, std::vector<std::string>(words.begin(), words.end()));
    }
}

void erase_daemon_on(Machine& machine) {
    machine.call({.action = Action::cut_over, .source = "erase"});
}

std::string vote_uuid_of(Spec const& spec) {
    if (!spec.quorum_disk) return {};
    return hex_text(value_or_stop(quorum_show(*spec.quorum_disk, nullptr, spec.witness)).header.uuid);
}

void erase_vote(Spec const& spec, std::string const& uuid) {
    if (!spec.quorum_disk) return;
    auto const view = quorum_show(*spec.quorum_disk, nullptr, spec.witness);
    if (!view || hex_text(view->header.uuid) != uuid) return;
    if (!is_witness(*spec.quorum_disk)) return erase_quorum_disk(*spec.quorum_disk, view->header);
    InitReport made;
    made.header = view->header;
    made.access = spec.witness;
    quorum_undo(*spec.quorum_disk, made);
}

Response perform_cutover_action(Request const& request, Changes const& changes) {
    if (request.source == "run" && !request.list.empty()) {
        ProgramResult const result = run_program(request.list, std::chrono::minutes(9));
        if (result.failure.empty()) return {.text = encode_content(result.out)};
        std::string output(trim(result.err + result.out).substr(0, 1000));
        std::ranges::replace(output, '\n', ' ');
        return {.list = {encode_content(output.empty() ? result.failure : output)}};
    }
    if (request.source == "rules") return {.list = changes.firewall_removals()};
    if (request.source == "match") return {.list = local_files().match(request.target)};
    if (request.source == "permissions") {
        auto const found = local_files().permissions(request.target);
        if (!found) return {};
        return {.numbers = {found->executable ? 1 : 0, found->only_root_writes ? 1 : 0}};
    }
    if (request.source == "write")
        write_durably(request.target, request.content, request.flag);
    else if (request.source == "remove")
        std::ranges::for_each(request.list, remove_durably);
    else if (request.source == "erase")
        erase_stopped_daemon();
    else
        throw Stop{exit_failed, "the request is not known. Install the same package on all machines"};
    return {};
}

}  // namespace clusterd::tool::setup
