// The descriptor of <health type="http">.
#include "config/common_attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {

TypeInfo http_check() {
    std::vector<Attribute> attributes{
        {.name = "url", .kind = AttributeKind::url, .description = "the URL to request", .required = true},
        {.name = "status",
         .kind = AttributeKind::status_range,
         .description = "the HTTP status, or range of statuses, that passes the check",
         .default_value = "200-399"},
        {.name = "body", .kind = AttributeKind::text, .description = "text that the response body must contain"},
        {.name = "header", .kind = AttributeKind::header, .description = "a header that the response must have"},
        {.name = "method",
         .kind = AttributeKind::choice,
         .description = "the HTTP method",
         .default_value = "GET",
         .choices = {"GET", "HEAD", "OPTIONS", "POST"}},
        {.name = "tls-verify",
         .kind = AttributeKind::yes_no,
         .description = "whether the server's certificate must be valid and match the host name",
         .default_value = "yes"},
        {.name = "ca-file",
         .kind = AttributeKind::path,
         .description = "a file with CA certificates (PEM) to trust instead of the system's CA certificates"},
        {.name = "connect",
         .kind = AttributeKind::address,
         .description = "connect to this address instead of resolving the URL's host name"},
        {.name = "request-header",
         .kind = AttributeKind::header,
         .description = "a header to send; for a secret header, use the attribute 'request-header-file' instead"},
        {.name = "request-header-file",
         .kind = AttributeKind::path,
         .description = "a file with secret headers to send, one per line; the file must exist on both nodes and be owned by root "
                        "with mode 0600",
         .secret_file = true},
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user name for basic authentication; requires the attribute 'password-file'"},
        password_file_attribute(),
    };
    return {
        .name = "http",
        .description = "requests a URL and checks the status, headers and body of the response",
        .attributes = std::move(attributes),
        .example = R"(<health type="http" url="http://10.0.0.100/healthz" every="5s"/>)",
        .validate = validate_user_with_password,
    };
}

}  // namespace clusterd
