// The profiles that apply on this machine: the shipped ones, and the operator's files. All functions block.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/profiles/profile.hpp"

#include <sys/types.h>

namespace clusterd::machine {

inline constexpr char profile_directory[] = "/etc/clusterd/applications";

struct LoadedProfiles {
    Profiles profiles;                  // The operator's come last, and each replaces the shipped one of the same name.
    std::vector<std::string> problems;  // One for each file that was skipped, with its place and the next step.
};

// A profile names commands that root runs, so a file is skipped if anyone but root and `trusted` can change it.
LoadedProfiles load_profiles(std::string const& directory = profile_directory, uid_t trusted = 0);

// For commands that change the configuration. It fails if a file was skipped.
Result<Profiles> installed_profiles();

// These ignore the skipped files, so that the daemon works without them.
Profile unit_profile(std::string const& unit);
Profile program_profile(std::string const& program);
Profile resource_profile(ResourceSpec const& resource);  // By the unit of a service, or by the program of a process.
std::vector<ProfileSite> known_sites();                  // An unknown server may be derived from a known one.

// The first test whose program is installed, or an empty one.
ProfileTest installed_test(Profile const& profile);

// Replaces each pattern with its matches. A path without wildcards remains, even if it does not exist.
std::vector<std::string> expand_paths(std::vector<std::string> const& patterns);

}  // namespace clusterd::machine
