// Warns about passwords and tokens in commands, URLs and parameters. See value_advice.hpp. The secret itself is never returned.
#include "config/advice/value_advice.hpp"
#include "config/secrets/redact.hpp"
#include "config/secrets/secret_spans.hpp"

#include <algorithm>

namespace clusterd {
namespace {

char const* safer_place(Attribute const& row) {
    if (row.name == "webhook") return "put the URL in a file and set the attribute 'webhook-file' to the file's path";
    if (row.name == "value") return "put the value in a file and set the attribute 'value-file' to the file's path";
    if (row.kind == AttributeKind::url) return "put the secret in a file of HTTP headers instead of in the URL";
    if (row.kind == AttributeKind::environment) return "use environment-file=";
    if (row.kind == AttributeKind::command) return "use environment-file= or the program's own configuration file";
    return "keep the secret in a file on each node instead";
}

}  // namespace

std::optional<std::string> probable_secret_in(Attribute const& row, std::string const& value) {
    if (value.find(redaction_mark) != std::string::npos && row.name != "description")
        return "contains " + std::string(redaction_mark) +
               ", which hides a secret from all users but root; 'clusterctl apply' keeps the active secret if the value is "
               "otherwise unchanged";
    bool const arguments = row.kind == AttributeKind::command || row.kind == AttributeKind::environment || row.name == "value";
    if (!arguments && row.kind != AttributeKind::url && row.kind != AttributeKind::text) return std::nullopt;
    auto const spans = find_secrets(value, {arguments, row.name});
    auto const found = std::find_if(spans.begin(), spans.end(), [](SecretSpan const& span) { return span.likely; });
    if (found == spans.end()) return std::nullopt;
    std::string const readers = row.kind == AttributeKind::command ? ", which every user of the node can read in the process list"
                                                                   : ", and the configuration is not kept secret";
    return "seems to contain " + found->what + readers + "; " + safer_place(row);
}

}  // namespace clusterd
