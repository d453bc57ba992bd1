// Adds dependencies to the text of a configuration. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/edit/xml_text.hpp"

#include <functional>

namespace clusterd::editing {

// `names` are separated by spaces.
void add_dependencies(TextEditor& editor, ElementText const& resource, std::string const& names);

using Needs = std::function<bool(ResourceSpec const& dependent, ResourceSpec const& needed)>;

// Lets each resource of the group wait for those that it needs, unless it does already or they wait for it. `xml` has the group,
// and is not changed if the order is "listed".
std::string with_dependencies_where(std::string const& xml, GroupSpec const& group, Needs const& needs);

// The units that may run the server of a <file-share> or <print-queue>, with the usual one first. Other types have none.
std::vector<std::string> server_units_of(ResourceSpec const& resource);

// Whether `service` runs the server of that share or queue.
bool is_server_of(ResourceSpec const& service, ResourceSpec const& resource);

}  // namespace clusterd::editing
