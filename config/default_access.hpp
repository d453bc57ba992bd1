// Who may use a database or an NFS export whose element does not say so (docs/internals/protocol.md). Pure.
//
// Version 0.7.0 admits every host there, and so does every stored text. In a user's text, a database that nobody has published is
// private, and an export must name its clients. In the same way, a <real-server> must say whether its
// certificate is verified. Each `xml` is valid standard text.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct AccessAttribute {
    std::string resource;
    std::string name;  // reach, clients or tls-verify
    std::string open;  // The value that admits every host.
};

// The missing attributes that mean something else in a stored text than in a user's text.
std::vector<AccessAttribute> omitted_access(std::string_view xml);
// The same attributes, and those that with_former_access() has written and nobody has rewritten since.
std::vector<AccessAttribute> undecided_access(std::string_view stored);

// These translate a user's text into a stored one with the same meaning, and back.
std::string with_private_access(std::string xml);
std::string with_former_access(std::string stored);

// Gives the private databases of a user's text their attribute `reach`.
void close_private_databases(Spec& spec, std::string_view xml);
// Corrects the result of parsing a stored text.
void reopen_former_access(Spec& spec, std::string_view stored);

// A command's edit of a user's text, with a `reach` for each database that the edit would open or close as a side effect.
std::string with_same_reach(std::string edited, std::string_view original);
// Why the user's text `xml` must not replace the active configuration, if it would lock clients out by omission.
std::optional<std::string> objection_to_omission(Spec const& active, Spec const& proposed, std::string_view xml);

}  // namespace clusterd
