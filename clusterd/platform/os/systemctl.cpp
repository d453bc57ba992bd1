#include "clusterd/platform/os/systemctl.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::systemctl {
namespace {

// The first line of systemctl's errors has the cause, and the others have advice.
Result<std::string> checked_output(std::vector<std::string> arguments, Duration timeout, std::string* report = nullptr) {
    os::ProgramResult result = run(arguments, timeout);
    if (report != nullptr) *report += result.err;
    if (result.code == 0) return std::move(result.out);
    std::string_view errors = result.err;
    std::erase(arguments, "--");
    std::string_view const cause = errors.empty() ? std::string_view(result.failure) : pop_line(errors);
    return Error{fmt::format("'systemctl {}' failed: {}", fmt::join(arguments, " "), trim_end(cause, ". "))};
}

// An empty line separates two units.
Result<std::vector<Properties>> show(std::vector<std::string> const& arguments, Duration timeout) {
    auto const output = checked_output(arguments, timeout);
    if (!output) return output.failure();
    std::vector<Properties> units(output->empty() ? 0U : 1U);
    for (std::string_view const line : split_lines(*output)) {
        if (line.empty()) units.emplace_back();
        std::size_t const equals = line.find('=');
        if (equals == std::string_view::npos) continue;
        std::string& value = units.back()[std::string(line.substr(0, equals))];
        value.append(value.empty() ? "" : " ").append(line.substr(equals + 1));
    }
    return units;
}

}  // namespace

bool is_available() {
    return ::access("/run/systemd/system", F_OK) == 0;
}

os::ProgramResult run(std::vector<std::string> arguments, Duration timeout) {
    arguments.insert(arguments.begin(), "systemctl");
    // systemd finishes an order even if systemctl ends, so nothing is gained by ending it with the caller.
    return os::run_program(std::move(arguments), {.timeout = timeout, .locale = "C.UTF-8", .ends_with_caller = false});
}

Result<Done> order(std::vector<std::string> const& arguments, Duration timeout) {
    if (auto const output = checked_output(arguments, timeout); !output) return output.failure();
    return Done{};
}

Result<Done> reported_order(std::vector<std::string> const& arguments, std::string& report) {
    if (auto const output = checked_output(arguments, order_timeout, &report); !output) return output.failure();
    return Done{};
}

bool is_active(std::string const& unit, Duration timeout) {
    return run({"is-active", "--", unit}, timeout).code == 0;
}

Result<std::string> property(std::string const& unit, std::string const& name, Duration timeout) {
    auto const output = checked_output({"show", "--value", "--property=" + name, "--", unit}, timeout);
    if (!output) return output.failure();
    return std::string(trim(*output));
}

Result<Properties> properties(std::string const& unit, std::string const& names, Duration timeout) {
    std::vector<std::string> arguments{"show", "--", unit};
    if (!names.empty()) arguments.insert(arguments.begin() + 1, "--property=" + names);
    auto units = show(arguments, timeout);
    if (!units) return units.failure();
    Properties all;
    // A value such as a status text may contain an empty line.
    for (Properties& part : *units) all.merge(part);
    return all;
}

Result<std::vector<Properties>> properties_of_all(std::string const& pattern, std::string const& names, Duration timeout) {
    return show({"show", "--all", "--property=" + names, "--", pattern}, timeout);
}

Result<std::vector<ListedUnit>> list(std::vector<std::string> arguments, Duration timeout) {
    arguments.insert(arguments.end(), {"--plain", "--no-legend", "--full"});
    auto const output = checked_output(std::move(arguments), timeout);
    if (!output) return output.failure();
    std::vector<ListedUnit> units;
    for (std::string_view row : split_lines(*output)) {
        std::string name(row.substr(0, row.find(' ')));
        // The columns of list-units are the unit, three states and the description.
        for (int column = 0; column < 4; ++column) row = trim(row.substr(std::min(row.find(' '), row.size())));
        if (!name.empty()) units.push_back({std::move(name), std::string(row)});
    }
    return units;
}

}  // namespace clusterd::systemctl
