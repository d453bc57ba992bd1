// See parse.hpp: scan, tinyxml2, then the builder.
#include "config/parse.hpp"

#include "config/builder/builder.hpp"
#include "config/default_access.hpp"
#include "config/defaults_marker.hpp"
#include "config/text/encoding.hpp"
#include "config/text/scan.hpp"
#include "config/text/standard_text.hpp"

namespace clusterd {
namespace {
constexpr std::size_t small_disk_holds = (1u << 20) - 8192;  // clusterd/wire/disk.cpp: geometry_for

ParseResult parse_standard_text(std::string_view xml, std::string const& file_name, Standing standing) {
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
        problems.warning(1, "the file has " + std::to_string(xml.size()) + " bytes, which is too large for a quorum disk smaller than 64 MiB. A takeover needs the configuration on the quorum disk, so use a disk of at least 64 MiB");
    for (GroupSpec& g : spec.groups) g.resources.shrink_to_fit();  // it is kept for as long as it counts
    result.has_marker = document.RootElement()->Attribute(marker_attribute, marker_value) != nullptr;
    result.telling = builder.telling();
    if (!problems.any_error()) close_private_databases(spec, xml);
    if (!problems.any_error()) result.spec = std::move(spec);
    result.problems = problems.take();
    return result;
}

}  // namespace

// Text that is valid as it is never gets rewritten here. That is why a stored configuration keeps its meaning at an upgrade.
ParseResult parse_config(std::string_view xml, std::string const& file_name, Standing standing) {
    ParseResult result = parse_standard_text(xml, file_name, standing);
    if (result.spec || xml.size() > config_max_bytes) return result;
    DecodedText const decoded = decode_config(xml);
    if (decoded.problem) {
        result.problems = {*decoded.problem};
        return result;
    }
    std::string text = respell_config(decoded.text);
    if (text == xml) return result;
    result = parse_standard_text(text, file_name, standing);
    result.rewritten = std::move(text);
    return result;
}

}  // namespace clusterd
