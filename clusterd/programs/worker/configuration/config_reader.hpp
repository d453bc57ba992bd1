// Parses configurations for the worker. With thousands of resources, parsing takes longer than a heartbeat may wait, so it can run
// on another thread, and the settings for metrics and alerts are kept from the last few parses.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "config/parse.hpp"
#include "config/telling.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clusterd {

// Fails if the XML has errors. `telling` receives the settings for metrics and alerts. It may be called on any thread.
// A text that is about to be stored has `marker`, which says whether it gets one (config/defaults_marker.hpp).
Result<ConfigPtr> make_config(std::string xml, std::string const& file_name, Standing standing, Telling* telling = nullptr,
                              std::optional<bool> marker = std::nullopt);

class ConfigReader {
public:
    using Completion = std::function<void(Result<ConfigPtr> const&)>;

    // `last_parsed` describes the stored configuration, which was parsed before the worker existed.
    ConfigReader(Loop& loop, std::pair<Hash, Telling> last_parsed);

    Result<ConfigPtr> read(std::string const& xml, std::string const& file_name);
    // `done` is called later, on the loop's thread.
    void read_in_background(std::string xml, std::string file_name, Standing standing, std::optional<bool> marker, Completion done);
    Telling monitoring_of(Config const& config) const;

private:
    void remember(Hash const& hash, Telling telling);

    Loop& loop_;
    std::vector<std::pair<Hash, Telling>> parsed_;  // The newest comes last.
    std::unique_ptr<IoThread> thread_;              // Created when it is first needed.
};

}  // namespace clusterd
