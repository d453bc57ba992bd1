// See validation.hpp.
#include "config/validation.hpp"

namespace clusterd {

std::string tag_of(ResourceSpec const& resource) {
    return "<" + resource.type + " name=" + quoted(resource.name) + ">";
}

void Validation::error(ResourceSpec const& resource, std::string const& text) {
    problems_.error(resource.line, tag_of(resource) + ": " + text);
}

void Validation::warning(ResourceSpec const& resource, std::string const& text) {
    problems_.warning(resource.line, tag_of(resource) + ": " + text);
}

void Validation::require_unique(std::string const& key, std::string const& subject, User const& user) {
    auto const [first, is_new] = users_.emplace(key, user);
    if (is_new) return;
    problems_.error(user.line,
                    user.tag + ": " + subject + " is already used by " + first->second.tag + " at " + place(first->second.line));
}

void ElementValidation::error(std::string const& text) const {
    file.problems().error(given.line(""), tag + ": " + text);
}

void ElementValidation::attribute_error(std::string const& attribute, std::string const& text) const {
    file.problems().error(given.line(attribute), tag + ": attribute '" + attribute + "': " + text);
}

void ElementValidation::require_with(std::string const& attribute, std::string const& needed) const {
    if (given.given(attribute) && !given.given(needed))
        file.problems().error(given.line(attribute), tag + ": attribute '" + attribute + "' needs '" + needed + "'");
}

void ElementValidation::require_unique(std::string const& attribute, std::string const& key, std::string const& subject) const {
    file.require_unique(key, subject, {tag, given.line(attribute)});
}

void validate_user_with_password(ElementValidation const& element) {
    if (element.given.given("user") != element.given.given("password-file"))
        element.error("attributes 'user' and 'password-file' must be used together");
}

void validate_database_login(ElementValidation const& element) {
    for (char const* const attribute : {"password-file", "database", "query"}) element.require_with(attribute, "user");
}

}  // namespace clusterd
