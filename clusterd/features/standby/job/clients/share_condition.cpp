// Finds the shares that Samba could not open, although it runs and answers. Samba refuses a client without a password before it
// looks at the share, so this examines what the share needs. See service_condition.hpp.
#include "agents/text.hpp"
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/clients/share_list.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/footprint.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/service_logs.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <optional>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_share_troubles = 16;
constexpr Duration time_for_share_tools = std::chrono::seconds(5);
constexpr int getent_found_nothing = 2;

// A tool is asked only if the usual files do not have what is needed. A tool that fails or is late proves nothing.
class ShareExaminer {
public:
    bool lacks(ShareNeed const& need) {
        if (need.kind == ShareNeed::Kind::directory) return lacks_directory(need.name);
        if (need.kind == ShareNeed::Kind::module) return lacks_module(need.name);
        return lacks_account(need.kind == ShareNeed::Kind::user ? "passwd" : "group", need.name);
    }

    os::ProgramResult ask(std::vector<std::string> command) const {
        Duration const left = deadline_ - boot_now();
        if (left <= Duration{0}) return {};
        return os::run_program(std::move(command), {.timeout = left, .searches_path = false});
    }

private:
    bool lacks_directory(std::string const& path) const {
        std::error_code error;
        return !trial::is_within_any(path, remote_) && !std::filesystem::is_directory(path, error);
    }

    bool lacks_module(std::string const& name) {
        for (char const* const libraries : {"/usr/lib/*-linux-*", "/usr/lib64"})
            if (!machine::paths_matching(fmt::format("{}/samba/vfs/{}.so", libraries, name)).empty()) return false;
        if (!modules_) modules_ = modules_of_samba(ask({"smbd", "-b"}).output().value_or(""));
        return !modules_->directory.empty() && !modules_->built_in.contains(name) &&
               ::access(fmt::format("{}/{}.so", modules_->directory, name).c_str(), F_OK) != 0;
    }

    bool lacks_account(std::string const& database, std::string const& name) const {
        if (("\n" + machine::text_of_file("/etc/" + database)).find("\n" + name + ":") != std::string::npos) return false;
        return ask({"getent", database, name}).code == getent_found_nothing;
    }

    Instant const deadline_ = boot_now() + time_for_share_tools;
    std::vector<std::string> const remote_ = remote_mount_points();
    std::optional<SambaModules> modules_;
};

Trouble trouble_of_share(ShareNeed const& need, std::string const& unit) {
    auto const trouble = [&need](char const* noun, std::string const& next) {
        return Trouble{one_line(need.kind == ShareNeed::Kind::directory ? need.name : fmt::format("{} {}", noun, need.name)),
                       one_line(fmt::format("{} cannot be opened, because {} {} is missing",
                                            need.share == "global" ? "the shares" : "the share " + need.share, noun, need.name)),
                       next};
    };
    if (need.kind == ShareNeed::Kind::directory)
        return trouble("its directory", "If the other node has the directory, move the group there, and run 'clusterctl protect " +
                                            os::service_stem(unit) + "'.");
    if (need.kind == ShareNeed::Kind::module)
        return trouble("the VFS module", "Install its package, such as samba-vfs-modules, or correct 'vfs objects' in smb.conf.");
    return need.kind == ShareNeed::Kind::user
               ? trouble("the user", "Create the user with the same ID on both nodes, or correct 'force user' in smb.conf.")
               : trouble("the group", "Create the group with the same ID on both nodes, or correct 'force group' in smb.conf.");
}

}  // namespace

// The data is not mounted while the service is down. testparm knows which files are in use, but is too slow for each round.
void examine_shares(Service& service) {
    if (service.condition.users.empty() || (service.unit != "smbd.service" && service.unit != "smb.service")) return;
    ShareExaminer examiner;
    auto const has_dead_share = [&examiner](std::string const& file) {
        return std::ranges::any_of(needs_of_shares(machine::text_of_file(file)),
                                   [&examiner](ShareNeed const& need) { return examiner.lacks(need); });
    };
    if (std::ranges::none_of(service.reading.files, has_dead_share)) return;
    for (ShareNeed const& need : needs_of_shares(examiner.ask({"testparm", "-s", machine::samba_configuration()}).out))
        if (service.condition.troubles.size() < most_share_troubles && examiner.lacks(need))
            service.condition.troubles.push_back(trouble_of_share(need, service.unit));
}

}  // namespace clusterd::clients
