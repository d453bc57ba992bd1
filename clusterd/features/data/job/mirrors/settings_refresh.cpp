#include "clusterd/features/data/job/mirrors/settings_refresh.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_dump.hpp"
#include "resources/storage/last_good_settings.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <optional>

namespace clusterd::mirrors {
namespace {

constexpr std::string_view fault_line_start = "# They are older than DRBD's files: ";
constexpr char const* registry_directory = "/run/drbd/";
constexpr std::size_t longest_settings_fault = 300;
constexpr int cannot_be_run = 127;

// The following lines quote the wrong word, which may be a secret.
std::string place_of_error(std::string_view errors) {
    std::vector<std::string_view> const lines = split_lines(trim(errors));
    auto const names_file = [](std::string_view line) { return line.starts_with("drbd.d/") || line.starts_with('/'); };
    auto const found = std::ranges::find_if(lines, names_file);
    if (found == lines.end()) return lines.empty() ? "drbdadm fails" : std::string(lines.front().substr(0, longest_settings_fault));
    return (found->starts_with('/') ? "" : "/etc/") + std::string(trim_end(found->substr(0, longest_settings_fault), ",.: "));
}

// The dump of these settings, or of DRBD's files. There is no answer if drbdadm cannot be run.
std::optional<Result<std::string>> dump_with(std::string const& mirror, std::string const& settings) {
    std::vector<std::string> argv{"drbdadm", "-d", "dump", "all"};
    if (!settings.empty()) argv.insert(argv.begin() + 1, {"-c", "-"});
    os::ProgramResult const done = os::run_program(
        argv, {.max_output = largest_inspected_text, .input = settings, .searches_path = false, .ends_with_caller = false});
    if (done.code < 0 || done.code == cannot_be_run) return std::nullopt;
    if (done.code != 0) return Error{place_of_error(done.err)};
    if (section_of_dump(done.out, "resource " + mirror).empty()) return Error{"they do not define the resource " + mirror};
    return done.out;
}

// The dump leaves out the option that names udev's links. Without the check of addresses, a disk attaches while its link is down.
std::string shared_sections(std::string_view dump) {
    std::string text = "global {\n    disable-ip-verification;\n";
    std::string const users = read_inspected_file(std::string(drbd_directory) + "global_common.conf").value_or("");
    auto const names_links = [](std::string_view line) { return trim(line).starts_with("udev-always-use-vnr"); };
    if (std::ranges::any_of(split_lines(users), names_links)) text += "    udev-always-use-vnr;\n";
    for (std::string_view const line : split_lines(section_of_dump(dump, "global")))
        if (trim(line).starts_with("cmd-timeout-")) text += fmt::format("{}\n", line);
    return fmt::format("{}    usage-count no;\n}}\n{}", text, section_of_dump(dump, "common"));
}

// The dump repeats the disk's options for each host, at a place where DRBD 8.4 refuses to read them.
std::string without_repeated_options(std::string_view section) {
    std::string text, end_of_block;
    for (std::string_view const line : split_lines(section)) {
        std::size_t const depth = line.find_first_not_of(' ');
        if (end_of_block.empty() && trim(line) == "disk {" && depth > 4) end_of_block = std::string(depth, ' ') + "}";
        if (end_of_block.empty()) text += fmt::format("{}\n", line);
        if (line == end_of_block) end_of_block.clear();
    }
    return text;
}

// clusterd's own file may change during the fault, as after a new host name. It is joined with the last good shared settings.
std::string dump_during_fault(std::string const& mirror, std::string const& copy) {
    if (!is_written_by_clusterd(mirror)) return copy;
    std::string const own = read_inspected_file(drbd_directory + mirror + ".res").value_or("");
    for (std::string_view const shared : {std::string_view(copy), std::string_view()})
        if (auto const joined = dump_with(mirror, shared_sections(shared) + own); joined && *joined) return **joined;
    return copy;
}

SettingsInUse settings_in(std::string const& mirror, std::string_view copy) {
    SettingsInUse settings{.addresses = addresses_in_dump(section_of_dump(copy, "resource " + mirror))};
    pop_line(copy);
    if (copy.starts_with(fault_line_start)) settings.fault = pop_line(copy).substr(fault_line_start.size());
    return settings;
}

}  // namespace

SettingsInUse refresh_settings(std::string const& mirror, Refresh when) {
    UniqueFd const lock(::open(drbd_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    bool const has_lock = ::flock(lock.get(), when == Refresh::awaited ? LOCK_EX : LOCK_EX | LOCK_NB) == 0;
    std::string const path = last_good_settings_path(mirror), stamp = stamp_of_drbd_files();
    std::string const copy = read_inspected_file(path).value_or("");
    if (!has_lock || (when != Refresh::always && copy.starts_with(stamp))) return settings_in(mirror, copy);

    auto const present = dump_with(mirror, "");
    if (!present) return settings_in(mirror, copy);
    std::string const dump = *present ? **present : dump_during_fault(mirror, copy);
    std::string const section = without_repeated_options(section_of_dump(dump, "resource " + mirror));
    std::string const text =
        fmt::format("{}{}{}{}", stamp, *present ? "" : fmt::format("{}{}\n", fault_line_start, present->error()),
                    shared_sections(dump), section);
    if (text == copy) return settings_in(mirror, text);
    auto const check = dump_with(mirror, text);
    bool const is_stored = check && *check && os::replace_file(path, text);
    if (!is_stored && *present) ::unlink(path.c_str());
    return settings_in(mirror, text);
}

void register_settings(std::string const& mirror, std::vector<std::uint32_t> const& minors, SettingsInUse const& settings) {
    std::string const copy = last_good_settings_path(mirror);
    bool const uses_copy = (!settings.fault.empty() || is_written_by_clusterd(mirror)) && ::access(copy.c_str(), F_OK) == 0;
    std::vector<std::string> links{fmt::format("{}drbd-resource-{}.conf", registry_directory, mirror)};
    for (std::uint32_t const volume : minors) links.push_back(fmt::format("{}drbd-minor-{}.conf", registry_directory, volume));
    std::error_code ignored;
    for (std::string const& link : links) {
        if ((std::filesystem::read_symlink(link, ignored) == copy) == uses_copy) continue;
        std::filesystem::remove(link, ignored);  // Without a link, drbdadm reads its usual files.
        if (uses_copy) std::filesystem::create_symlink(copy, link, ignored);
    }
}

}  // namespace clusterd::mirrors
