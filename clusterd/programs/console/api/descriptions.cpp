#include "clusterd/programs/console/api/descriptions.hpp"

#include "clusterd/diagnosis/glossary.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/cluster/offered.hpp"
#include "config/types.hpp"

namespace clusterd::console {
namespace {

json::array attributes_array(std::vector<Attribute> const& attributes) {
    json::array list;
    for (Attribute const& attribute : attributes) {
        list.push_back(json::object{{"name", attribute.name},
                                    {"kind", kind_name(attribute.kind)},
                                    {"description", attribute.description},
                                    {"required", attribute.required},
                                    {"default", attribute.default_value},
                                    {"choices", json::array(attribute.choices.begin(), attribute.choices.end())},
                                    {"min", attribute.min},
                                    {"max", attribute.max},
                                    {"allowed", allowed_text(attribute)}});
    }
    return list;
}

json::array types_array(std::vector<TypeInfo> const& types) {
    json::array list;
    for (TypeInfo const& type : types) {
        list.push_back(json::object{{"name", type.name},
                                    {"description", type.description},
                                    {"example", type.example},
                                    {"needs_root", type.needs_root},
                                    {"takes_parameters", type.takes_parameters},
                                    {"attributes", attributes_array(type.attributes)}});
    }
    return list;
}

// Appends the names to `names`, and returns the expression as a configuration would spell it.
std::string dependency_text(Dependency const& dependency, json::array& names, bool nested) {
    if (dependency.kind == Dependency::Kind::name) {
        names.emplace_back(dependency.name);
        return dependency.name;
    }
    bool const has_several = dependency.children.size() > 1;
    std::string text;
    for (Dependency const& child : dependency.children) {
        if (!text.empty()) text += dependency.kind == Dependency::Kind::any ? " or " : " and ";
        text += dependency_text(child, names, nested || has_several);
    }
    return nested && has_several ? "(" + text + ")" : text;
}

json::object attribute_values(std::map<std::string, std::string> const& attributes) {
    json::object values;
    for (auto const& [name, value] : attributes) values[name] = value;
    return values;
}

json::array checks_array(ResourceSpec const& resource, CheckMetrics const& metrics, RecentChecks& recent) {
    json::array list;
    for (HealthSpec const& check : resource.health) {
        auto const found = metrics.find({resource.name, std::to_string(list.size() + 1)});
        CheckReading reading;
        if (found != metrics.end()) reading = recent.read(found->first, found->second, std::chrono::steady_clock::now());
        list.push_back(json::object{{"agent", check.type},
                                    {"attributes", attribute_values(check.attributes)},
                                    {"every_ms", to_ms(check.every)},
                                    {"timeout_ms", to_ms(check.timeout)},
                                    {"result", text_or_null(reading.result)},
                                    {"latency_ms", reading.latency_ms ? json::value(*reading.latency_ms) : json::value()}});
    }
    return list;
}

}  // namespace

std::string types_document() {
    json::array others;
    for (ElementInfo const& element : elements()) {
        others.push_back(json::object{{"name", element.name},
                                      {"parents", element.parents},
                                      {"description", element.description},
                                      {"attributes", attributes_array(element.attributes)}});
    }
    return json::serialize(json::object{
        {"resources", types_array(resource_types())}, {"checks", types_array(agents())}, {"elements", std::move(others)}});
}

std::string glossary_document() {
    constexpr std::array tables{"kinds", "diagnoses", "reasons"};
    json::object document;
    for (char const* const table : tables) document[table].emplace_object();
    for (GlossaryEntry const& entry : glossary()) {
        document[tables.at(static_cast<std::size_t>(entry.table))].as_object()[entry.name] =
            json::object{{"title", entry.title}, {"cause", entry.explanation}, {"next", entry.next_step}};
    }
    return json::serialize(document);
}

std::string commands_document() {
    constexpr std::array roles{"look", "operate", "apply"};
    constexpr std::array previews{"none", "itself", "prompt", "dry-run", "plan"};
    json::array commands;
    for (OfferedCommand const& command : offered_commands()) {
        commands.push_back(json::object{{"pattern", command.pattern},
                                        {"role", roles.at(static_cast<std::size_t>(command.role))},
                                        {"preview", previews.at(static_cast<std::size_t>(command.preview))},
                                        {"label", command.label},
                                        {"effect", command.effect}});
    }
    return json::serialize(commands);
}

std::string group_document(GroupSpec const& group, CheckMetrics const& metrics, RecentChecks& recent) {
    json::array resources;
    for (ResourceSpec const& resource : group.resources) {
        json::array names;
        std::string const expression = dependency_text(resource.depends, names, false);
        resources.push_back(json::object{{"name", resource.name},
                                         {"type", resource.type},
                                         {"line", static_cast<int>(resource.line)},
                                         {"depends", std::move(names)},
                                         {"depends_text", expression},
                                         {"attributes", attribute_values(resource.attributes)},
                                         {"checks", checks_array(resource, metrics, recent)}});
    }
    return json::serialize(json::object{{"name", group.name}, {"resources", std::move(resources)}});
}

}  // namespace clusterd::console
