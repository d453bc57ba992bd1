// Explains the usual mistakes in one attribute's value. No text that is returned repeats a secret. Inside config/ only.
#pragma once

#include "config/types.hpp"

#include <optional>

namespace clusterd {

// For an invalid value: `general`, the reason that why_not() gave, or a more exact one if the mistake is a known one.
std::string exact_reason(std::string_view element_name, Attribute const& row, std::string const& value, std::string general);

// For a valid value: warnings, each of which continues "attribute 'NAME' ...".
std::vector<std::string> value_warnings(Attribute const& row, std::string const& value);

// Shell syntax in a command or in `environment`, which no shell reads (shell_habits.cpp).
std::optional<std::string> shell_habit_in_command(std::string const& command);
std::optional<std::string> shell_habit_in_environment(std::string const& environment);

// A secret that is probably written in the value (inline_secrets.cpp). Those that are certainly there are errors: secret_in().
std::optional<std::string> probable_secret_in(Attribute const& row, std::string const& value);

}  // namespace clusterd
