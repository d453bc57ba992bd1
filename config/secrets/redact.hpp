// Removes passwords and tokens from a configuration and from messages, for all users but root, and for `clusterctl report`.
//
// A secret is recognised by what surrounds it, such as "--password x" or "postgres://u:x@h". Once a configuration has shown
// what a secret is, it is also removed where a message repeats it alone.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace clusterd {

// Only letters, so that a redacted command or URL is still valid.
inline constexpr std::string_view redaction_mark = "REDACTED";

class Redactor {
public:
    // `between_work` is called often during a long search, so that a real-time thread can pause.
    explicit Redactor(std::function<void()> between_work = [] {}) : between_work_(std::move(between_work)) {}

    // Returns the XML with its layout unchanged, and remembers its secrets. Text beyond config_max_bytes is dropped.
    std::string configuration(std::string_view xml);
    std::string text(std::string_view message) const;
    // Like text(), for tables and wrapped lines, in which a secret may be cut short or split at a space. Never use this on text
    // that an untrusted caller can influence and read back: it would let them guess a secret one character at a time.
    std::string formatted_text(std::string_view output) const;
    // For a JSON document, or one document per line. Names, states and times are left alone, even if a secret equals one.
    // With `hides_logs`, a message ends where it begins to quote a service's log.
    std::string json(std::string_view document, bool hides_logs = false) const;

private:
    std::string markup(std::string_view xml);
    std::string attribute_value(std::string_view name, std::string_view written, bool secret_parameter);
    std::string learn_and_redact(std::string_view value, std::string_view attribute);
    void remember(std::string_view secret);

    std::function<void()> between_work_;
    std::set<std::string, std::less<>> secrets_;
    std::map<std::string, bool, std::less<>> secret_attributes_;  // a cache: whether an attribute of this name holds a secret
};

// The edited text, in which each value that still is as the redaction of `active` has shown it gets its secret back.
// It fails for any other value with the mark, whose secret is unknown.
Result<std::string> with_secrets_of(std::string_view active, std::string_view edited);

}  // namespace clusterd
