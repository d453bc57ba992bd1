#include "resources/storage/last_good_settings.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/guard/shared.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/values.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

namespace clusterd {

std::string last_good_settings_path(std::string const& mirror) {
    return drbd_directory + mirror + ".last-good";
}

bool is_written_by_clusterd(std::string const& mirror) {
    return ::access((drbd_directory + mirror + ".json").c_str(), F_OK) == 0;
}

std::string stamp_of_drbd_files() {
    std::string const module = read_inspected_file("/proc/drbd").value_or("");
    std::string seen = module.substr(0, module.find('\n'));
    for (char const* const pattern : {"/etc/drbd*.conf", "/etc/drbd.d/*.conf", "/etc/drbd.d/*.res"})
        for (std::string const& path : os::glob_paths(pattern, 0))
            if (struct stat file{}; ::stat(path.c_str(), &file) == 0)
                seen += fmt::format(" {} {} {} {}.{}", path, file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
    return fmt::format("# clusterd rewrites this copy of DRBD's settings. Do not edit it. Stamp: {:08x}\n",
                       guard::crc32c(seen.data(), seen.size(), 0));
}

std::string_view section_of_dump(std::string_view dump, std::string const& heading) {
    std::string const opening = heading + " {\n";
    std::size_t begin = 0;
    if (!dump.starts_with(opening)) {
        begin = dump.find("\n" + opening);
        if (begin++ == std::string_view::npos) return {};
    }
    std::size_t const end = dump.find("\n}\n", begin);
    return end == std::string_view::npos ? std::string_view() : dump.substr(begin, end + 3 - begin);
}

std::vector<std::string> addresses_in_dump(std::string_view section) {
    std::vector<std::string> addresses;
    for (std::string_view const line : split_lines(section)) {
        std::vector<std::string> const words = split_blanks(trim_end(line, " ;{"));
        for (std::size_t index = 1; index < words.size(); ++index) {
            std::string_view const endpoint = words[index];
            if (words[index - 1] == "ipv4" || words[index - 1] == "ipv6")
                addresses.emplace_back(trim(endpoint.substr(0, endpoint.rfind(':')), "[]"));
        }
    }
    return addresses;
}

Result<std::string> settings_of_mirror(std::string const& mirror, std::function<Result<std::string>()> const& dump) {
    std::string const copy = read_inspected_file(last_good_settings_path(mirror)).value_or("");
    std::string section(section_of_dump(copy, "resource " + mirror));
    if (!section.empty() && copy.starts_with(stamp_of_drbd_files())) return section;
    Result<std::string> present = dump();
    if (present || section.empty()) return present;
    return section;
}

}  // namespace clusterd
