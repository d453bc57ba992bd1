// Simulates and makes an installation of packages, in which no unit or job starts. All functions block, and throw Stop.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/actions/applications.hpp"

namespace clusterd::procedures {

// It changes nothing, not even apt's lists, although dnf may renew its cache. It fills in only what concerns packages.
PreviewEquipment::Reply preview_packages(std::vector<NeededPackage> const& packages);

// It also completes an installation that was interrupted.
void install_packages(Equipment const& equipment);

// The standard output of a program that must succeed.
std::string output_or_stop(Texts command, Duration timeout = std::chrono::minutes(5));
Texts followed_by(Texts command, Texts const& arguments);

}  // namespace clusterd::procedures
