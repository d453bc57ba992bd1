#include "clusterd/features/setup/command/answers.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "config/text/characters.hpp"
#include "config/text/mail_address.hpp"
#include "config/text/spelling.hpp"
#include "config/text/vm_timing.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::tool::setup {
namespace {

bool has_only(std::string_view text, std::string_view punctuation) {
    return text.empty() || has_only_letters_digits_and(text, punctuation);
}

bool has_control_character(std::string_view text) {
    return std::any_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20; });
}

template <class Value>
std::optional<Error> error_in(Result<Value> const& result) {
    return result ? std::nullopt : std::optional(result.failure());
}

std::optional<Error> check_link_choice(std::string const& text) {
    std::size_t const comma = text.find(',');
    if (comma != std::string::npos && parse_address(text.substr(0, comma)) && parse_address(text.substr(comma + 1))) return {};
    return Error{"is not this machine's address, a comma and the peer's address, such as 192.168.50.1,192.168.50.2"};
}

std::optional<Error> check_fence_timeout(std::string const& text) {
    auto const time = parse_duration(standard_duration(text).value_or(text));
    if (time && *time >= std::chrono::seconds(1) && *time <= std::chrono::hours(1)) return std::nullopt;
    return Error{"is not a duration from 1s to 1h"};
}

std::optional<Error> check_finishing_time(std::string const& text, Answers const& answers) {
    auto const time = parse_duration(standard_duration(text).value_or(text));
    if (!time || *time > std::chrono::hours(24)) return Error{"is not a duration from 0s to 24h"};
    if (*time == Duration{0} || answers.shares_data != "yes") return std::nullopt;
    return Error{"would run the service on both nodes at once, which '--shares-data yes' forbids"};
}

std::optional<Error> check_values(Answers const& answers) {
    std::optional<Error> first;
    auto const check = [&](std::string_view option, std::string const& value, auto const& validate) {
        std::optional<Error> const error = first || value.empty() ? std::nullopt : validate(value);
        if (error) first = Error{fmt::format("{} '{}' {}", option, value, error->message)};
    };
    check("--peer", answers.peer, check_host);
    check("--witness", answers.witness, check_host);
    check("--address", answers.address, [](auto const& text) { return error_in(parse_virtual_address(text)); });
    check("--port", answers.port, check_port);
    check("--name", answers.name, check_name);
    check("--group", answers.group, check_name);
    check("--timing", answers.timing, check_timing);
    check("--quorum-disk", answers.quorum_disk, check_absolute_path);
    check("--etcd", answers.etcd, check_etcd);
    check("--fence-agent", answers.fence_agent, check_fence_agent);
    check("--fence-timeout", answers.fence_timeout, check_fence_timeout);
    check("--finish-connections", answers.finish_connections,
          [&](auto const& text) { return check_finishing_time(text, answers); });
    check("--gateway", answers.gateway, check_gateway);
    check("--shares-data", answers.shares_data, [](auto const& text) { return error_in(parse_yes_no(text)); });
    for (std::string const& service : answers.services) check("--service", service, check_service);
    for (std::string const& unit : answers.protect) check("--protect", unit, check_service);
    for (std::string const& link : answers.links) check("--link", link, check_link_choice);
    return first;
}

std::optional<Error> check_fence_choices(Answers const& answers) {
    for (std::string const& text : answers.fence_parameters)
        if (auto const parsed = parse_fence_parameter(text); !parsed) return Error{"--fence-param: " + parsed.error()};
    for (std::string const& text : answers.fence_secret_files)
        if (auto const parsed = parse_fence_parameter(text); !parsed) return Error{"--fence-secret: " + parsed.error()};
    return std::nullopt;
}

std::optional<Error> check_database_choices(Answers const& answers) {
    if (answers.database.empty()) return std::nullopt;
    if (database_type_of(answers.database).empty())
        return Error{"--database '" + answers.database + "' is not postgres, mariadb or redis. For another server, use --service"};
    if (!answers.from.empty() || answers.undo) return Error{"a cut-over gets the groups from the old manager. Omit the database"};
    return std::nullopt;
}

std::optional<Error> check_application_choices(Answers const& answers) {
    if (answers.no_service && !answers.services.empty()) return Error{"'--service none' excludes other services"};
    if (answers.protect.empty()) {
        if (!answers.replicate.empty()) return Error{"--replicate needs --protect"};
        if (answers.storage.empty() && answers.with.empty() && answers.without.empty()) return std::nullopt;
        return Error{"--storage, --with and --without need --protect"};
    }
    if (!answers.from.empty() || answers.undo) return Error{"a cut-over gets the groups from the old manager. Omit --protect"};
    if (answers.no_protect) return Error{"--no-protect excludes --protect, and a service together with a database"};
    if (!answers.port.empty() || answers.no_files || !answers.finish_connections.empty() || !answers.primary.empty())
        return Error{
            "an application is protected whole, from this machine. Omit --port, --no-files, --finish-connections and --primary"};
    if (!answers.storage.empty() && !(answers.storage + ":").starts_with("mirror:") && answers.storage != "copy")
        return Error{"--storage '" + answers.storage + "' is neither mirror nor copy"};
    return std::nullopt;
}

struct VoteChoice {
    char const *number, *word, *synonym;
    ThirdVote vote;
    std::string Answers::* place;
    std::optional<Error> (*check)(std::string const&);
};

constexpr std::array<VoteChoice, 5> vote_choices{{
    {"1", "witness", "host", ThirdVote::witness, &Answers::witness, check_host},
    {"2", "disk", "quorum-disk", ThirdVote::disk, &Answers::quorum_disk, check_absolute_path},
    {"3", "etcd", "etcd", ThirdVote::etcd, &Answers::etcd, check_etcd},
    {"4", "fence", "fence-agent", ThirdVote::fence, &Answers::fence_agent, check_fence_agent},
    {"5", "router", "gateway", ThirdVote::gateway, &Answers::gateway, check_gateway},
}};

}  // namespace

Result<ThirdVote> take_vote_choice(std::string const& line, Answers& answers) {
    if (line.size() > 4096) return Error{"is longer than 4096 characters"};
    std::string_view const text = trim(line);
    std::string const kind = ascii_lower(text.substr(0, text.find_first_of(white_space)));
    auto const* const choice = std::ranges::find_if(
        vote_choices, [&kind](VoteChoice const& each) { return kind == each.number || kind == each.word || kind == each.synonym; });
    if (choice == vote_choices.end()) return Error{"does not begin with witness, disk, etcd, fence or router"};
    std::string place(trim(text.substr(kind.size())));
    if (place.empty()) return choice->vote;
    std::vector<std::string> parameters;
    if (std::size_t const end = place.find_first_of(white_space); choice->vote == ThirdVote::fence && end != std::string::npos) {
        parameters = split_blanks(place.substr(end));
        place.resize(end);
    }
    if (auto const error = choice->check(place)) return Error{fmt::format("cannot be used: '{}' {}", place, error->message)};
    for (std::string const& parameter : parameters)
        if (auto const parsed = parse_fence_parameter(parameter); !parsed) return Error{"cannot be used: " + parsed.error()};
    answers.*choice->place = place;
    answers.fence_parameters = std::move(parameters);
    return choice->vote;
}

void interpret_options(Answers& answers) {
    answers.no_service = std::erase(answers.services, "none") > 0;
    bool const has_database = !answers.database.empty();
    recognise_application(answers);
    if (has_database && !answers.protect.empty() && answers.replicate.empty()) answers.replicate = "yes";
}

void recognise_application(Answers& answers) {
    if (answers.protect.empty() && (answers.services.empty() || answers.database.empty())) return;
    if (!database_type_of(answers.database).empty()) answers.services.push_back(std::exchange(answers.database, ""));
    std::ranges::copy(answers.services, std::back_inserter(answers.protect));
    answers.services.clear();
}

void recognise_database(Answers& answers) {
    auto const unit =
        std::ranges::find_if(answers.services, [](std::string const& name) { return !database_type_of(name).empty(); });
    if (unit == answers.services.end() || !answers.database.empty() || answers.shares_data == "yes") return;
    answers.database = *unit;
    answers.services.erase(unit);
}

ThirdVote Answers::vote() const {
    if (!quorum_disk.empty()) return ThirdVote::disk;
    if (!witness.empty()) return ThirdVote::witness;
    if (!etcd.empty()) return ThirdVote::etcd;
    if (!fence_agent.empty()) return ThirdVote::fence;
    return gateway.empty() ? ThirdVote::none : ThirdVote::gateway;
}

std::vector<std::string> Answers::units() const {
    std::vector<std::string> names;
    for (std::string const& service : services) {
        std::string const unit = service.ends_with(".service") ? service : service + ".service";
        if (std::find(names.begin(), names.end(), unit) == names.end()) names.push_back(unit);
    }
    return names;
}

Result<IpPrefix> parse_virtual_address(std::string const& text) {
    if (text.find('/') != std::string::npos) return parse_address_prefix(text);
    auto const address = parse_address(text);
    if (!address) return address.failure();
    return IpPrefix{*address, 0};
}

std::optional<Error> check_host(std::string const& text) {
    std::string const host = host_without_user(text);
    bool const plain = has_only(text, "._-:@") && std::count(text.begin(), text.end(), '@') <= 1 && text.size() <= 300;
    if (plain && !host.empty() && !host.starts_with('-') && !text.starts_with('-') && !text.starts_with('@')) return std::nullopt;
    return Error{"is not a host name or an IP address. Use HOST or USER@HOST, and put other ssh settings into ~/.ssh/config"};
}

std::string host_without_user(std::string const& text) {
    return text.substr(text.find('@') + 1);
}

std::optional<Error> check_service(std::string const& text) {
    if (text.empty() || text.starts_with('-') || text.size() > 200 || !has_only(text, ":._-@\\"))
        return Error{"is not the name of a systemd service, such as nginx or postgresql@15-main"};
    if (text.ends_with(".socket") || text.ends_with(".timer"))
        return Error{"is not a service. Name the service here, and add sockets or timers later with 'clusterctl edit'"};
    if (text == "clusterd" || text == "clusterd.service") return Error{"is the cluster manager itself. Name your own service"};
    return std::nullopt;
}

std::optional<Error> check_absolute_path(std::string const& text) {
    if (text.starts_with('/') && !has_control_character(text)) return std::nullopt;
    return Error{"is not an absolute path"};
}

std::optional<Error> check_etcd(std::string const& text) {
    return error_in(etcd_urls(text, "cluster"));
}

std::optional<Error> check_fence_agent(std::string const& text) {
    bool const relative_path = text.find('/') != std::string::npos && !text.starts_with('/');
    if (has_only(text, "/._-") && !text.starts_with('-') && !relative_path) return std::nullopt;
    return Error{"is not the name or the absolute path of a fence agent, such as fence_ipmilan"};
}

std::optional<Error> check_gateway(std::string const& text) {
    return error_in(parse_address(text));
}

std::optional<Error> check_port(std::string const& text) {
    return error_in(parse_service_port(text));
}

std::optional<Error> check_timing(std::string const& text) {
    return error_in(parse_timing_choice(text));
}

Result<int> parse_service_port(std::string const& text) {
    if (text == "none") return 0;
    auto const number = parse_integer(text);
    if (!number || *number < 1 || *number > UINT16_MAX) return Error{"is not a port from 1 to 65535, or 'none'"};
    return static_cast<int>(*number);
}

Result<Timing> parse_timing_choice(std::string const& text) {
    using std::chrono::milliseconds;
    for (Timing const& profile : timing_profiles())
        if (profile.profile == text) return profile;
    if (text == "vm") return vm_timing();
    auto const permit = parse_duration(standard_duration(text).value_or(text));
    if (!permit || *permit < std::chrono::seconds(1) || *permit > std::chrono::minutes(1))
        return Error{"is not default, fast, ultra, vm, wan or the length of a permit from 1s to 1min, such as 3s"};
    // These are the proportions of the profile `default`.
    auto const whole = std::chrono::duration_cast<milliseconds>(*permit);
    return Timing{.profile = "", .heartbeat = whole / 20, .suspect = whole * 3 / 10, .permit = whole, .kill = whole / 4};
}

Result<FenceParameter> parse_fence_parameter(std::string const& text) {
    std::size_t const equals = text.find('=');
    if (equals == std::string::npos) return Error{"a parameter has no '='. Write NAME=VALUE or NODE:NAME=VALUE"};
    std::string const key = text.substr(0, equals);
    std::size_t const colon = key.find(':');
    FenceParameter parameter{colon == std::string::npos ? "" : key.substr(0, colon), key.substr(colon + 1),
                             text.substr(equals + 1)};
    if (parameter.name.empty() || parameter.name.size() > longest_name || !has_only(parameter.name, "_-"))
        return Error{"'" + key + "' is not a parameter's name. Write NAME=VALUE or NODE:NAME=VALUE"};
    if (parameter.name == "action" || parameter.name == "option" || parameter.name == "operation")
        return Error{"clusterd chooses the fence agent's action. Remove the parameter '" + parameter.name + "'"};
    if (parameter.value.empty() || has_control_character(parameter.value))
        return Error{"the value of '" + key + "' is empty or contains a control character"};
    return parameter;
}

Result<std::string> etcd_urls(std::string const& text, std::string const& cluster) {
    std::string spaced = text;
    std::replace(spaced.begin(), spaced.end(), ',', ' ');
    std::string urls;
    for (std::string const& word : split_blanks(spaced)) {
        auto const url = parse_url(word);
        if (!url || url->has_login) return Error{"is not a list of URLs without passwords, such as https://10.0.0.21:2379"};
        urls += urls.empty() ? "" : " ";
        urls += url->path == "/" ? std::string(trim_end(word, "/")) + "/" + cluster : word;
    }
    if (urls.empty()) return Error{"names no URL"};
    return urls;
}

std::optional<Error> check_answers(Answers const& answers) {
    if (auto error = check_values(answers)) return error;
    if (auto error = check_database_choices(answers)) return error;
    if (auto error = check_application_choices(answers)) return error;
    if (std::find(answers.services.begin(), answers.services.end(), "") != answers.services.end())
        return Error{"--service is empty. Name a systemd service, or omit the option"};
    std::array const votes{answers.quorum_disk, answers.witness, answers.etcd, answers.fence_agent, answers.gateway};
    if (std::count(votes.begin(), votes.end(), "") < std::ssize(votes) - 1)
        return Error{"a pair has one third vote. Use only one of --quorum-disk, --witness, --etcd, --fence-agent and --gateway"};
    return check_fence_choices(answers);
}

std::optional<Error> check_complete(Answers const& answers) {
    if (answers.peer.empty()) return Error{"--peer is missing. Name the other machine, as in --peer 10.0.0.12"};
    if (answers.address.empty())
        return Error{"--address is missing. Name an unused address for clients, as in --address 10.0.0.100"};
    if (answers.vote() == ThirdVote::none)
        return Error{
            "the third vote is missing, and setup does not choose one for you. Add one of these options:\n"
            "  --witness HOST        any third Linux machine with the clusterd package\n"
            "  --quorum-disk DEVICE  an empty shared disk\n"
            "  --etcd URLS           an etcd cluster\n"
            "  --fence-agent AGENT   a fence device for each node\n"
            "  --gateway ADDRESS     only a router. This vote is weaker: it does not prevent every split brain"};
    if (answers.vote() == ThirdVote::gateway && !answers.services.empty() && answers.shares_data.empty())
        return Error{
            "--shares-data is missing. With --gateway, both nodes can run the service at once in one kind of network fault. Add "
            "'--shares-data yes' if the service writes to shared or replicated data, and '--shares-data no' otherwise"};
    return std::nullopt;
}

}  // namespace clusterd::tool::setup
