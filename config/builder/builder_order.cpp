// See builder.hpp: <group order="listed">, which becomes ordinary dependencies.
#include "config/builder/builder.hpp"
#include "config/builder/depends.hpp"

#include <algorithm>

namespace clusterd {

void also_depend_on(Dependency& depends, std::string const& name) {
    Dependency const wanted{Dependency::Kind::name, name, {}};
    if (depends == Dependency{} || depends == wanted) {
        depends = wanted;
        return;
    }
    if (depends.kind != Dependency::Kind::all) depends = Dependency{Dependency::Kind::all, {}, {depends}};
    if (std::find(depends.children.begin(), depends.children.end(), wanted) == depends.children.end())
        depends.children.push_back(wanted);
}

void SpecBuilder::order_as_listed(GroupSpec& group) {
    std::set<std::string> later;
    for (auto resource = group.resources.rbegin(); resource != group.resources.rend(); ++resource) {
        for (std::string const& name : names_in(resource->depends)) {
            if (!later.contains(name)) continue;
            problems_.error(resource->line, "<" + resource->type + " name=" + quoted(resource->name) +
                                                ">: the resource depends on " + quoted(name) +
                                                ", which is listed later in a group with order=\"listed\"; move " + quoted(name) +
                                                " up");
            return;
        }
        later.insert(resource->name);
    }
    if (problems_.any_error()) return;  // names may be missing or used twice, and the chain would only add errors about that
    for (std::size_t i = 1; i < group.resources.size(); ++i)
        also_depend_on(group.resources[i].depends, group.resources[i - 1].name);
}

}  // namespace clusterd
