// Finds state that an application files under its machine's name, as RabbitMQ does. On the other node, it would start empty.
#pragma once

#include <string>
#include <string_view>

namespace clusterd::applications {

inline constexpr char host_name_remedy[] =
    "Put that name into the service's own settings, so that both nodes use it. See \"Data under the node's name\" in "
    "docs/reference/protect.md";

// Without the domain.
std::string own_host_name();

// Whether a directory's name, such as rabbit@alpha, is made from the host's. Pure.
bool is_named_after_host(std::string const& name, std::string const& host);

// Whether a configuration sets the name itself, outside its comments. Pure.
bool fixes_host_name(std::string_view text, std::string const& host);

// The same for the files at a path in /etc. It blocks.
bool has_host_name_in_settings(std::string const& path);

// Whether it is the only one of the form NAME@HOST, so that the service would certainly find no data under another name. It blocks.
bool is_only_one_of_its_kind(std::string const& directory);

// Such a directory in the top three levels of the tree, or an empty text. It blocks.
std::string directory_named_after_host(std::string const& tree);

}  // namespace clusterd::applications
