// See leftovers.hpp.
#include "config/export/leftovers.hpp"

#include <fmt/format.h>
#include <tinyxml2.h>

#include <set>

namespace clusterd::exporting {
namespace {

class LeftoverFinder {
public:
    LeftoverFinder(Spec const& spec, Cib& cib, ExportResult& result) : cib_(cib), result_(result) {
        for (GroupSpec const& group : spec.groups)
            for (ResourceSpec const& resource : group.resources) resources_[resource.name] = &resource;
        for (CibResource const& resource : cib.resources) {
            ids_.insert(resource.id);
            for (CibPrimitive const& primitive : resource.primitives) ids_.insert(primitive.id);
        }
    }

    void visit(tinyxml2::XMLElement const& element, std::string subject) {
        // These elements and attributes are translated, or have a note of their own.
        constexpr std::string_view whole = "quorum timing watchdog metrics alert health hook files param";
        constexpr std::string_view of_resources = "name depends possible affects-group online-timeout offline-timeout runs";
        static std::map<std::string, std::string_view> const covered{
            {"cluster", "name version defaults"},
            {"node", "name"},
            {"link", "address"},
            {"network", "name interface ping"},
            {"fence", "name node agent action cuts timeout every"},
            {"group", "name preferred failback failover-limit start priority shares-data apart after with follows-replica"},
            {"restart", "limit period delay"}};
        std::string const tag = element.Name();
        if (lists(whole, tag)) return;
        if (char const* const name = element.Attribute("name")) subject = name;
        auto const note = [&](std::string const& what) {
            result_.notes.push_back({element.GetLineNum(), subject, what + " does not carry over."});
        };
        bool const is_resource = resources_.contains(subject) && resources_[subject]->type == tag;
        bool const exported = (is_resource || lists("group fence", tag)) && ids_.contains(cib_id(subject));
        if (is_resource && !exported) return;
        if (!is_resource && !covered.contains(tag)) return note("The element <" + tag + ">");
        for (auto const* each = element.FirstAttribute(); each != nullptr; each = each->Next()) {
            std::string const name = each->Name();
            bool const known = is_resource ? lists(of_resources, name) || resources_[subject]->attributes.contains(name)
                                           : lists(covered.at(tag), name);
            if (name == "description" && exported)
                cib_.descriptions[cib_id(subject)] = each->Value();
            else if (is_lost(name, each->Value(), known))
                note(fmt::format("The attribute {}=\"{}\"", name, each->Value()));
        }
        for (auto const* child = element.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
            visit(*child, subject);
    }

private:
    static bool lists(std::string_view list, std::string const& word) {
        return fmt::format(" {} ", list).find(" " + word + " ") != std::string::npos;
    }

    static bool is_lost(std::string const& name, std::string_view value, bool known) {
        if (name == "start") return value == "as-was";
        if (name == "depends") return lists(value, "or");
        return !known && name.find(':') == std::string::npos;
    }

    Cib& cib_;
    ExportResult& result_;
    std::map<std::string, ResourceSpec const*> resources_;
    std::set<std::string> ids_;
};

}  // namespace

void export_leftovers(std::string_view xml, Spec const& spec, Cib& cib, ExportResult& result) {
    tinyxml2::XMLDocument document;
    document.Parse(xml.data(), xml.size());
    if (document.RootElement() != nullptr) LeftoverFinder(spec, cib, result).visit(*document.RootElement(), spec.cluster);
    if (xml.find("<!--") != std::string_view::npos) result.notes.push_back({0, "comments", "The XML comments do not carry over."});
}

}  // namespace clusterd::exporting
