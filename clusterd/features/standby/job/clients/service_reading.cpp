#include "clusterd/features/standby/job/clients/service_reading.hpp"

#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/log_lines.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_read_files = 400, most_named_paths = 200;

std::uint32_t stamp_of_reading(Reading const& reading, std::string const& process) {
    auto stamp = static_cast<std::uint32_t>(std::hash<std::string>()(process));
    for (std::string const& path : reading.files) stamp += machine::stamp_of(path);
    return stamp;
}

// If the server is told which file to read, its neighbours in the directory may be unused.
machine::Footprint files_of_service(Service const& service, machine::ServiceDescription const& described,
                                    machine::ProcessDescription const& process) {
    machine::Footprint found;
    std::error_code error;
    std::filesystem::path const directory = process.directory;
    std::vector<std::string> const& arguments = process.arguments;
    bool is_told = false;
    for (std::size_t index = 1; index < arguments.size(); ++index) {
        std::string const path = directory / arguments[index].substr(arguments[index].find('=') + 1);
        bool const is_its_file = std::ranges::count(described.profile.tests, arguments[index - 1], &ProfileTest::file_option) > 0;
        if (is_its_file || (std::filesystem::is_regular_file(path, error) && !machine::comes_from_a_package(path)))
            found.named.insert(path);
        is_told = is_told || is_its_file;
    }
    if (is_told) return found;
    std::vector<std::string> const& paths = described.configuration.empty() ? service.paths : described.configuration;
    found.configuration.insert(paths.begin(), paths.end());
    return found;
}

bool is_for_readers(std::filesystem::path const& path) {
    static std::set<std::string> const extensions{".html", ".htm", ".css",  ".md",      ".rst",
                                                  ".txt",  ".svg", ".http", ".example", ".sample"};
    return extensions.contains(path.extension()) || path.filename().string().starts_with("README");
}

// The walk leaves out /run, where a configuration may be generated.
void add_generated_configuration(machine::Footprint const& footprint, machine::ConfigurationWalk& walk) {
    for (std::string const& path : footprint.named)
        if (path.starts_with("/run/") && (path.ends_with(".conf") || path.ends_with(".cfg"))) {
            walk.files.try_emplace(path);
            walk.stamps[path] = machine::stamp_of(path);
        }
}

// Many words that begin with a slash are parts of URLs, whose first directory does not exist.
void read_configuration(std::string const& text, Profile const& profile, Reading& reading) {
    read_mentions(text, profile, reading);
    if (text.find('\0') != std::string::npos) return;
    for (std::string const& word : os::absolute_paths_in(text)) {
        std::string const path(trim_end(word, "/"));
        std::size_t const second = path.find('/', 1);
        bool const is_plain = std::ranges::all_of(path, [](char each) { return each > '*' && each <= 'z' && each != '?'; });
        if (second == std::string::npos || !is_plain || trial::is_within_any(path, {"/proc", "/sys", "/dev"})) continue;
        if (reading.named.size() >= most_named_paths || std::ranges::count(reading.named, path) > 0) continue;
        if (::access(path.substr(0, second).c_str(), F_OK) == 0) reading.named.push_back(path);
    }
}

// A log that is not named after the service may be that of the whole machine.
void add_named_logs(Service const& service, Reading& reading) {
    std::string const stem = service.unit.substr(0, service.unit.find_first_not_of("abcdefghijklmnopqrstuvwxyz"));
    for (std::string const& path : reading.named)
        if (path.ends_with(".log") && !stem.empty() && path.find(stem) != std::string::npos) reading.logs.push_back(path);
}

}  // namespace

void refresh_reading(Service& service, std::string const& process) {
    if (!service.reading.files.empty() && service.reading.stamp == stamp_of_reading(service.reading, process)) return;
    auto const described = machine::describe_service(
        {.unit = service.unit, .program = service.program, .processes = std::vector(process.empty() ? 0U : 1U, process)},
        {.configuration = true, .invocation = true, .environment = true});
    auto const first = described.looks.empty() ? machine::ProcessDescription() : described.looks.front();
    Profile const& profile = described.profile;
    Reading reading{.files = profile.sources, .logs = profile.logs};
    reading.files.emplace_back(machine::profile_directory);
    for (ProfileQuestion const& question : profile.questions) reading.hints.push_back({question.port, question.dialect});
    reading.stamp = stamp_of_reading(reading, process);
    for (auto const* const words : {&first.arguments, &first.environment}) {
        std::string text;
        for (std::string const& word : *words) text += word + "\n";
        read_configuration(text, {}, reading);
    }
    machine::Footprint const footprint = files_of_service(service, described, first);
    machine::ConfigurationWalk walk = machine::walk_configuration(footprint, {});
    add_generated_configuration(footprint, walk);
    for (auto const& [path, file] : walk.files) {
        if (file.origin == machine::Origin::mentioned || machine::is_dormant(path) || is_for_readers(path)) continue;
        if (reading.files.size() >= most_read_files) break;
        reading.files.push_back(path);
        reading.stamp += walk.stamps.at(path);
        if (!file.is_directory) read_configuration(machine::text_of_file(path), profile, reading);
    }
    add_named_logs(service, reading);
    for (std::string const& name : service.checked_names)
        if (is_host_name(name) && std::ranges::count(reading.names, name, &ServedName::name) == 0)
            reading.names.push_back({"http", name});
    std::erase_if(reading.mentions, [&reading](Mention const& mention) {
        return !mention.is_declared && std::ranges::count(reading.names, mention.place.host, &ServedName::name) > 0;
    });
    if (reading.mentions.size() > most_back_ends)
        std::erase_if(reading.mentions, [](Mention const& mention) { return !mention.is_declared && !mention.has_own_port; });
    if (reading.mentions.size() > most_back_ends) reading.mentions.resize(most_back_ends);
    service.reading = std::move(reading);
}

}  // namespace clusterd::clients
