// Simulates and makes an installation of packages, in which no unit or job starts. All functions block, and throw Stop.
#pragma once

#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/packages.hpp"

namespace clusterd::procedures {

// It changes nothing, not even apt's lists, although dnf may renew its cache. It fills in only what concerns packages.
PreviewRequirements::Reply preview_packages(std::vector<NeededPackage> const& packages);

// It also completes an installation that was interrupted.
void install_packages(PeerRequirements const& equipment);

FindOffers::Reply find_offers(FindOffers const& question);
void add_repository(AddRepository const& action);
void store_answers(std::string const& answers);

// The file that StoreImagePart writes.
std::string incoming_archive();

inline constexpr os::ProgramOptions installation_tool{.timeout = std::chrono::minutes(5), .searches_path = false};

Texts followed_by(Texts command, Texts const& arguments);

}  // namespace clusterd::procedures
