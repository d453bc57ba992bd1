#include "config/nfs_server.hpp"

#include "config/attributes.hpp"

namespace clusterd {

std::string_view nfs_server_with_grace(GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources) {
        Attributes const given(resource.attributes);
        if (resource.type == "file-share" && given.yes("grace")) return ganesha_unit;
        if (resource.type != "service" || given.text("runs") == "both") continue;
        std::string const unit = given.text("unit");
        if (unit == kernel_nfs_unit || unit == "nfs-kernel-server.service") return kernel_nfs_unit;
        if (unit == ganesha_unit) return ganesha_unit;
    }
    return {};
}

}  // namespace clusterd
