#include "resources/commands/readiness_jobs.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

// A certificate's file in renewal/ has lines such as "authenticator = dns-rfc2136".
std::set<std::string> certbot_plugins_in_use() {
    std::set<std::string> plugins;
    for (auto const& file : unit_files::entries_of_directory("/etc/letsencrypt/renewal")) {
        std::string const text = file.extension() == ".conf" ? read_inspected_file(file).value_or("") : "";
        for (std::string_view const line : split_lines(text))
            if (line.starts_with("authenticator =") || line.starts_with("installer ="))
                plugins.emplace(trim(line.substr(line.find('=') + 1)));
    }
    for (char const* const built_in : {"", "None", "null", "manual", "standalone", "webroot"}) plugins.erase(built_in);
    return plugins;
}

// Only Debian's layout is known.
void check_certbot_plugins(ReadinessCheck& check) {
    std::filesystem::path const modules = "/usr/lib/python3/dist-packages";
    std::error_code error;
    if (!std::filesystem::exists(modules / "certbot", error)) return;
    for (std::string const& plugin : certbot_plugins_in_use()) {
        std::string module = "certbot_" + plugin;
        std::ranges::replace(module, '-', '_');
        bool is_installed = std::filesystem::exists(modules / module, error);
        for (auto const& python : unit_files::entries_of_directory("/usr/local/lib"))
            is_installed = is_installed || std::filesystem::exists(python / "dist-packages" / module, error);
        if (!is_installed)
            check.doubt(fmt::format("certbot lacks its plugin {}, so it cannot renew the certificates", plugin),
                        "install the package python3-certbot-" + plugin);
    }
}

}  // namespace

void check_job_programs(ReadinessCheck& check) {
    std::string const unit = check.attribute("unit");
    if (unit == "certbot.timer") check_certbot_plugins(check);
    if (unit.starts_with("clusterd-cron@") && find_program("crontab").empty())
        check.doubt("cron is not installed, so the group's cron jobs would not run", "install the package cron");
}

}  // namespace clusterd
