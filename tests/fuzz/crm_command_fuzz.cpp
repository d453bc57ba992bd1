// Any bytes as an agent's call of a Pacemaker tool, and as a notification from the peer: answered or refused, never a crash.
#include "resources/replication/ocf/transition.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd;
    std::string_view const bytes(reinterpret_cast<char const*>(data), size);
    if (auto const notification = decode_from_peer(bytes)) {
        auto const mirrored = decode_from_peer(encode_for_peer(*notification));
        if (!mirrored || encode_for_peer(*mirrored) != bytes) std::abort();
    }
    auto const command = parse_crm_command(bytes, "db");
    if (!command) return 0;
    CrmCluster cluster;
    cluster.names = {"db", "heartbeat:redis", "alpha", "beta"};
    if (command->verb == CrmCommand::Verb::update) {
        if (!is_crm_name(command->name) || !is_crm_value(command->value)) std::abort();
        if (auto const place = place_of(*command, cluster.names))
            (place->transient ? cluster.own.attributes : cluster.view.properties)[place->key] = command->value;
        (void)score_allows_promotion(promotion_score(cluster));
    }
    if (answer_crm_query(*command, cluster).text.empty()) std::abort();
    return 0;
}
