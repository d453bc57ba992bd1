// Any bytes as a Redis server's reply, configuration or data file, or as a record. An accepted record survives a round trip.
#include "clusterd/platform/databases/redis_configuration.hpp"
#include "resources/replication/redis/config_text.hpp"
#include "resources/replication/redis/file_formats.hpp"
#include "resources/replication/redis/info.hpp"
#include "resources/replication/redis/records.hpp"
#include "resources/replication/redis/replica_losses.hpp"
#include "resources/replication/redis/reply_reader.hpp"
#include "resources/replication/redis/setting_lines.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    namespace redis = clusterd::redis;
    std::string const text(reinterpret_cast<char const*>(data), size);
    redis::Info const info(text);
    if (info.position().history.size() > size) std::abort();
    if (info.keys() != 0 && !info.has_data()) std::abort();
    if (clusterd::redis_configuration_words(text).size() > size) std::abort();
    if (clusterd::redis_configuration_words(redis::config_argument(text)) != std::vector{text}) std::abort();
    redis::SettingValues values;
    redis::add_acl_lines(values, text);
    redis::add_setting(values, {"maxmemory", text});
    if (redis::command_for_setting("maxmemory", values["maxmemory"]).back() != text) std::abort();
    std::string const saved = redis::with_saved_settings(text, values);
    if (redis::with_saved_settings(saved, values) != saved) std::abort();
    (void)redis::read_snapshot_header(text);
    (void)redis::shows_second_server(text);
    std::size_t delivered = 0;
    redis::ReplyReader reader([&](std::string& bytes) -> clusterd::Result<clusterd::Done> {
        if (delivered >= size) return clusterd::Error{"the end"};
        bytes += text.substr(delivered, 7);
        delivered += 7;
        return clusterd::Done{};
    });
    if (auto const reply = reader.read(8); reply && reply->items.size() > size) std::abort();
    if (auto const files = redis::decode_files_record(text); files && redis::decode_files_record(encode(*files)) != files)
        std::abort();
    (void)info.acknowledged_by("10.0.0.2", 6379);
    (void)redis::ReplicationLimits::of(text, text, text);
    (void)info.can_continue_from(info.position());
    if (auto const stop = redis::decode_clean_stop(text); stop && redis::decode_clean_stop(encode(*stop)) != stop) std::abort();
    if (auto const run = redis::decode_run_record(text); run && redis::decode_run_record(encode(*run)) != run) std::abort();
    return 0;
}
