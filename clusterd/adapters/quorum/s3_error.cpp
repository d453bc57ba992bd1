// See s3_error.hpp.
#include "clusterd/adapters/quorum/s3_error.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// The body may be cut short, so it is searched and not parsed.
std::string s3_error_field(std::string_view body, std::string const& name) {
    std::string const tag = "<" + name + ">";
    std::size_t const begin = body.find(tag);
    if (begin == std::string_view::npos) return {};
    body.remove_prefix(begin + tag.size());
    std::string text(body.substr(0, std::min(body.find('<'), max_s3_error_field)));
    std::replace_if(text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return text;
}

std::string s3_next_step(S3Error const& error, bool reading) {
    std::string const& code = error.code;
    if (!error.region.empty()) return "Set s3-region=\"" + error.region + "\" and use that region's endpoint in the URL";
    if (code == "AccessDenied" && reading)
        return "The key needs s3:GetObject, and also s3:ListBucket on the bucket. Without s3:ListBucket, S3 refuses to report that "
               "an object does not exist yet";
    if (code == "AccessDenied") return "The key needs s3:PutObject and s3:GetObject";
    if (code == "RequestTimeTooSkewed") return "Correct this node's clock";
    if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch") return "Check the key in s3-key-file";
    if (code == "NoSuchBucket") return "Create the bucket, or correct the URL";
    if (code == "PermanentRedirect") return "Use the endpoint of the bucket's region in the URL";
    return {};
}

}  // namespace

S3Error read_s3_error(std::string_view body) {
    return {s3_error_field(body, "Code"), s3_error_field(body, "Message"), s3_error_field(body, "Region")};
}

std::string explain_s3_error(S3Error const& error, bool reading) {
    if (error.code.empty()) return {};
    std::string const step = s3_next_step(error, reading);
    return error.code + (error.message.empty() ? "" : " (" + error.message + ")") + (step.empty() ? "" : ". " + step);
}

}  // namespace clusterd
