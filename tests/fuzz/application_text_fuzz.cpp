// Any bytes as a profile, a preparation, a cron file, a backup script, apt's sources, a trust store, debconf's answers
// and a server's configuration. A guard keeps the jobs, and is added only once.
#include "clusterd/features/protect/machine/answer_rules.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/preparation_text.hpp"
#include "clusterd/features/protect/machine/trust_stores.hpp"
#include "clusterd/platform/machine/backup_tools.hpp"
#include "clusterd/platform/machine/cron_text.hpp"
#include "clusterd/platform/machine/packages/vendors.hpp"
#include "config/edit/edits.hpp"
#include "config/profiles/profile.hpp"

#include <cstdlib>

namespace {

void check_preparation(std::string const& text) {
    using namespace clusterd::applications;
    if (auto const preparation = parse_preparation(text))
        for (ServerSetting const& setting : preparation->settings)
            if (setting.name.size() <= setting_prefix.size() || setting.name[setting_prefix.size()] == '-') std::abort();
}

void check_mentions(std::string const& text) {
    using namespace clusterd::applications;
    for (std::string const& path : paths_in(text))
        if (application_root(path).size() > path.size()) std::abort();
    for (int const port : local_ports_in(text))
        if (port < 1 || port > 65535) std::abort();
    if (databases_in(text).size() > 3) std::abort();
}

void check_backups(std::string const& text) {
    int files = 0;
    auto const read = [&](std::string const& path) {
        return std::map<std::string, std::string>{{path, ++files <= 3 ? text.substr(0, 300) : ""}};
    };
    for (auto const& run : clusterd::backups::backups_in("job", text, read))
        for (std::string const& root : run.roots)
            if (!root.empty() && !root.starts_with('/')) std::abort();
}

// No address with a password may be copied.
void check_repository(std::string const& text) {
    clusterd::machine::VendorRepository repository{"/etc/apt/sources.list.d/vendor.list"};
    clusterd::machine::read_repository(repository, text, "");
    for (std::string const& address : repository.addresses)
        if (repository.obstacle.empty() && address.find('@') != std::string::npos) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd;
    using namespace clusterd::applications;
    using namespace clusterd::machine;
    std::string const text(reinterpret_cast<char const*>(data), size);
    if (auto const profile = parse_profile(text)) {
        if (text.size() > longest_profile || profile->port < 0 || profile->port > 65535) std::abort();
        auto const lines = editing::service_lines({.name = "a", .unit = "a.service", .port = profile->port, .profile = *profile});
        if (profile->port != 0 && lines.size() < 3) std::abort();
    }
    for (CronFormat const format : {CronFormat::system_table, CronFormat::user_table, CronFormat::script}) {
        auto const guarded = with_cron_guard(text, format, "shop");
        if (!guarded) continue;
        if (cron_jobs_in(*guarded, format).size() != cron_jobs_in(text, format).size()) std::abort();
        if (has_unguarded_cron_job(*guarded, format) || group_of_cron_guard(*guarded, format) != "shop") std::abort();
        if (with_cron_guard(*guarded, format, "shop") != guarded) std::abort();
    }
    for (std::string const& certificate : certificates_in(text))
        if (certificate.size() > text.size() || common_name_of(certificate).find('\n') != std::string::npos) std::abort();
    check_backups(text);
    check_mentions(text);
    if (travelling_answers(text, {"alpha"}).find("\\\n") != std::string::npos) std::abort();
    check_preparation(text);
    check_repository(text);
    if (commands_in(text).contains("")) std::abort();
    return 0;
}
