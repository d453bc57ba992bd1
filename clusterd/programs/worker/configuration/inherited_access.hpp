// The databases and NFS exports that are open to every host only because an older version's default was
// (config/default_access.hpp).
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/status.hpp"
#include "config/default_access.hpp"

#include <vector>

namespace clusterd {

class InheritedAccess {
public:
    // It reads a configuration's text only once.
    void follow(ConfigPtr const& config);
    // Whether the stored text still lacks one of the former values.
    [[nodiscard]] bool is_unwritten() const { return is_unwritten_; }
    void warn(Status& status) const;

private:
    ConfigPtr config_;
    std::vector<AccessAttribute> undecided_;
    bool is_unwritten_ = false;
};

}  // namespace clusterd
