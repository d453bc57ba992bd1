// Gives each part of an application exactly one place, and judges what the other node has. Pure.
#pragma once

#include "clusterd/features/protect/machine/plan.hpp"

namespace clusterd::applications {

enum class Fate : std::uint8_t { follows, equal, stays, at_risk };

struct Part {
    std::string name = {};
    std::string kind = {};  // file, directory, link, job, service, package or certificate.
    Fate fate = Fate::stays;
    std::string reason = {};    // A clause.
    std::string expected = {};  // The state that the other node must have. It is empty if that does not matter.
    NamedPath facts = {};
};

// The paths, jobs, servers, clients and packages. `plan` is the one for `facts`, or only has the group's name.
std::vector<Part> parts_of(Facts const& facts, Plan const& plan, ProtectOptions const& requested, Spec const& spec);

// Null unless the part is one.
AddedCertificate const* certificate_of(Part const& part, Facts const& facts);

// It asks for those with an expected state.
procedures::DescribeParts question_about(std::vector<Part> const& parts);

// By the parts' names.
using PartStates = std::map<std::string, std::string>;
// How the part differs on the node, as a clause. Otherwise the text is empty.
std::string difference_of(Part const& part, PartStates const& states, std::string const& node);

}  // namespace clusterd::applications
