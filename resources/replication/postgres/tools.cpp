#include "resources/replication/postgres/tools.hpp"

namespace clusterd::postgres {

Result<std::string> Tools::run(Arguments arguments, Instant deadline) {
    std::string const name = arguments.front().substr(arguments.front().rfind('/') + 1);
    CommandSettings const settings{.env = {"LC_ALL=C"}, .user = installation_.data.owner().name, .working_directory = "/"};
    OneShotResult const result = runner_.run(installation_.resource, "copy", std::move(arguments), settings, deadline);
    if (result.succeeded()) return result.output;
    if (result.end == OneShotResult::End::not_run) return Error{"cannot run " + name + ": " + result.error};
    if (result.end == OneShotResult::End::cancelled) return Error{name + " was cancelled"};
    if (result.end == OneShotResult::End::too_late) return Error{name + " did not finish in time"};
    std::string const cause = failure_in(result.output);
    return Error{name + " " + exit_in_words(result.wait_status) + (cause.empty() ? "" : ": " + cause)};
}

Result<ControlData> Tools::control_data(DataDirectory const& directory, Instant deadline) {
    auto const output = run({installation_.program("pg_controldata"), "-D", directory.path()}, deadline);
    if (!output) return output.failure();
    ControlData control = parse_control_data(*output);
    if (lsn_in(control["Latest checkpoint location"]) == 0 || output->find("WARNING") != std::string::npos)
        return Error{directory.path() + "/global/pg_control is damaged, or belongs to another version than " +
                     installation_.programs};
    return control;
}

Result<std::string> Tools::configured(DataDirectory const& directory, std::string const& name, Instant deadline) {
    Arguments arguments{installation_.program("postgres"), "-C", name};
    append(arguments, installation_.server_arguments(directory));
    auto const output = run(std::move(arguments), deadline);
    if (!output) return Error{"the server's configuration cannot be read: " + output.error()};
    return output->substr(output->rfind('\n') + 1);
}

}  // namespace clusterd::postgres
