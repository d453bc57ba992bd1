// What apt and dpkg know about packages that are not the distribution's. All functions block, unless they are marked as pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

// A directory for the package manager's work, which only root can read. It is removed with its contents.
class PackageFolder {
public:
    PackageFolder();
    PackageFolder(PackageFolder const&) = delete;
    PackageFolder& operator=(PackageFolder const&) = delete;
    ~PackageFolder();

    Result<std::string> path() const;

private:
    std::string path_ = "/var/tmp/clusterd-packages-XXXXXX";
    std::string failure_;
};

struct PackageVersion {
    std::string name = {}, version = {}, maintainer = {};
    std::vector<std::string> depends = {};                 // With all alternatives. Only an installed package has them.
    std::vector<std::vector<std::string>> relations = {};  // The same, as lists of alternatives.
    std::vector<std::string> provides = {};
};

Result<std::map<std::string, PackageVersion>> installed_versions();

// The versions that apt can download. `lists` is as for PackageManager::simulation_command.
Result<std::vector<PackageVersion>> offered_versions(std::vector<std::string> const& names, std::string const& lists);

// An installed package's fields, as in a repository's index.
Result<std::string> record_of_package(std::string const& name);

// Writes NAME.deb for each NAME=VERSION, which must be installed. It takes the vendor's file from apt's cache or repository, or
// else rebuilds the package from the installed files.
Result<Done> pack_packages(std::string const& directory, std::vector<std::string> const& packages);

// Those of all of apt's sources.
Result<std::vector<std::string>> repository_addresses();

struct VendorRepository {
    std::string file = {}, address = {};  // The file names it as a source.
    std::set<std::string> packages = {};
    std::vector<std::string> addresses = {};   // All that the file has.
    std::vector<std::string> companions = {};  // The files with its keys and its pins.
    std::string obstacle = {};                 // Why these files must not be copied. The addresses may then be secret.
};

// The vendors' repositories from which these installed packages have come.
Result<std::vector<VendorRepository>> repositories_of(std::vector<std::string> const& names);

// Fills in the addresses, the keys and the obstacle from the text of its file. `logins` is the text of apt's auth.conf. Pure.
void read_repository(VendorRepository& repository, std::string_view text, std::string_view logins);

}  // namespace clusterd::machine
