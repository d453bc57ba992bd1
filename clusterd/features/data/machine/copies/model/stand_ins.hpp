// Files whose account this node lacks get an ID that nobody has here. The home's folder `owners` records the account of each such
// stand-in, so that the files keep their owner when they are copied back, and get the account once it exists here.
#pragma once

#include "clusterd/features/data/machine/copies/model/homes.hpp"
#include "clusterd/features/data/machine/files/disk/metadata.hpp"

namespace clusterd::copying {

// It caches the accounts, so use one object for one moment.
class HomeMetadata {
public:
    explicit HomeMetadata(Homes homes) : homes_(std::move(homes)) {}

    // For the home in which the path lies.
    files::Metadata& of(std::string const& path);
    void forget() { by_home_.clear(); }

private:
    Homes homes_;
    std::map<std::string, files::Metadata> by_home_;
};

// Such as "user anna".
std::vector<std::string> missing_accounts(Homes const& homes, std::string const& home);
bool has_needless_stand_ins(Homes const& homes, std::string const& home);
// Gives the files to the accounts that exist by now, and forgets the stand-ins that no file has. No moment may be incomplete.
void replace_stand_ins(Homes const& homes, std::string const& home);

}  // namespace clusterd::copying
