// The descriptor of the resource type <accounts>. The duty "accounts" does its work, on both nodes.
#include "config/text/values.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

bool is_account_pattern(std::string const& word) {
    return word.size() <= 64 && !word.starts_with('-') && std::ranges::all_of(word, [](unsigned char letter) {
               return std::isalnum(letter) != 0 || std::string_view("_.-@$*?").find(static_cast<char>(letter)) != std::string::npos;
           });
}

void validate_accounts(ElementValidation const& element) {
    if (!element.given.given("users") && !element.given.given("groups"))
        element.error(R"(it selects no account; add users="*" groups="*" for all ordinary accounts, or name some)");
    for (char const* const attribute : {"users", "groups", "except"})
        for (std::string const& word : split_blanks(element.given.text(attribute))) {
            if (!is_account_pattern(word))
                element.attribute_error(attribute, quoted(word) + " is not the name of a local account; separate names by blanks");
            else if (word == "root" && std::string_view(attribute) != "except")
                element.attribute_error(attribute, "root never follows a group; remove it");
        }
}

}  // namespace

TypeInfo accounts_type() {
    std::vector<Attribute> attributes{
        {.name = "users", .description = "the names of users, separated by blanks; an asterisk stands for any text"},
        {.name = "groups", .description = "the names of Unix groups, in the same form; their members are selected too"},
        {.name = "except", .description = "the users and groups that each node keeps for itself, in the same form"},
        {.name = "ids",
         .kind = AttributeKind::choice,
         .description = "whether an account may get another ID on a node where its own is taken; by default, it may only in a "
                        "group without a filesystem or an NFS export",
         .choices = {"equal", "any"}},
    };
    return {
        .name = "accounts",
        .description = "local Unix users, groups and memberships that follow the group's owner",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<accounts name="office-accounts" users="*" groups="*"/>)",
        .traits = {.may_freeze = true},
        .stop_is_verifiable = [](ResourceSpec const& /*accounts*/) { return true; },
        .may_repeat_stop = [](ResourceSpec const& /*accounts*/) { return true; },
        .validate = validate_accounts,
    };
}

}  // namespace clusterd
