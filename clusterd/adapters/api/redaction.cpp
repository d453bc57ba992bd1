// See redaction.hpp. This runs on the worker's loop, so a configuration is searched only once, when such a caller first asks.
#include "clusterd/adapters/api/redaction.hpp"

namespace clusterd::api {

std::string Redaction::configuration(std::string const& xml) {
    if (xml != active_) learn_active_configuration();
    return xml == active_ ? active_redacted_ : redactor_.configuration(xml);
}

std::string Redaction::json(std::string_view document, bool hides_logs) {
    learn_active_configuration();
    if (!revisions_learned_ && backend_.revisions_read()) learn_earlier_revisions();
    return redactor_.json(document, hides_logs);
}

void Redaction::learn_active_configuration() {
    std::string xml = backend_.config_xml();
    if (xml == active_) return;
    active_redacted_ = redactor_.configuration(xml);
    active_ = std::move(xml);
    revisions_learned_ = false;
}

// An old event may repeat a secret that was later moved from the configuration into a file, and that is still valid.
void Redaction::learn_earlier_revisions() {
    constexpr std::size_t most_bytes = 1U << 20U;  // limits the time that the loop spends here
    revisions_learned_ = true;
    auto const revisions = backend_.revisions();
    std::size_t bytes = 0;
    for (auto revision = revisions.rbegin(); revision != revisions.rend(); ++revision) {
        auto const xml = backend_.revision_xml(revision->revision);
        if (!xml || *xml == active_) continue;
        bytes += xml->size();
        if (bytes > most_bytes) return;
        redactor_.configuration(*xml);
    }
}

}  // namespace clusterd::api
