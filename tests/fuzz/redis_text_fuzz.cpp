// Any bytes as a Redis server's INFO or configuration, or as a record of a copy's id. An accepted record survives a round trip.
#include "resources/replication/redis/config_text.hpp"
#include "resources/replication/redis/info.hpp"
#include "resources/replication/redis/records.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    namespace redis = clusterd::redis;
    std::string const text(reinterpret_cast<char const*>(data), size);
    redis::Info const info(text);
    if (info.position().history.size() > size) std::abort();
    if (info.keys() != 0 && !info.has_data()) std::abort();
    if (redis::last_setting(text, "logfile", "").size() > size) std::abort();
    (void)info.acknowledged_by("10.0.0.2", 6379);
    (void)info.can_continue_from(info.position());
    if (auto const stop = redis::decode_clean_stop(text); stop && redis::decode_clean_stop(encode(*stop)) != stop) std::abort();
    if (auto const run = redis::decode_run_record(text); run && redis::decode_run_record(encode(*run)) != run) std::abort();
    return 0;
}
