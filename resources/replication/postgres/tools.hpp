// Runs PostgreSQL's programs as the database's owner, through the guard.
#pragma once

#include "resources/common/one_shot.hpp"
#include "resources/replication/postgres/installation.hpp"

namespace clusterd::postgres {

using Arguments = std::vector<std::string>;

inline void append(Arguments& arguments, Arguments const& more) {
    arguments.insert(arguments.end(), more.begin(), more.end());
}

// Appends "-c" and the setting, for each NAME=VALUE.
inline void append_settings(Arguments& arguments, Arguments const& settings) {
    for (std::string const& setting : settings) append(arguments, {"-c", setting});
}

class Tools {
public:
    Tools(Installation installation, DriverContext const& context)
        : installation_(std::move(installation)), runner_(context.guard, context.events) {}

    // Returns the program's output. The error names the program and the cause.
    Result<std::string> run(Arguments arguments, Instant deadline);
    // From any thread. It also applies to all later runs.
    void cancel() { runner_.cancel(); }

    Result<ControlData> control_data(DataDirectory const& directory, Instant deadline);
    // The value of a setting in the administrator's configuration.
    Result<std::string> configured(DataDirectory const& directory, std::string const& name, Instant deadline);

private:
    Installation installation_;
    OneShot runner_;
};

}  // namespace clusterd::postgres
