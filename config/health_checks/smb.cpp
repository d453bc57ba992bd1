// The descriptor of <health type="smb">.
#include "config/common_attributes.hpp"
#include "config/resource_types/shares.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_smb_check(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    validate_user_with_password(element);
    element.require_with("user", "share");
    if (given.text("user").find('%') != std::string::npos)
        element.attribute_error("user",
                                "passwords are not allowed in the configuration; put the password in a file on both nodes (owned "
                                "by root, mode 0600) and set the attribute 'password-file' to the file's path");
    if (!given.given("share")) return;
    if (auto const problem = why_no_share({{"protocol", "smb"}, {"share", given.text("share")}}, "share"))
        element.attribute_error("share", *problem);
}

}  // namespace

TypeInfo smb_check() {
    std::vector<Attribute> attributes{
        server_address_attribute(),
        server_port_attribute("445"),
        {.name = "share",
         .kind = AttributeKind::text,
         .description =
             "a share that must exist; the check uses smbclient, and connects anonymously unless the attribute 'user' is set"},
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user to log in as; requires the attributes 'share' and 'password-file'"},
        password_file_attribute(),
    };
    return {
        .name = "smb",
        .description = "checks that an SMB server responds, and can check that the server offers a specific share",
        .attributes = std::move(attributes),
        .example = R"(<health type="smb" address="10.0.0.100" share="docs" every="5s" timeout="3s"/>)",
        .validate = validate_smb_check,
    };
}

}  // namespace clusterd
