// Prints what check-standby would report on this machine for each resource of a configuration. The tests with real volumes and
// guests use it, because they run a single node, which is never the standby.
#include "clusterd/platform/os/files.hpp"
#include "config/builder/depends.hpp"
#include "config/parse.hpp"
#include "resources/common/readiness.hpp"

#include <iostream>

int main(int argc, char** argv) {
    using namespace clusterd;
    auto const text = os::read_file(argc == 2 ? argv[1] : "", config_max_bytes);
    auto const spec = parse_config(text ? *text : "", "cluster.xml").spec;
    if (!spec) {
        std::cerr << "usage: readiness_report VALID-CONFIGURATION\n";
        return 2;
    }
    for (GroupSpec const& group : spec->groups) {
        for (ResourceSpec const& resource : group.resources) {
            InspectionRequest const request{.provided = !names_in(resource.depends).empty()};
            for (Finding const& lack : inspect_resource(resource, request, nullptr).lacks)
                std::cout << resource.name << ": " << lack.message << "; " << lack.next << "\n";
        }
    }
    return 0;
}
