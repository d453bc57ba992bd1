#include "clusterd/programs/worker/configuration/config_reader.hpp"

#include "clusterd/wire/config_hash.hpp"
#include "config/default_access.hpp"
#include "config/defaults_marker.hpp"

namespace clusterd {

Result<ConfigPtr> make_config(std::string xml, std::string const& file_name, Standing standing, Telling* telling,
                              std::optional<bool> marker) {
    ParseResult parsed = parse_config(xml, file_name, standing);
    if (!parsed.spec) {
        std::string errors;
        for (auto const& problem : parsed.problems)
            if (!problem.warning) errors += (errors.empty() ? "" : "\n") + format(problem, file_name);
        return Error{errors};
    }
    if (marker) {
        xml = stored_text(parsed.rewritten.empty() ? std::move(xml) : std::move(parsed.rewritten), *marker);
        if (xml.size() > config_max_bytes) return Error{file_name + " is too large: a configuration may have at most 4 MiB"};
    } else {
        reopen_former_access(*parsed.spec, parsed.rewritten.empty() ? xml : parsed.rewritten);
    }
    auto config = std::make_shared<Config>();
    config->hash = hash_config(xml);
    config->xml = std::move(xml);
    config->spec = std::move(*parsed.spec);
    config->spec.has_marker = marker.value_or(parsed.has_marker);
    if (telling != nullptr) *telling = std::move(parsed.telling);
    return ConfigPtr(std::move(config));
}

ConfigReader::ConfigReader(Loop& loop, std::pair<Hash, Telling> last_parsed) : loop_(loop), parsed_{std::move(last_parsed)} {}

// The sync channel remembers a few configurations, and does not parse one of them again when the cluster returns to it.
void ConfigReader::remember(Hash const& hash, Telling telling) {
    constexpr std::size_t most_remembered = 8;
    std::erase_if(parsed_, [&](auto const& entry) { return entry.first == hash; });
    if (parsed_.size() == most_remembered) parsed_.erase(parsed_.begin());
    parsed_.emplace_back(hash, std::move(telling));
}

Result<ConfigPtr> ConfigReader::read(std::string const& xml, std::string const& file_name) {
    Telling telling;
    auto config = make_config(xml, file_name, Standing::counts, &telling);
    if (config) remember((*config)->hash, std::move(telling));
    return config;
}

void ConfigReader::read_in_background(std::string xml, std::string file_name, Standing standing, std::optional<bool> marker,
                                      Completion done) {
    if (!thread_) thread_ = std::make_unique<IoThread>("read", loop_);
    thread_->run([this, back = thread_->back(), xml = std::move(xml), file_name = std::move(file_name), standing, marker,
                  done = std::move(done)]() mutable {
        as_any_thread();
        Telling telling;
        auto config = make_config(std::move(xml), file_name, standing, &telling, marker);
        back->post([this, done = std::move(done), config = std::move(config), telling = std::move(telling)]() mutable {
            if (config) remember((*config)->hash, std::move(telling));
            done(config);
        });
    });
}

Telling ConfigReader::monitoring_of(Config const& config) const {
    for (auto const& [hash, telling] : parsed_)
        if (hash == config.hash) return telling;
    return parse_config(config.xml, "the configuration", Standing::counts).telling;
}

}  // namespace clusterd
