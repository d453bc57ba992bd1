// Identifies the server of a replicated resource in the drop-ins that block the server's units. If the text changes, the worker
// removes those drop-ins.
#pragma once

#include "config/attributes.hpp"

#include <algorithm>

namespace clusterd {

// One line, such as "postgres 15/main, port 5432".
inline std::string server_instance(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    std::string text = resource.type + " " + given.text("cluster") + given.text("data") + ", port " + given.text("port");
    std::ranges::replace_if(text, [](unsigned char byte) { return byte < ' ' || byte > '~'; }, '?');
    return text;
}

// Otherwise another program, such as a proxy, may use the same port on another address.
inline bool listens_on_all_addresses(ResourceSpec const& resource) {
    std::string const listen = Attributes(resource.attributes).text("listen");
    return listen.empty() || listen == "*" || listen == "0.0.0.0" || listen == "::";
}

}  // namespace clusterd
