#include "clusterd/features/standby/job/state/expected_parts.hpp"

#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/features/protect/machine/parts.hpp"
#include "clusterd/features/protect/machine/places.hpp"

#include <fmt/format.h>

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
        if (expected.finding.remedy.empty()) expected.finding.remedy = model.remedy;
        expected.finding = {model.group,   model.resource, expected.name, expected.finding.reason,
                            model.command, false,          true,          expected.finding.remedy};
        parts.push_back(std::move(expected));
    }
    return parts;
}

std::vector<procedures::ExpectedPart> expected_services(Facts const& facts, ProtectOptions const& requested, Spec const& spec,
                                                        procedures::UnprotectedState const& model) {
    std::vector<procedures::ExpectedPart> parts;
    auto const expect = [&](std::string const& name, std::string const& state, std::string const& entry,
                            std::string const& reason) {
        if (std::ranges::count(requested.without, entry) > 0) return false;
        parts.push_back({name, state, model});
        parts.back().finding.name = entry;
        parts.back().finding.reason = reason;
        return true;
    };
    for (BystanderFacts const& each : facts.bystanders)
        if (!each.use.empty() && expect(procedures::unit_prefix + each.unit, procedures::running_state, each.unit,
                                        fmt::format("{} ({})", each.unit, each.use)))
            parts.back().finding.remedy = "install and enable that service, with the settings that it needs there";
    if (!facts.mail || state_of_mail(facts.mail) == procedures::stopped_state) return parts;
    GroupSpec const* const group = group_of_mail(*facts.mail, spec);
    if (group == nullptr && facts.sends_mail && std::ranges::count(facts.units, facts.mail->unit, &UnitFacts::name) == 0)
        expect(procedures::mail_entry, facts.mail->route, procedures::mail_entry,
               "a way to send mail " + procedures::route_in_words(facts.mail->route));
    if (group != nullptr && group->name == requested.group && std::ranges::count(places_that_follow(spec), facts.mail->queue) > 0 &&
        expect(procedures::forwarding_entry, procedures::running_state, procedures::mail_entry, ""))
        parts.back().finding.is_advice = true;
    return parts;
}

}  // namespace clusterd::applications
