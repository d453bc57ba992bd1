// The errors of a witness that responds, but does not work with this node's certificates or credentials.
#pragma once

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/result.hpp"

namespace clusterd {

inline bool is_witness_refusal(ReasonCode code) {
    return code == ReasonCode::witness_certificate_untrusted || code == ReasonCode::witness_access_denied ||
           code == ReasonCode::etcd_gateway_certificate || code == ReasonCode::etcd_users_enabled;
}

// The next step, without its final full stop.
inline std::string remedy_for_refusal(ReasonCode code) {
    std::string_view const step = catalogue_entry(code).next_step;
    return std::string(step.substr(0, step.size() - 1));
}

// For a message that is shown by itself. Any other error stays as it is.
inline Error with_remedy(Error error) {
    if (is_witness_refusal(error.code)) error.message += ". " + remedy_for_refusal(error.code);
    return error;
}

}  // namespace clusterd
