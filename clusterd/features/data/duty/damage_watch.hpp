// Names a damaged filesystem. One that cannot be mounted without a repair is taken offline, as by an operator, so that the group
// does not move and no node checks it again until `clusterctl repair`.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/model/messages/space.hpp"

#include <map>

namespace clusterd {

class DamageWatch {
public:
    explicit DamageWatch(DutyContext const& context) : context_(context) {}

    // The core would begin a failover, so it learns of the failed start only after the decision, or after some seconds.
    void intercept(EventOffer& offer);
    void follow();
    std::vector<Finding> findings(std::vector<FilesystemSpace> const& measured) const;

private:
    bool is_held_offline(std::string const& resource) const;
    void take_offline(std::string const& resource);

    DutyContext const& context_;
    std::map<std::string, WithheldEvent> failed_;  // The failed start of each damaged filesystem.
};

}  // namespace clusterd
