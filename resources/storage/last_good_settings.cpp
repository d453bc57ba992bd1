#include "resources/storage/last_good_settings.hpp"

#include "clusterd/platform/guard/shared.hpp"
#include "clusterd/platform/os/files.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_dump.hpp"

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

Result<std::string> settings_of_mirror(std::string const& mirror, std::function<Result<std::string>()> const& dump) {
    std::string const copy = read_inspected_file(last_good_settings_path(mirror)).value_or("");
    std::string section(section_of_dump(copy, "resource " + mirror));
    if (!section.empty() && copy.starts_with(stamp_of_drbd_files())) return section;
    Result<std::string> present = dump();
    if (present || section.empty()) return present;
    return section;
}

}  // namespace clusterd
