#include "clusterd/programs/console/api/action.hpp"

#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/cluster/offered.hpp"
#include "clusterd/wire/bytes.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace clusterd::console {
namespace {

constexpr std::array<std::string_view, 14> action_names{"move",    "online",   "offline",     "restart",  "reset",
                                                        "pause",   "resume",   "maintenance", "drill",    "apply",
                                                        "confirm", "rollback", "command",     "procedure"};

// The three read_member functions return what is wrong with the value, or nothing.
std::string read_member(json::value const& value, std::string& text, std::size_t limit) {
    if (!value.is_string()) return "must be a text";
    text = value.get_string();
    return text.size() > limit ? "is longer than " + std::to_string(limit) + " bytes" : "";
}

std::string read_member(json::value const& value, bool& flag) {
    if (!value.is_bool()) return "must be true or false";
    flag = value.get_bool();
    return {};
}

std::string read_member(json::value const& value, std::int64_t& number) {
    if (!value.is_int64() || value.get_int64() < 0) return "must be a whole number that is not negative";
    number = value.get_int64();
    return {};
}

std::string read_line_member(json::value const& value, std::string& text, std::size_t limit = wire::max_name) {
    std::string problem = read_member(value, text, limit);
    auto const is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
    return std::any_of(text.begin(), text.end(), is_control) ? "must be one line without control characters" : problem;
}

std::string read_lines_member(json::value const& value, std::string& lines) {
    if (!value.is_array()) return "must be a list of texts";
    for (json::value const& element : value.get_array()) {
        std::string line;
        if (std::string problem = read_line_member(element, line, 1024); !problem.empty()) return problem;
        lines += line + "\n";
    }
    return {};
}

std::string read_action_member(Action& action, std::string_view name, json::value const& value) {
    if (name == "action") return read_line_member(value, action.name);
    if (name == "target") return read_line_member(value, action.target);
    if (name == "to") return read_line_member(value, action.to);
    if (name == "reason") return read_line_member(value, action.reason);
    if (name == "typed") return read_line_member(value, action.typed);
    if (name == "subject") return read_line_member(value, action.subject, 4096);
    if (name == "options") return read_lines_member(value, action.options);
    if (name == "xml") return read_member(value, action.xml, wire::max_xml);
    if (name == "drain") return read_member(value, action.drain);
    if (name == "failback") return read_member(value, action.failback);
    if (name == "on") return read_member(value, action.on);
    if (name == "for_ms") return read_member(value, action.for_ms);
    if (name == "revision") return read_member(value, action.revision);
    if (name == "confirm_ms") return read_member(value, action.confirm_ms);
    return "is not a member of an action";
}

}  // namespace

Role Action::role() const {
    if (name != "command") return changes_configuration() || name == "procedure" ? Role::apply : Role::operate;
    OfferedCommand const* const command = offered_command(target);
    return command != nullptr ? std::max(command->role, Role::operate) : Role::apply;
}

Result<Action> parse_action(std::string_view body) {
    json::value const document = parse_json(body);
    if (!document.is_object()) return Error{"the request's body must be a JSON object"};
    Action action;
    for (auto const& [name, value] : document.get_object()) {
        std::string const problem = read_action_member(action, name, value);
        if (!problem.empty()) return Error{"'" + std::string(wire::clip(name, 40)) + "' " + problem};
    }
    if (std::find(action_names.begin(), action_names.end(), action.name) == action_names.end())
        return Error{
            "'action' must be one of move, online, offline, restart, reset, pause, resume, maintenance, drill, apply, confirm, "
            "rollback, command and procedure"};
    if (action.name == "command" && offered_command(action.target) == nullptr)
        return Error{"the console does not offer this command"};
    if (action.name == "procedure")
        if (auto const arguments = procedure_arguments(action.target, action.procedure_lines()); !arguments)
            return arguments.failure();
    if (action.target.empty() && action.name != "maintenance" && !action.changes_configuration())
        return Error{"'target' must name a group, a resource or a node"};
    if (action.name != "apply") return action;
    if (action.xml.empty() || !member(document, "revision").is_int64())
        return Error{"apply needs the members 'xml' and 'revision'"};
    if (action.confirm_ms < 1000 || action.confirm_ms > 86'400'000) return Error{"'confirm_ms' must be from 1 second to 24 hours"};
    return action;
}

std::string command_body(Action const& action, std::string const& user) {
    json::object command{{"verb", action.name}, {"target", action.target}, {"user", user}, {"reason", action.reason}};
    if (action.name == "move") command["to"] = action.to;
    if (action.name == "pause") command["drain"] = action.drain;
    if (action.name == "resume") command["failback"] = action.failback;
    if (action.name == "maintenance") {
        command["on"] = action.on;
        command["for_ms"] = action.for_ms;
    }
    return json::serialize(command);
}

}  // namespace clusterd::console
