#include "clusterd/features/protect/machine/installation_answers.hpp"

#include "clusterd/features/protect/machine/answer_rules.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"

namespace clusterd::applications {

std::string answers_for_peer(Names const& packages) {
    if (packages.empty() || machine::distribution_family() != layouts::Family::debian) return {};
    std::string const listing = procedures::value_or_stop(
        os::output_of(machine::package_manager().script_command({"answers"}, {packages.begin(), packages.end()}),
                      {.max_output = longest_answers}));
    Texts own_names = machine::words_between(os::run_program({"hostname", "--all-ip-addresses"}, os::system_query).out, " \n");
    own_names.push_back(own_host_name());
    return travelling_answers(listing, own_names);
}

}  // namespace clusterd::applications
