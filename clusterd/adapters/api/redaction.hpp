// Keeps secrets that were written into the configuration from all callers but root.
#pragma once

#include "clusterd/adapters/api/api.hpp"
#include "clusterd/platform/loop/breather.hpp"
#include "config/secrets/redact.hpp"

namespace clusterd::api {

class Redaction {
public:
    explicit Redaction(ApiBackend& backend) : backend_(backend) {}
    Redaction(Redaction const&) = delete;
    Redaction& operator=(Redaction const&) = delete;

    std::string configuration(std::string const& xml);  // the active one or an earlier revision
    std::string json(std::string_view document, bool hides_logs);

private:
    void learn_active_configuration();
    void learn_earlier_revisions();

    ApiBackend& backend_;
    Breather breather_;
    Redactor redactor_{[this] { breather_.between_work(); }};
    std::string active_, active_redacted_;
    bool revisions_learned_ = false;
};

}  // namespace clusterd::api
