// Finds state that an application files under its machine's name, as RabbitMQ does. On the other node, it would start empty.
#pragma once

#include <string>
#include <string_view>

namespace clusterd::applications {

// Without the domain.
std::string own_host_name();

// Whether a directory's name, such as rabbit@alpha, is made from the host's. Pure.
bool is_named_after_host(std::string const& name, std::string const& host);

// Whether a configuration sets the name itself, outside its comments. Pure.
bool fixes_host_name(std::string_view text, std::string const& host);

// Such a directory in the top three levels of the tree, or an empty text. It blocks.
std::string directory_named_after_host(std::string const& tree);

}  // namespace clusterd::applications
