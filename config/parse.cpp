// See parse.hpp: scan, tinyxml2, then the builder.
#include "config/parse.hpp"

#include "config/builder.hpp"
#include "config/scan.hpp"

namespace clusterd {
namespace {
constexpr std::size_t small_disk_holds = (1u << 20) - 8192;  // clusterd/wire/disk.cpp: geometry_for
}  // namespace

ParseResult parse_config(std::string_view xml, std::string const& file_name, Standing standing) {
    ParseResult result;
    if (auto problem = scan_xml(xml)) {
        result.problems.push_back(std::move(*problem));
        return result;
    }
    tinyxml2::XMLDocument document;
    if (document.Parse(xml.data(), xml.size()) != tinyxml2::XML_SUCCESS || document.RootElement() == nullptr) {
        result.problems.push_back(
            {document.ErrorLineNum(), false, std::string("this isn't well-formed XML (") + document.ErrorName() + ")"});
        return result;
    }
    ProblemList problems(standing);
    SpecBuilder builder(file_name, problems);
    Spec spec = builder.build(*document.RootElement());
    if (spec.quorum_disk && xml.size() > small_disk_holds)
        problems.warning(1, "the file has " + std::to_string(xml.size()) + " bytes, more than a quorum disk of less than 64 MiB can hold, and what it doesn't hold can't be taken over: use a larger one");
    for (GroupSpec& g : spec.groups) g.resources.shrink_to_fit();  // it is kept for as long as it counts
    result.telling = builder.telling();
    if (!problems.any_error()) result.spec = std::move(spec);
    result.problems = problems.take();
    return result;
}

}  // namespace clusterd
