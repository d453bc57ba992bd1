// The names under which administrators know the database servers.
#pragma once

#include <string>
#include <string_view>

namespace clusterd {

// "postgres", "mariadb" or "redis" for the name of a server or of its packaged unit. Otherwise the text is empty.
std::string database_type_of(std::string_view name);

// Why a server of this type and version, such as "10.6", is too old to be replicated. Otherwise the text is empty.
std::string obstacle_in_version(std::string_view type, std::string const& series);

}  // namespace clusterd
