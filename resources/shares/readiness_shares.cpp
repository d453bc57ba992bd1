// The readiness checks of <file-share> and <print-queue>. The part for each server has its own file.
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/readiness_parts.hpp"

namespace clusterd {

void check_file_share_readiness(ReadinessCheck& check) {
    if (check.attribute("protocol") == "smb")
        inspect_samba(check.resource, check.request, check.found);
    else if (check.attribute("server") == "kernel")
        inspect_kernel_nfs(check.resource, check.request, check.found);
    else
        inspect_ganesha(check.resource, check.request, check.found);
    std::string const path = check.attribute("path");
    if (!check.request.provided && !comes_with_group(path, check.request)) check.require_directory(path, "the shared directory");
}

void check_print_queue_readiness(ReadinessCheck& check) {
    inspect_print_server(check.resource, check.request, check.found);
}

}  // namespace clusterd
