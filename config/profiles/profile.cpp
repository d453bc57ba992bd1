#include "config/profiles/profile.hpp"

#include <fnmatch.h>
#include <algorithm>

namespace clusterd {
namespace {

void merge_profile(Profile& all, Profile const& later) {
    for (auto const list : {&Profile::units, &Profile::data, &Profile::files, &Profile::local, &Profile::unprotected,
                            &Profile::clients, &Profile::advice, &Profile::losses, &Profile::programs, &Profile::configuration,
                            &Profile::logs, &Profile::sources, &Profile::preparers})
        for (std::string const& entry : later.*list)
            if (std::ranges::count(all.*list, entry) == 0) (all.*list).push_back(entry);
    for (auto const text : {&Profile::start_timeout, &Profile::stop_timeout, &Profile::stop_signal, &Profile::pam_listing})
        if (!(later.*text).empty()) all.*text = later.*text;
    all.tests.insert(all.tests.begin(), later.tests.begin(), later.tests.end());
    all.questions.insert(all.questions.begin(), later.questions.begin(), later.questions.end());
    all.names.insert(all.names.end(), later.names.begin(), later.names.end());
    all.back_ends.insert(all.back_ends.end(), later.back_ends.begin(), later.back_ends.end());
    all.is_stateless = all.is_stateless || later.is_stateless;
    all.needs_sync = all.needs_sync || later.needs_sync;
    all.has_numeric_owners = all.has_numeric_owners || later.has_numeric_owners;
    all.runs_in_kernel = all.runs_in_kernel || later.runs_in_kernel;
    all.precedes_address = all.precedes_address || later.precedes_address;
    all.starts_instances = all.starts_instances || later.starts_instances;
    if (later.check) {
        all.check = later.check;
        all.port = later.port;
    }
    if (later.site) all.site = later.site;
    if (later.accounts) all.accounts = later.accounts;
    if (later.reload) all.reload = later.reload;
    if (later.may_run_warm) all.may_run_warm = later.may_run_warm;
    if (later.safe_for_trial) all.safe_for_trial = later.safe_for_trial;
}

std::string name_of_program(std::string const& path) {
    return path.substr(path.rfind('/') + 1);
}

}  // namespace

bool matches_any(std::vector<std::string> const& patterns, std::string const& name) {
    // The name of a unit may contain a backslash.
    return std::ranges::any_of(
        patterns, [&name](std::string const& pattern) { return ::fnmatch(pattern.c_str(), name.c_str(), FNM_NOESCAPE) == 0; });
}

Profile profile_of_unit(Profiles const& profiles, std::string const& unit) {
    Profile all;
    for (Profile const& profile : profiles)
        if (!unit.empty() && matches_any(profile.units, unit)) merge_profile(all, profile);
    return all;
}

Profile profile_of_program(Profiles const& profiles, std::string const& program) {
    Profile all;
    for (Profile const& profile : profiles)
        if (std::ranges::count(profile.programs, name_of_program(program), name_of_program) != 0) merge_profile(all, profile);
    return all;
}

bool uses_address(ProfileCheck const& check) {
    return std::ranges::any_of(check.attributes,
                               [](auto const& each) { return each.second.find(address_placeholder) != std::string::npos; });
}

int port_to_check(Profile const& profile, std::vector<std::pair<std::string, int>> const& listeners) {
    auto const serves_clients = [&profile](auto const& listener) {
        return listener.second == profile.port && !listener.first.starts_with("127.") && listener.first != "::1";
    };
    return listeners.empty() || std::ranges::any_of(listeners, serves_clients) ? profile.port : 0;
}

}  // namespace clusterd
