// Whether this node's Samba could serve a share as the owner's does.
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/resource_types/shares.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/shares/samba_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <mutex>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

constexpr std::size_t most_listed_samba_users = 20;

struct SambaFacts {
    std::string configuration;
    bool responds = false;
    InspectionOutput testparm;
    std::map<std::string, std::string> global;   // names in lower case and without spaces
    std::optional<std::set<std::string>> users;  // unset if Samba does not keep them in a local file
    Instant gathered = long_ago;

    std::string parameter(std::string const& name) const {
        auto const found = global.find(name);
        return found == global.end() ? "" : smb_folded(found->second);
    }
    bool is_domain_member() const {
        return parameter("security") == "ads" || parameter("security") == "domain" || parameter("serverrole") == "member server";
    }
};

SambaFacts gather_samba_facts(std::string const& configuration) {
    SambaFacts facts;
    facts.configuration = configuration;
    facts.testparm = run_for_inspection({"testparm", "-s", configuration});
    facts.global = testparm_section(facts.testparm.output, "global").value_or(facts.global);
    facts.responds = pong_pid(run_for_inspection({"smbcontrol", "-s", configuration, "-t", "3", "smbd", "ping"}).output) != 0;
    std::string const backend = facts.parameter("passdbbackend");
    if (!facts.is_domain_member() && (backend.empty() || backend.starts_with("tdbsam"))) {
        InspectionOutput const listed = run_for_inspection({"pdbedit", "-s", configuration, "-d", "0", "-L"});
        std::set<std::string> users;
        std::istringstream lines(listed.output);
        for (std::string line; std::getline(lines, line);)
            if (line.find(':') < line.find(' ')) users.insert(line.substr(0, line.find(':')));
        if (listed.exit_code == 0) facts.users = std::move(users);
    }
    facts.gathered = boot_now();
    return facts;
}

// All shares are inspected at the same moment. Those that arrive while Samba is being queried share the result.
SambaFacts current_samba_facts() {
    static std::mutex mutex;
    static SambaFacts newest;
    std::string const configuration = path_for_tests_or("CLUSTERD_SMB_CONF", "/etc/samba/smb.conf");
    Instant const asked = boot_now();
    std::lock_guard const lock(mutex);
    if (newest.gathered < asked || newest.configuration != configuration) newest = gather_samba_facts(configuration);
    return newest;
}

std::string summary_of_samba_users(std::set<std::string> const& users) {
    std::string const all = fmt::format("{}", fmt::join(users, ", "));
    if (users.size() <= most_listed_samba_users) return users.empty() ? "none" : all;
    std::uint32_t checksum = 0;
    for (char const c : all) checksum = checksum * 31 + static_cast<unsigned char>(c);
    return fmt::format("{} users, checksum {:08x}", users.size(), checksum);
}

void add_samba_settings(SambaFacts const& facts, Inspection& found) {
    if (facts.users)
        found.settings.push_back({Setting::server, "Samba's users (pdbedit -L)", summary_of_samba_users(*facts.users)});
    std::vector<std::string> mapping;
    for (auto const& [name, value] : facts.global)
        if (name.starts_with("idmapconfig")) mapping.push_back(name.substr(11) + " = " + value);
    found.settings.push_back(
        {Setting::server, "Samba's idmap config", fmt::format("{}", fmt::join(mapping, "; ")).substr(0, 1000)});
}

// The backends tdb and autorid hand out numbers in the order in which each node first meets an account or a domain.
void check_samba_idmap(SambaFacts const& facts, Inspection& found) {
    if (!facts.is_domain_member()) return;
    std::string const domain = facts.parameter("workgroup").empty() ? "workgroup" : facts.parameter("workgroup");
    std::string backend = facts.parameter("idmapconfig" + domain + ":backend");
    if (backend.empty()) backend = facts.parameter("idmapconfig*:backend");
    if (!backend.empty() && backend != "tdb" && backend != "autorid") return;
    auto& list = backend == "autorid" ? found.remarks : found.lacks;
    list.push_back(
        {.message = fmt::format("Samba maps domain accounts with the idmap backend {}, which assigns IDs separately on each node. "
                                "The owner of a file can therefore change when the group moves",
                                backend.empty() ? "tdb" : backend),
         .next = fmt::format("on both nodes, set \"idmap config {} : backend\" to rid or ad, with the same range; existing "
                             "files must then be changed to the new IDs",
                             domain)});
}

void check_samba_interfaces(SambaFacts const& facts, InspectionRequest const& request, Inspection& found) {
    if (facts.parameter("bindinterfacesonly") != "yes") return;
    for (std::string const& address : request.addresses)
        if (facts.parameter("interfaces").find(address) == std::string::npos)
            return found.lacks.push_back(
                {.message = fmt::format("smbd would not listen on {}, because \"bind interfaces only\" is set", address),
                 .next = "remove the line \"bind interfaces only\" from " + facts.configuration + ", then run: systemctl restart " +
                         machine::system_names().samba_unit});
}

}  // namespace

void inspect_samba(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    auto const fail = [&found](std::string what, std::string todo) {
        found.lacks.push_back({.message = std::move(what), .next = std::move(todo), .definite = true});
    };
    auto const lack = [&found](std::string what, std::string todo) {
        found.lacks.push_back({.message = std::move(what), .next = std::move(todo)});
    };
    for (char const* program : {"smbd", "smbcontrol", "testparm", "smbstatus"})
        if (find_program(program).empty()) return fail(std::string(program) + " isn't installed", "install the package samba");
    SambaFacts const facts = current_samba_facts();
    if (facts.testparm.exit_code < 0)
        return lack("testparm did not finish, so Samba's configuration was not checked", "see testparm -s " + facts.configuration);
    if (facts.testparm.exit_code != 0)
        return fail("Samba's configuration cannot be loaded: " + facts.testparm.last_line(),
                    "see testparm -s " + facts.configuration);
    // The accounts and the ID mappings then move too.
    bool const is_one_server =
        comes_with_group(facts.global.contains("statedirectory") ? facts.global.at("statedirectory") : "/var/lib/samba", request);
    if (!is_one_server) add_samba_settings(facts, found);
    if (request.runs_here) return;
    if (!facts.responds && !request.provided)
        fail("smbd is not running, or does not respond",
             fmt::format("systemctl enable --now {}", machine::system_names().samba_unit));
    std::string const include = path_for_tests_or("CLUSTERD_SAMBA_DIRECTORY", "/run/samba") + "/clusterd.conf";
    if (!is_one_server && !comes_with_group(std::filesystem::weakly_canonical(facts.configuration), request) &&
        !machine::samba_includes(facts.configuration, include))
        lack(facts.configuration + " does not include the cluster's shares",
             fmt::format("add the line \"include = {}\" to the section [global], then run: systemctl reload {}", include,
                         machine::system_names().samba_unit));
    std::string const share = share_name(resource.attributes, resource.name);
    if (testparm_section(facts.testparm.output, share) && !testparm_section(read_inspected_file(include).value_or(""), share))
        lack(fmt::format("Samba already defines a share [{}] on this node", share),
             "remove that share from " + facts.configuration);
    if (!is_one_server) check_samba_idmap(facts, found);
    check_samba_interfaces(facts, request, found);
}

}  // namespace clusterd
