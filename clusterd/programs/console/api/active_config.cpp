#include "clusterd/programs/console/api/active_config.hpp"

#include "config/parse.hpp"

namespace clusterd::console {

std::shared_ptr<Spec const> ActiveConfig::spec(Identity const& identity) {
    Answer answer = cluster_.get(identity, "/v1/config");
    if (!answer.ok()) return nullptr;
    std::lock_guard const lock(mutex_);
    if (answer.body == xml_) return spec_;
    auto parsed = parse_config(answer.body, "the active configuration", Standing::counts);
    spec_ = parsed.spec ? std::make_shared<Spec const>(std::move(*parsed.spec)) : nullptr;
    xml_ = std::move(answer.body);
    return spec_;
}

}  // namespace clusterd::console
