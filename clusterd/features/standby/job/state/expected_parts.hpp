// What the other node must have of a running application, apart from what follows its group. Pure.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"
#include "clusterd/wire/application_state.hpp"

namespace clusterd::applications {

// Each finding is `model` with a name and a reason.
std::vector<procedures::ExpectedPart> expected_parts(Facts const& facts, ProtectOptions const& requested, Spec const& spec,
                                                     procedures::UnprotectedState const& model);

// The services and the mail that the application gets from its machine.
std::vector<procedures::ExpectedPart> expected_services(Facts const& facts, ProtectOptions const& requested, Spec const& spec,
                                                        procedures::UnprotectedState const& model);

}  // namespace clusterd::applications
