// The descriptor of <health type="certificate">.
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_certificate_check(ElementValidation const& element) {
    if (element.given.given("url") && !element.given.text("url").starts_with("https://"))
        element.attribute_error("url", "a certificate check needs a URL that starts with https://");
}

}  // namespace

TypeInfo certificate_check() {
    std::vector<Attribute> attributes{
        {.name = "url", .kind = AttributeKind::url, .description = "the server, as https://NAME[:PORT]", .required = true},
        {.name = "connect",
         .kind = AttributeKind::address,
         .description = "connect to this address instead of resolving the URL's host name"},
        {.name = "days",
         .kind = AttributeKind::integer,
         .description = "the result is 'degraded' if the certificate expires within this many days",
         .default_value = "14",
         .min = "0",
         .max = "3650"},
    };
    return {
        .name = "certificate",
        .description =
            "checks when a TLS server's certificate expires; the result is 'degraded' shortly before the expiry, and 'failed' "
            "after the expiry",
        .attributes = std::move(attributes),
        .example = R"(<health type="certificate" url="https://www.example.com" connect="10.0.0.100" every="1h" timeout="5s"/>)",
        .validate = validate_certificate_check,
    };
}

}  // namespace clusterd
