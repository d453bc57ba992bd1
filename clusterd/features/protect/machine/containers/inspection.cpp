#include "clusterd/features/protect/machine/containers/inspection.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/containers/podman_command.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <set>

namespace clusterd::applications {
namespace {

namespace json = boost::json;
using procedures::Texts;

constexpr std::size_t longest_inspection = 32U << 20U;
constexpr std::size_t short_id_length = 12;

// A place in a document, which may be absent.
class Inspected {
public:
    explicit Inspected(json::value const* value) : value_(value) {}

    Inspected operator[](std::string_view key) const {
        return Inspected(value_ != nullptr && value_->is_object() ? value_->get_object().if_contains(key) : nullptr);
    }
    // The engines spell some names differently.
    Inspected either(std::string_view key, std::string_view other) const {
        return (*this)[key].value_ != nullptr ? (*this)[key] : (*this)[other];
    }

    std::string text() const { return value_ != nullptr && value_->is_string() ? std::string(value_->get_string()) : ""; }
    bool is_true() const { return value_ != nullptr && value_->is_bool() && value_->get_bool(); }
    std::int64_t number() const { return value_ != nullptr && value_->is_int64() ? value_->get_int64() : 0; }
    int small_number() const { return static_cast<int>(std::clamp<std::int64_t>(number(), 0, INT32_MAX)); }
    json::object object() const { return value_ != nullptr && value_->is_object() ? value_->get_object() : json::object(); }
    json::array array() const { return value_ != nullptr && value_->is_array() ? value_->get_array() : json::array(); }

    std::vector<Inspected> items() const {
        std::vector<Inspected> found;
        if (value_ != nullptr && value_->is_array())
            for (json::value const& each : value_->get_array()) found.emplace_back(&each);
        return found;
    }
    std::map<std::string, Inspected> members() const {
        std::map<std::string, Inspected> found;
        if (value_ != nullptr && value_->is_object())
            for (auto const& each : value_->get_object()) found.emplace(each.key(), Inspected(&each.value()));
        return found;
    }
    Texts texts() const {
        Texts found;
        for (Inspected const& each : items()) found.push_back(each.text());
        return found;
    }
    Inspected first() const { return items().empty() ? Inspected(nullptr) : items().front(); }

private:
    json::value const* value_;
};

json::value parsed_inspection(std::string_view text) {
    boost::system::error_code error;
    return text.size() > longest_inspection ? json::value() : json::parse(text, error);
}

constexpr auto namespace_settings = std::to_array<char const*>({"NetworkMode", "IpcMode", "PidMode", "UTSMode"});
constexpr std::string_view partner_prefix = "container:";

void read_container_mounts(Inspected const& all, Container& container) {
    for (Inspected const& each : all["Mounts"].items()) {
        std::string const type = each["Type"].text();
        if (type == "tmpfs") continue;
        ContainerMount mount{each["Source"].text(), each["Destination"].text(), each["Name"].text(), each["RW"].is_true()};
        if ((type != "bind" && type != "volume") || !each["SubPath"].text().empty() || mount.source.find(':') != std::string::npos)
            container.obstacle =
                fmt::format("its mount at {} is of an unusual kind. Use a whole volume or a bind mount", mount.target);
        for (std::string const& flag : machine::words_between(each["Mode"].text() + "," + each["Propagation"].text(), ","))
            if (flag == "z" || flag == "Z" || flag.ends_with("shared") || flag.ends_with("slave")) mount.flags.push_back(flag);
        container.mounts.push_back(std::move(mount));
    }
}

void read_container_ports(Inspected const& all, Container& container) {
    for (auto const& [port, bindings] : all["HostConfig"]["PortBindings"].members())
        for (Inspected const& binding : bindings.items()) {
            std::string address = binding["HostIp"].text();
            if (address == "::") continue;
            if (address == "0.0.0.0") address.clear();
            if (!address.empty()) container.published_addresses.push_back(address);
            auto const number = parse_integer(binding["HostPort"].text());
            if (port.ends_with("/tcp") && number && *number > 0 && *number <= UINT16_MAX)
                container.listeners.emplace_back(address.empty() ? "0.0.0.0" : address, static_cast<int>(*number));
        }
}

Container inspected_container(std::string const& engine, Inspected const& all) {
    Inspected const host = all["HostConfig"];
    Container container{.id = all["Id"].text(),
                        .created = all["Created"].text(),
                        .image_name = all["Config"]["Image"].text(),
                        .pod = all["Pod"].text(),
                        .is_running = all["State"]["Running"].is_true(),
                        .process = all["State"]["Pid"].small_number(),
                        .monitor = all["State"]["ConmonPid"].small_number(),
                        .stop_seconds = all["Config"]["StopTimeout"].small_number(),
                        .uses_host_network = host["NetworkMode"].text() == "host",
                        .is_transient = host["AutoRemove"].is_true(),
                        .inspection = json::serialize(all.object())};
    for (auto const& [key, value] : all["Config"]["Labels"].members()) container.labels[key] = value.text();
    std::string restart = host["RestartPolicy"]["Name"].text();
    if (restart.empty() || restart == "never") restart = "no";
    if (int const retries = host["RestartPolicy"]["MaximumRetryCount"].small_number(); restart == "on-failure" && retries > 0)
        restart += fmt::format(":{}", retries);
    std::string const origin = container.label(procedures::container_origin_label);
    container.definition = {.container = {engine, std::string(trim(all["Name"].text(), "/")), "", restart},
                            .origin = origin.empty() ? container.id : origin,
                            .image = all["Image"].text(),
                            .must_be_replaced = container.is_transient};
    read_container_mounts(all, container);
    read_container_ports(all, container);
    for (auto const& [name, endpoint] : all["NetworkSettings"]["Networks"].members())
        if (name != "bridge" && name != "host" && name != "none" && name != "podman" && name != "slirp4netns" && name != "pasta")
            container.networks.push_back(name);
    for (char const* const setting : namespace_settings)
        if (std::string const mode = host[setting].text(); mode.starts_with(partner_prefix))
            container.partners.push_back(mode.substr(partner_prefix.size()));
    for (std::string const& link : host["Links"].texts())
        container.partners.emplace_back(trim(link.substr(0, link.find(':')), "/"));
    return container;
}

std::string volume_argument(ContainerMount const& mount) {
    Texts flags = mount.flags;
    flags.emplace_back(mount.is_writable ? "rw" : "ro");
    return fmt::format("{}:{}:{}", mount.volume.empty() ? mount.source : mount.volume, mount.target, fmt::join(flags, ","));
}

std::map<std::string, std::string> labels_of_copy(Container const& container) {
    std::map<std::string, std::string> labels = container.labels;
    labels[procedures::container_origin_label] = container.definition.origin;
    if (container.is_transient) labels[procedures::container_transient_label] = "yes";
    // podman's automatic update would restart the unit.
    for (char const* const key : {"PODMAN_SYSTEMD_UNIT", "io.containers.autoupdate"}) labels.erase(key);
    return labels;
}

// Each volume is named, also one that came from the image or from another container.
void name_docker_mounts(Container const& container, Inspected const& original, json::object& host) {
    json::array binds, mounts;
    std::set<std::string> kept;
    for (Inspected const& each : original["Mounts"].items()) {
        if (each["Type"].text() == "volume" && each["Source"].text().empty()) continue;
        mounts.emplace_back(each.object());
        kept.insert(plain_path(each["Target"].text()));
    }
    for (ContainerMount const& mount : container.mounts)
        if (!kept.contains(mount.target)) binds.emplace_back(volume_argument(mount));
    host["Binds"] = binds;
    host["Mounts"] = mounts;
    host.erase("VolumesFrom");
}

// The API takes one network with the container.
json::object docker_endpoints(Container& container, Inspected const& all) {
    json::object first;
    auto const networks = all["NetworkSettings"]["Networks"].members();
    std::string main = all["HostConfig"]["NetworkMode"].text();
    if (main == "default") main = "bridge";
    for (auto const& [name, endpoint] : networks) {
        Texts aliases = endpoint["Aliases"].texts();
        std::erase(aliases, container.id.substr(0, short_id_length));
        if (name == main || (!main.empty() && endpoint["NetworkID"].text().starts_with(main))) {
            if (std::ranges::count(container.networks, name) == 0) continue;
            first[name] = {{"Aliases", json::array(aliases.begin(), aliases.end())},
                           {"Links", endpoint["Links"].array()},
                           {"IPAMConfig", endpoint["IPAMConfig"].object()}};
            continue;
        }
        Texts arguments;
        for (std::string const& alias : aliases) arguments.push_back("--alias=" + alias);
        for (auto const& [key, option] : {std::pair("IPv4Address", "--ip="), std::pair("IPv6Address", "--ip6=")})
            if (std::string const address = endpoint["IPAMConfig"][key].text(); !address.empty())
                arguments.push_back(option + address);
        arguments.insert(arguments.end(), {"--", name, container.name()});
        container.definition.connections.push_back(std::move(arguments));
    }
    return first;
}

void write_docker_request(Container& container, Inspected const& all, std::string const& image,
                          std::map<std::string, std::string> const& partners) {
    json::object request = all["Config"].object(), host = all["HostConfig"].object(), labels;
    for (auto const& [key, value] : labels_of_copy(container)) labels[key] = value;
    request["Labels"] = labels;
    request["Image"] = image;
    host["RestartPolicy"] = {{"Name", "no"}, {"MaximumRetryCount", 0}};
    host["AutoRemove"] = false;
    host.erase("ContainerIDFile");
    name_docker_mounts(container, all["HostConfig"], host);
    for (char const* const setting : namespace_settings) {
        std::string const mode = all["HostConfig"][setting].text();
        if (!mode.starts_with(partner_prefix)) continue;
        if (auto const partner = partners.find(mode.substr(partner_prefix.size())); partner != partners.end())
            host[setting] = std::string(partner_prefix) + partner->second;
    }
    if (all["HostConfig"]["NetworkMode"].text().starts_with(partner_prefix))
        for (char const* const key : {"Hostname", "Domainname", "ExposedPorts"}) request.erase(key);
    json::object const endpoints = docker_endpoints(container, all);
    if (!endpoints.empty()) host["NetworkMode"] = endpoints.begin()->key();
    request["NetworkingConfig"] = json::object{{"EndpointsConfig", endpoints}};
    request["HostConfig"] = host;
    container.definition.request = json::serialize(request);
}

// The environment, the labels and the mounts come from the container, because the command may name variables and relative paths.
void write_podman_arguments(Container& container, Inspected const& all, std::string const& image) {
    auto const command = read_podman_command(all["Config"]["CreateCommand"].texts());
    if (!command) {
        container.obstacle = command.error();
        return;
    }
    Texts arguments{"--name=" + container.name(), "--pull=never"};
    bool const has_own_name =
        container.partners.empty() && !container.uses_host_network && all["HostConfig"]["UTSMode"].text() != "host";
    if (std::string const name = all["Config"]["Hostname"].text(); has_own_name && !name.empty())
        arguments.push_back("--hostname=" + name);
    for (auto const& [key, value] : labels_of_copy(container)) arguments.push_back(fmt::format("--label={}={}", key, value));
    for (std::string const& each : all["Config"]["Env"].texts())
        if (!matches_any({"HOSTNAME", "NOTIFY_SOCKET", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES"},
                         each.substr(0, each.find('='))))
            arguments.push_back("--env=" + each);
    for (ContainerMount const& mount : container.mounts) arguments.push_back("--volume=" + volume_argument(mount));
    arguments.insert(arguments.end(), command->options.begin(), command->options.end());
    arguments.insert(arguments.end(), {"--", image});
    arguments.insert(arguments.end(), command->program.begin(), command->program.end());
    container.definition.arguments = std::move(arguments);
    container.definition.must_be_replaced |= command->needs_its_starter;
}

void add_pairs(Texts& options, std::string_view option, Inspected const& pairs) {
    for (auto const& [key, value] : pairs.members()) options.push_back(fmt::format("{}={}={}", option, key, value.text()));
}

bool is_throwaway_file(std::string const& path) {
    constexpr auto places = std::to_array<std::string_view>(
        {"/tmp", "/run", "/dev", "/proc", "/sys", "/etc", "/var/tmp", "/var/run", "/var/lock", "/var/log", "/var/cache"});
    Texts const parts = machine::words_between(path, "/");
    return std::ranges::any_of(places, [&path](std::string_view place) { return lies_within(path, place); }) ||
           std::ranges::any_of(parts, [](std::string const& part) {
               return matches_any({"__pycache__", ".cache", "cache", "tmp", "log", "logs", "*.pid", "*.log", "*.sock", "*.lock",
                                   ".*_history", "docker-init"},
                                  part);
           });
}

}  // namespace

std::vector<Container> containers_in(std::string const& engine, std::string_view json) {
    json::value const document = parsed_inspection(json);
    std::vector<Container> containers;
    for (Inspected const& each : Inspected(&document).items())
        if (!each["Id"].text().empty()) containers.push_back(inspected_container(engine, each));
    return containers;
}

void write_creation(Container& container, std::string const& image, std::map<std::string, std::string> const& partners) {
    json::value const document = parsed_inspection(container.inspection);
    if (container.engine() == "docker") return write_docker_request(container, Inspected(&document), image, partners);
    write_podman_arguments(container, Inspected(&document), image);
}

ImageFacts image_in(std::string_view json) {
    json::value const document = parsed_inspection(json);
    Inspected const image = Inspected(&document).first();
    return {image["RepoTags"].texts(), image["Size"].number()};
}

Result<procedures::EngineObject> network_in(std::string_view json) {
    json::value const document = parsed_inspection(json);
    Inspected const all = Inspected(&document).first();
    std::string const driver = all.either("Driver", "driver").text();
    procedures::EngineObject network{"network", all.either("Name", "name").text(), {"--driver=" + driver}};
    if (driver != "bridge" && driver != "macvlan" && driver != "ipvlan")
        return Error{fmt::format("its network {} has the driver '{}'. Use a bridge network", network.name, driver)};
    add_pairs(network.options, "--label", all.either("Labels", "labels"));
    add_pairs(network.options, "--opt", all.either("Options", "options"));
    if (all.either("Internal", "internal").is_true()) network.options.emplace_back("--internal");
    if (all.either("EnableIPv6", "ipv6_enabled").is_true()) network.options.emplace_back("--ipv6");
    if (all["Attachable"].is_true()) network.options.emplace_back("--attachable");
    if (!all["name"].text().empty() && driver == "bridge" && !all["dns_enabled"].is_true())
        network.options.emplace_back("--disable-dns");
    if (std::string const parent = all["network_interface"].text(); driver != "bridge" && !parent.empty())
        network.options.push_back("--opt=parent=" + parent);
    Texts& addresses = driver == "bridge" ? network.addresses : network.options;
    for (Inspected const& subnets : {all["IPAM"]["Config"], all["subnets"]})
        for (Inspected const& each : subnets.items())
            for (auto const& [option, value] :
                 {std::pair("--subnet=", each.either("Subnet", "subnet")),
                  std::pair("--gateway=", each.either("Gateway", "gateway")), std::pair("--ip-range=", each["IPRange"])})
                if (!value.text().empty()) addresses.push_back(option + value.text());
    return network;
}

Result<procedures::EngineObject> volume_in(std::string_view json) {
    json::value const document = parsed_inspection(json);
    Inspected const all = Inspected(&document).first();
    procedures::EngineObject volume{.kind = "volume", .name = all["Name"].text(), .path = all["Mountpoint"].text()};
    if (all["Driver"].text() != "local" || !all["Options"]["device"].text().empty() || !all["Options"]["type"].text().empty())
        return Error{
            fmt::format("the engine mounts its volume {} from elsewhere. Use a plain volume or a bind mount", volume.name)};
    add_pairs(volume.options, "--label", all["Labels"]);
    return volume;
}

// A line is "A PATH" for an added file, or "C PATH" for a changed one. The directories above such a file are listed too.
Texts own_files_in(std::string_view listing, std::vector<ContainerMount> const& mounts) {
    std::set<std::string> paths;
    for (std::string_view const line : split_lines(listing.substr(0, longest_inspection)))
        if (line.size() > 2 && line[2] == '/') paths.emplace(line.substr(2));
    Texts files;
    for (std::string const& path : paths) {
        auto const below = paths.lower_bound(path + "/");
        bool const is_mounted = std::ranges::any_of(mounts, [&path](ContainerMount const& mount) {
            return lies_within(path, mount.target) || lies_within(mount.target, path);
        });
        if ((below == paths.end() || !below->starts_with(path + "/")) && !is_mounted && !is_throwaway_file(path))
            files.push_back(path);
    }
    return files;
}

}  // namespace clusterd::applications
