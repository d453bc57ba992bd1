#include "clusterd/features/standby/job/state/expected_parts.hpp"

#include "clusterd/features/protect/machine/parts.hpp"
#include "clusterd/features/protect/machine/places.hpp"

#include <algorithm>

namespace clusterd::applications {
namespace {

// A package stands for its files, and a directory that `protect` would take for all that is in it.
procedures::ExpectedPart expectation_of(Part const& part, Facts const& facts) {
    if (part.kind == "package") return {part.name, "", {.reason = "the package " + part.name.substr(package_prefix.size())}};
    if (AddedCertificate const* const added = certificate_of(part, facts))
        return {part.name, "", {.reason = added->description, .remedy = added->remedy}};
    if (!part.facts.package.empty()) {
        if (part.facts.is_of_server || part.kind == directory_state) return {};
        return {std::string(package_prefix) + part.facts.package, "", {.reason = "the package " + part.facts.package}};
    }
    auto const* const tree = tree_around(facts, part.name);
    Treatment const treatment = tree == nullptr ? Treatment::none : treatment_of(tree->first, tree->second);
    if (treatment == Treatment::doubt) return {};
    if (treatment >= Treatment::files) return {tree->first, "", {.reason = tree->first}};
    return {part.name, part.expected, {.reason = part.kind == "link" ? part.name + " as a " + part.expected : part.name}};
}

}  // namespace

std::vector<procedures::ExpectedPart> expected_parts(Facts const& facts, ProtectOptions const& requested, Spec const& spec,
                                                     procedures::UnprotectedState const& model) {
    std::vector<procedures::ExpectedPart> parts;
    Names names(requested.without.begin(), requested.without.end());
    for (Part const& part : parts_of(facts, {.group = requested.group}, requested, spec)) {
        procedures::ExpectedPart expected = part.fate == Fate::equal ? expectation_of(part, facts) : procedures::ExpectedPart();
        if (expected.name.empty() || !names.insert(expected.name).second) continue;
        expected.finding = {model.group,   model.resource, expected.name, expected.finding.reason,
                            model.command, false,          true,          expected.finding.remedy};
        parts.push_back(std::move(expected));
    }
    return parts;
}

}  // namespace clusterd::applications
