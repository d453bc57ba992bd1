// Any valid configuration as the text that `clusterctl add` and `clusterctl remove` edit. The result is well-formed XML, and an
// addition adds exactly one resource.
#include "config/edit/command_stamp.hpp"
#include "config/edit/edits.hpp"
#include "config/parse.hpp"
#include "config/text/scan.hpp"

#include <cstdlib>

namespace {

std::size_t resources_in(clusterd::Spec const& spec) {
    std::size_t count = 0;
    for (auto const& group : spec.groups) count += group.resources.size();
    return count;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd;
    std::string const xml(reinterpret_cast<char const*>(data), size);
    ParseResult const parsed = parse_config(xml, "");
    if (!parsed.spec || !parsed.rewritten.empty() || parsed.spec->groups.empty()) return 0;
    GroupSpec const& group = parsed.spec->groups.front();
    editing::Addition addition;
    addition.subject = "added-by-the-fuzzer";
    addition.group = group.name;
    if (auto const edit = editing::with_addition(xml, *parsed.spec, addition); edit && edit->xml != xml) {
        auto const after = parse_config(edit->xml, "").spec;
        if (scan_xml(edit->xml) || (after && resources_in(*after) != resources_in(*parsed.spec) + 1)) std::abort();
        if (after && editing::undone_changes(xml, editing::with_stamp(edit->xml, xml), xml).empty()) std::abort();
    }
    for (ResourceSpec const& resource : group.resources)
        for (auto const dependents : {editing::Dependents::keep, editing::Dependents::remove})
            if (auto const edit = editing::with_removal(xml, resource.name, dependents); !edit || scan_xml(edit->xml)) std::abort();
    return 0;
}
