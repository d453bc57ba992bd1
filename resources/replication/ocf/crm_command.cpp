#include "resources/replication/ocf/crm_command.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <vector>

namespace clusterd {
namespace {

using CrmVerb = CrmCommand::Verb;
using CrmWords = std::span<std::string_view const>;

struct CrmOption {
    enum class Value : std::uint8_t { none, required, optional };
    std::string_view spellings;  // The spellings, with a space before and after each.
    std::string_view meaning;
    Value value = Value::none;
};
constexpr auto crm_takes_value = CrmOption::Value::required;

constexpr CrmOption crm_attribute_options[] = {
    {" -n --name --attr-name ", "name", crm_takes_value},
    {" -v --update --attr-value ", "update", crm_takes_value},
    {" -N -U --node --node-uname --uname ", "node", crm_takes_value},
    {" -l --lifetime ", "lifetime", crm_takes_value},
    {" -t --type ", "type", crm_takes_value},
    {" -d --default ", "default", crm_takes_value},
    {" -r --resource ", "resource", crm_takes_value},
    {" -p --promotion ", "promotion", CrmOption::Value::optional},
    {" -s --set-name -i --id --attr-id ", "ignored", crm_takes_value},
    {" -G --query --get-value ", "query"},
    {" -D --delete --delete-attr ", "delete"},
    {" -q -Q --quiet ", "quiet"},
};
constexpr CrmOption attrd_updater_options[] = {
    {" -n --name ", "name", crm_takes_value},
    {" -U -v -B --update --update-both ", "update", crm_takes_value},
    {" -N --node ", "node", crm_takes_value},
    {" -l --lifetime -d --delay -s --set ", "ignored", crm_takes_value},
    {" -Q --query ", "query"},
    {" -D --delete ", "delete"},
    {" -p --private -q --quiet ", "ignored"},
};
constexpr CrmOption crm_node_options[] = {
    {" -n --name ", "name"}, {" -i --cluster-id ", "id"}, {" -p --partition ", "partition"},
    {" -l --list ", "list"}, {" -q --quorum ", "quorum"},
};
constexpr CrmOption crm_resource_options[] = {
    {" -r --resource ", "resource", crm_takes_value},
    {" -g --get-parameter ", "name", crm_takes_value},
    {" -m --meta ", "meta"},
    {" -Q --quiet ", "ignored"},
};
constexpr CrmOption crm_mon_options[] = {
    {" --output-as ", "format", crm_takes_value},
    {" -X --as-xml ", "xml"},
    {" -1 --one-shot -r --inactive ", "ignored"},
};
constexpr CrmOption cibadmin_options[] = {{" -Q --query ", "query"}, {" -l --local ", "ignored"}};
constexpr CrmOption pacemakerd_options[] = {{" -$ --version ", "version"}};

// The options of one call, by their meaning.
struct CrmOptions {
    std::map<std::string_view, std::string> given;
    bool has(std::string_view meaning) const { return given.contains(meaning); }
    std::string text(std::string_view meaning) const { return has(meaning) ? given.at(meaning) : std::string(); }
};

CrmOption const* find_crm_option(std::span<CrmOption const> known, std::string_view spelling) {
    if (spelling.find(' ') != std::string_view::npos) return nullptr;
    std::string const padded = " " + std::string(spelling) + " ";
    auto const matches = [&](CrmOption const& option) { return option.spellings.find(padded) != std::string_view::npos; };
    auto const found = std::find_if(known.begin(), known.end(), matches);
    return found == known.end() ? nullptr : &*found;
}

// Splits "--name=value" and "-nvalue" into the option and the value.
std::pair<std::string_view, std::optional<std::string_view>> split_crm_word(std::string_view word) {
    if (!word.starts_with("--")) {
        if (word.starts_with('-') && word.size() > 2) return {word.substr(0, 2), word.substr(2)};
        return {word, std::nullopt};
    }
    std::size_t const equals = word.find('=');
    if (equals == std::string_view::npos) return {word, std::nullopt};
    return {word.substr(0, equals), word.substr(equals + 1)};
}

Result<CrmOptions> read_crm_options(std::span<CrmOption const> known, CrmWords words) {
    CrmOptions options;
    for (std::size_t i = 0; i < words.size(); ++i) {
        auto [spelling, value] = split_crm_word(words[i]);
        CrmOption const* const option = find_crm_option(known, spelling);
        if (option == nullptr || (value && option->value == CrmOption::Value::none))
            return Error{"the argument '" + std::string(words[i].substr(0, 64)) + "' is not supported"};
        bool const has_next = !value && i + 1 < words.size();
        bool const required = option->value == CrmOption::Value::required;
        bool const optional = option->value == CrmOption::Value::optional;
        if (has_next && (required || (optional && !words[i + 1].starts_with('-')))) value = words[++i];
        if (required && !value) return Error{"the option " + std::string(spelling) + " needs a value"};
        options.given[option->meaning] = value.value_or("");
    }
    return options;
}

Result<CrmCommand> with_crm_operation(CrmCommand command, CrmOptions const& options) {
    command.verb = options.has("update") || options.has("delete") ? CrmVerb::update : CrmVerb::query;
    if (command.verb == CrmVerb::update && (options.has("query") || (options.has("update") && options.has("delete"))))
        return Error{"give only one of --query, --update and --delete"};
    command.node = options.text("node");
    command.value = options.text("update");
    if (options.has("default")) command.fallback = options.text("default");
    if (!is_crm_name(command.name))
        return Error{"--name needs 1 to " + std::to_string(max_crm_name) + " printable ASCII characters without spaces"};
    if (!is_crm_value(command.value))
        return Error{"a value may have at most " + std::to_string(max_crm_value) + " bytes, and no control characters"};
    return command;
}

Result<CrmScope> crm_scope_of(CrmOptions const& options, CrmScope usual) {
    if (!options.has("lifetime") && !options.has("type")) return usual;
    std::string const word = options.text(options.has("lifetime") ? "lifetime" : "type");
    if (word == "reboot" || word == "status") return CrmScope::transient;
    if (word == "forever" || word == "nodes") return CrmScope::permanent;
    if (word == "crm_config") return CrmScope::cluster;
    return Error{"the lifetime must be reboot or forever, and the type must be status, nodes or crm_config"};
}

Result<CrmCommand> parse_crm_attribute(CrmOptions const& options, bool is_crm_master, std::string const& resource) {
    CrmCommand command;
    command.format = options.has("quiet") ? CrmCommand::Format::value_only : CrmCommand::Format::crm_attribute;
    command.name = options.text("name");
    CrmScope usual = options.has("node") || is_crm_master ? CrmScope::permanent : CrmScope::cluster;
    if (options.has("promotion")) usual = CrmScope::transient;
    if (is_crm_master || options.has("promotion")) {
        std::string const named = options.text(is_crm_master ? "resource" : "promotion");
        if (!named.empty() && named != resource) return Error{"only the score of the resource " + resource + " is available"};
        command.name = promotion_score_name(resource);
    }
    auto const scope = crm_scope_of(options, usual);
    if (!scope) return scope.failure();
    command.scope = *scope;
    return with_crm_operation(std::move(command), options);
}

Result<CrmCommand> parse_attrd_updater(CrmOptions const& options) {
    CrmCommand command;
    command.format = CrmCommand::Format::attrd_updater;
    command.name = options.text("name");
    return with_crm_operation(std::move(command), options);
}

CrmCommand plain_crm_command(CrmVerb verb, std::string name = {}) {
    CrmCommand command;
    command.verb = verb;
    command.name = std::move(name);
    return command;
}

Result<CrmCommand> parse_crm_node(CrmOptions const& options) {
    if (options.has("name")) return plain_crm_command(CrmVerb::node_name);
    if (options.has("id")) return plain_crm_command(CrmVerb::node_id);
    if (options.has("partition")) return plain_crm_command(CrmVerb::partition);
    if (options.has("list")) return plain_crm_command(CrmVerb::node_list);
    if (options.has("quorum")) return plain_crm_command(CrmVerb::quorum);
    return Error{"give one of --name, --cluster-id, --partition, --list and --quorum"};
}

Result<CrmCommand> parse_crm_tool(std::string_view tool, CrmOptions const& options, std::string const& resource) {
    if (tool == "attrd_updater") return parse_attrd_updater(options);
    if (tool == "crm_node") return parse_crm_node(options);
    if (tool == "pacemakerd") {
        if (!options.has("version")) return Error{"only --version is supported"};
        return plain_crm_command(CrmVerb::version);
    }
    if (tool == "cibadmin") {
        if (!options.has("query")) return Error{"only --query is supported"};
        return plain_crm_command(CrmVerb::configuration_xml);
    }
    if (tool == "crm_mon") {
        if (!options.has("xml") && options.text("format") != "xml") return Error{"only --output-as=xml is supported"};
        return plain_crm_command(CrmVerb::status_xml);
    }
    if (tool == "crm_resource") {
        if (!options.has("meta") || !options.has("name") || options.text("resource") != resource)
            return Error{"only --resource " + resource + " --meta --get-parameter NAME is supported"};
        return plain_crm_command(CrmVerb::meta_attribute, options.text("name"));
    }
    return parse_crm_attribute(options, tool == "crm_master", resource);
}

std::span<CrmOption const> crm_options_of(std::string_view tool) {
    if (tool == "crm_attribute" || tool == "crm_master") return crm_attribute_options;
    if (tool == "attrd_updater") return attrd_updater_options;
    if (tool == "crm_node") return crm_node_options;
    if (tool == "crm_resource") return crm_resource_options;
    if (tool == "crm_mon") return crm_mon_options;
    if (tool == "cibadmin") return cibadmin_options;
    if (tool == "pacemakerd") return pacemakerd_options;
    return {};
}

}  // namespace

Result<CrmCommand> parse_crm_command(std::string_view request, std::string const& resource) {
    if (request.size() > max_crm_request)
        return Error{"the arguments are longer than " + std::to_string(max_crm_request) + " bytes"};
    if (!request.ends_with('\0')) return Error{"the request is incomplete"};
    std::vector<std::string_view> words;
    for (; !request.empty(); request.remove_prefix(words.back().size() + 1)) words.push_back(request.substr(0, request.find('\0')));
    auto const known = crm_options_of(words.front());
    if (known.empty()) return Error{"this tool is not supported"};
    auto const options = read_crm_options(known, CrmWords(words).subspan(1));
    if (!options) return options.failure();
    return parse_crm_tool(words.front(), *options, resource);
}

bool is_crm_name(std::string_view name) {
    auto const printable = [](char c) { return c > ' ' && c <= '~'; };
    return !name.empty() && name.size() <= max_crm_name && std::all_of(name.begin(), name.end(), printable);
}

bool is_crm_value(std::string_view value) {
    auto const control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    return value.size() <= max_crm_value && std::none_of(value.begin(), value.end(), control);
}

bool score_allows_promotion(std::string_view score) {
    if (score.starts_with('+')) score.remove_prefix(1);
    return score == "INFINITY" || (!score.empty() && score.find_first_not_of("0123456789") == std::string_view::npos);
}

}  // namespace clusterd
