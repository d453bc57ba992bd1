// Chooses the group, the names and the dependencies of a new resource (docs/reference/reconfiguring.md).
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "config/default_access.hpp"
#include "config/edit/dependencies.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/files_element.hpp"
#include "config/edit/finishing.hpp"
#include "config/resource_types/shares.hpp"
#include "config/safeguards.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace clusterd::editing {
namespace {

using Kind = Addition::Kind;

struct NewResource {
    std::string type;
    std::string stem;  // The names of the group and the resources are made from this word.
    Attributes attributes;
};

struct Located {
    GroupSpec const* group = nullptr;
    ResourceSpec const* resource = nullptr;
};

std::string attribute_of(ResourceSpec const& resource, std::string const& name) {
    return resource.attributes.contains(name) ? resource.attributes.at(name) : std::string();
}

std::string value_in(Attributes const& attributes, std::string_view name) {
    auto const named = std::ranges::find(attributes, name, &Attributes::value_type::first);
    return named == attributes.end() ? std::string() : named->second;
}

// The attribute can list several addresses, each with or without "NODE=".
std::vector<IpPrefix> prefixes_of(ResourceSpec const& resource) {
    std::vector<IpPrefix> prefixes;
    if (!resource.traits.floating_address) return prefixes;
    for (std::string const& word : split_blanks(attribute_of(resource, "address")))
        if (auto const prefix = parse_address_prefix(word.substr(word.find('=') + 1))) prefixes.push_back(*prefix);
    return prefixes;
}

std::string name_from(std::string_view text, char const* otherwise) {
    std::string name;
    for (char const character : text.substr(0, 40)) {
        bool const plain = !check_name(std::string_view(&character, 1));
        if (plain || character == '_' || !name.ends_with('-')) name += plain || character == '_' ? character : '-';
    }
    name = std::string(trim(name, "-_"));
    return check_name(name) ? otherwise : name;
}

// A resource's name would lose the letters that are not ASCII, so a share keeps such a directory's name if Samba accepts it.
std::optional<std::string> visible_share_name(std::string const& directory) {
    bool const is_ascii = std::ranges::all_of(directory, [](unsigned char letter) { return letter < 0x80; });
    if (is_ascii || why_no_share({{"protocol", "smb"}, {"share", directory}}, "share")) return std::nullopt;
    return directory;
}

constexpr char page_check_interval[] = "15s";  // Each request of a page may run the whole application.

std::string check_line(Attributes attributes) {
    bool const is_patient = value_in(attributes, "timeout").empty() && is_patient_by_default(value_in(attributes, "type"));
    if (!is_patient && value_in(attributes, "patience").empty()) attributes.emplace_back("patience", usual_patience);
    return start_tag("health", attributes, true);
}

std::vector<std::string> lines_of_check(ProfileCheck check, ServiceElement const& service) {
    IpAddress const& address = service.address;
    for (auto& [name, value] : check.attributes) {
        std::string const text = address.v6 && name == "url" ? "[" + format_address(address) + "]" : format_address(address);
        for (std::size_t place = 0; (place = value.find(address_placeholder, place)) != std::string::npos;)
            value.replace(place, address_placeholder.size(), text);
    }
    if (value_in(check.attributes, "type") == "http" && value_in(check.attributes, "every").empty())
        check.attributes.emplace_back("every", page_check_interval);
    std::vector<std::string> lines{check_line(check.attributes)};
    if (!check.note.empty()) lines.insert(lines.begin(), "<!-- " + check.note + " -->");
    return lines;
}

std::vector<std::string> health_lines(ServiceElement const& service) {
    if (!service.health_url.empty()) return {check_line({{"type", "http"}, {"url", service.health_url}})};
    std::optional<ProfileCheck> const& check = service.profile.check;
    if (check && check->port == service.port) return lines_of_check(*check, service);
    std::vector<std::string> lines;
    if (check && check->port == 0) lines = lines_of_check(*check, service);
    // systemd keeps the unit of an init script active after its daemon has died.
    if (service.port == 0 && service.has_processes) lines.push_back(start_tag("health", {{"type", "process"}}, true));
    if (service.port == 0) return lines;
    lines.push_back(port_check_line(format_address(service.address), service.port));
    return lines;
}

class Adder {
public:
    Adder(std::string const& xml, Spec const& spec, Addition const& wanted) : xml_(xml), spec_(spec), wanted_(wanted) {
        for (NodeSpec const& node : spec.nodes) names_.insert(node.name);
        for (FenceSpec const& fence : spec.fences) names_.insert(fence.device.name);
        for (GroupSpec const& group : spec.groups) {
            names_.insert(group.name);
            for (FilesSpec const& files : group.files) names_.insert(files.name);
            for (ResourceSpec const& resource : group.resources) {
                names_.insert(resource.name);
                resources_.push_back({&group, &resource});
            }
        }
    }

    Result<Edit> run() {
        if (auto const done = resolve_address(); !done) return done.failure();
        if (auto const done = describe_resource(); !done) return done.failure();
        if (Located const same = find_same(); same.resource != nullptr) return already_there(same);
        if (auto const done = check_names(); !done) return done.failure();
        if (auto const done = choose_group(); !done) return done.failure();
        if (wanted_.kind == Kind::mirror)
            write_mirror();
        else if (wanted_.kind == Kind::filesystem)
            write_filesystem();
        else
            write_resources();
        return insert();
    }

private:
    Result<Done> resolve_address() {
        std::string const& text = wanted_.kind == Kind::address ? wanted_.subject : wanted_.address;
        if (text.empty() && wanted_.kind != Kind::address)
            return wanted_.interface.empty() ? Result<Done>(Done{}) : Error{"--interface needs --address"};
        auto const address = parse_address(text.substr(0, text.find('/')));
        if (!address) return Error{fmt::format("the address '{}': {}", text, address.error())};
        std::vector<IpPrefix> subnets = wanted_.local_subnets;
        for (Located const& each : resources_)
            for (IpPrefix const& prefix : prefixes_of(*each.resource)) {
                if (prefix.address == *address) known_address_ = each;
                subnets.insert(prefix.address == *address ? subnets.begin() : subnets.end(), prefix);
            }
        auto const subnet = std::ranges::find_if(subnets, [&](IpPrefix const& each) { return in_subnet(*address, each); });
        if (text.find('/') != std::string::npos)
            address_ = text;
        else if (subnet != subnets.end())
            address_ = fmt::format("{}/{}", format_address(*address), subnet->length);
        else
            return Error{
                fmt::format("{0} is in no subnet of this node. Add the prefix length, as in {0}/{1}", text, address->v6 ? 64 : 24)};
        return Done{};
    }

    Attributes address_attributes() const {
        Attributes attributes{{"address", address_}};
        if (!wanted_.interface.empty()) attributes.emplace_back("interface", wanted_.interface);
        return attributes;
    }

    Result<Done> describe_resource() {
        std::string const& subject = wanted_.subject;
        if (wanted_.kind == Kind::service) {
            std::string const unit = unit_name(subject);
            new_ = {"service", name_from(unit.substr(0, unit.rfind('.')), "service"), {{"unit", unit}}};
        } else if (wanted_.kind == Kind::address) {
            new_ = {"ip-address", "main", address_attributes()};
        } else if (wanted_.kind == Kind::share) {
            std::string const path(subject.size() > 1 ? trim_end(subject, "/") : subject);
            new_ = {"file-share", "files", {{"path", path}}};
        } else if (wanted_.kind == Kind::mirror) {
            new_ = {"filesystem", wanted_.drbd.substr(0, 50), {{"mount", subject}}};
        } else if (wanted_.kind == Kind::filesystem) {
            new_ = {"filesystem", name_for_directory(subject), {{"mount", subject}}};
        } else if (subject == "postgres" || subject == "postgresql" || subject == "mariadb" || subject == "redis") {
            std::string const type = subject == "postgresql" ? "postgres" : subject;
            new_ = {type, type, {}};
        } else {
            return Error{
                fmt::format("'{}' is not a replicated database. Use postgres, mariadb or redis. For another server, use "
                            "'clusterctl add service UNIT'",
                            subject)};
        }
        for (auto const& [name, value] : wanted_.attributes) {
            if (check_name(name) || name == "name" || name == "depends")
                return Error{fmt::format("--set cannot set '{}'. 'clusterctl show type {}' lists the attributes", name, new_.type)};
            if (std::ranges::count(new_.attributes, name, &Attributes::value_type::first) > 0)
                return Error{fmt::format("the attribute '{}' is given twice. Give each attribute once", name)};
            new_.attributes.emplace_back(name, value);
        }
        if (new_.type == "redis" && value_in(new_.attributes, "data").empty())
            new_.attributes.emplace_back("data", "/var/lib/redis");
        return Done{};
    }

    // The resource that already manages the same unit, address, share or database.
    Located find_same() const {
        if (wanted_.kind == Kind::address) return known_address_;
        auto const same = [this](Located const& each) {
            auto const agrees = [&](std::string const& name) {
                std::string const value = value_in(new_.attributes, name);
                return value.empty() || value == attribute_of(*each.resource, name);
            };
            constexpr char const* identifying[] = {"unit", "path", "protocol", "share", "cluster", "data", "port", "mount"};
            bool const second_share = wanted_.kind == Kind::share && !wanted_.name.empty() && wanted_.name != each.resource->name;
            return each.resource->type == new_.type && !second_share && std::ranges::all_of(identifying, agrees);
        };
        auto const first = std::ranges::find_if(resources_, same);
        return first == resources_.end() ? Located() : *first;
    }

    // Repeating a command changes nothing. A command that asks for anything else is refused, and not silently ignored.
    Result<Edit> already_there(Located const& same) const {
        ElementText const root = outline_of(xml_);
        ElementText const& element = child_named(child_named(root, same.group->name, "group"), same.resource->name, new_.type);
        auto const is_set = [&](auto const& attribute) {
            return element.value(attribute.first) == attribute.second ||
                   attribute_of(*same.resource, attribute.first) == attribute.second;
        };
        auto const is_check = [this](ElementText const& child) { return child.value("url") == wanted_.health_url; };
        auto const has_port = [this](ElementText const& child) {
            return child.value("port") == std::to_string(*wanted_.port) || (wanted_.port == 80 && child.value("type") == "http");
        };
        bool const same_port =
            !wanted_.port || (wanted_.port == 0 ? same.resource->health.empty() : std::ranges::any_of(element.children, has_port));
        bool const equal = std::ranges::all_of(new_.attributes, is_set) && same_port &&
                           (wanted_.name.empty() || wanted_.name == same.resource->name) &&
                           (wanted_.group.empty() || wanted_.group == same.group->name) &&
                           (address_.empty() || known_address_.group == same.group) &&
                           (!wanted_.depends || *wanted_.depends == element.value("depends")) &&
                           (wanted_.health_url.empty() || std::ranges::any_of(element.children, is_check));
        std::string const fact =
            fmt::format("{} is already the resource {} in the group {}", wanted_.subject, same.resource->name, same.group->name);
        if (!equal) return Error{fact + ", with other settings. To change the resource, use 'clusterctl edit'"};
        return Edit{xml_, {}, {fact + "."}, same.resource->name, same.group->name};
    }

    Result<Done> check_names() {
        for (std::string const& name : {wanted_.name, wanted_.group})
            if (auto const wrong = check_name(name); wrong && !name.empty())
                return Error{fmt::format("the name '{}': {}", name, wrong->message)};
        if (!wanted_.name.empty() && (!names_.insert(wanted_.name).second || wanted_.name == wanted_.group))
            return Error{fmt::format("the name {} is already in use. Choose another --name", wanted_.name)};
        return Done{};
    }

    // The filesystem that holds the directory of a share.
    Located filesystem_of_share() const {
        Located best;
        std::size_t longest = 0;
        for (Located const& each : resources_) {
            std::string const mount = std::string(trim_end(attribute_of(*each.resource, "mount"), "/")) + "/";
            if (wanted_.kind != Kind::share || (each.resource->type != "filesystem" && each.resource->type != "data") ||
                !(wanted_.subject + "/").starts_with(mount))
                continue;
            if (mount.size() > longest) best = each;
            longest = std::max(longest, mount.size());
        }
        return best;
    }

    // The service that runs the server of a share.
    Located server_of_share() const {
        ResourceSpec share;
        share.type = new_.type;
        for (auto const& [name, value] : new_.attributes) share.attributes[name] = value;
        auto const server =
            std::ranges::find_if(resources_, [&](Located const& each) { return is_server_of(*each.resource, share); });
        return server == resources_.end() ? Located() : *server;
    }

    // Storage is added for a service, so the next service joins the one group that has nothing but disks, mirrors and filesystems.
    std::string asked_or_waiting_group() const {
        if (!wanted_.group.empty() || wanted_.kind != Kind::service || known_address_.group != nullptr) return wanted_.group;
        auto const is_disk = [](ResourceSpec const& each) { return each.traits.mirrored || each.type == "disk"; };
        auto const is_storage = [&](ResourceSpec const& each) { return is_disk(each) || each.type == "filesystem"; };
        auto const waits = [&](GroupSpec const& group) {
            return std::ranges::any_of(group.resources, is_disk) && std::ranges::all_of(group.resources, is_storage);
        };
        return std::ranges::count_if(spec_.groups, waits) == 1 ? std::ranges::find_if(spec_.groups, waits)->name : std::string();
    }

    Result<Done> choose_group() {
        std::string name = asked_or_waiting_group();
        for (Located const& needed : {filesystem_of_share(), known_address_}) {
            if (needed.group == nullptr) continue;
            if (!name.empty() && name != needed.group->name)
                return Error{fmt::format("the new resource needs {} of the group {}, so it cannot be in the group {}",
                                         needed.resource->name, needed.group->name, name)};
            name = needed.group->name;
        }
        bool const independent = wanted_.kind == Kind::database || (wanted_.kind != Kind::address && !address_.empty());
        if (name.empty() && !independent && spec_.groups.size() == 1) name = spec_.groups.front().name;
        if (name.empty() && !independent && !spec_.groups.empty()) {
            std::vector<std::string> known;
            for (GroupSpec const& group : spec_.groups)
                if (known.size() < 12) known.push_back(group.name);
            return Error{fmt::format("the cluster has several groups. Choose one with --group ({}), or give --group a new name",
                                     fmt::join(known, ", "))};
        }
        auto const existing = std::ranges::find(spec_.groups, name, &GroupSpec::name);
        group_ = existing == spec_.groups.end() ? nullptr : &*existing;
        if (group_ == nullptr && !name.empty() && !names_.insert(name).second)
            return Error{fmt::format("{} is not a group, and the name is in use. Choose another --group", name)};
        group_name_ = name.empty() ? unused_name(new_.stem) : name;
        return Done{};
    }

    std::string unused_name(std::string const& stem) {
        std::string name = stem;
        for (int number = 2; !names_.insert(name).second; ++number) name = fmt::format("{}-{}", stem, number);
        return name;
    }

    std::string address_name() { return unused_name(group_name_.substr(0, 50) + "-ip"); }

    std::string resource_name() {
        if (!wanted_.name.empty()) return wanted_.name;
        if (wanted_.kind == Kind::address) return address_name();
        if (wanted_.kind == Kind::database) return unused_name(new_.stem + "-db");
        if (wanted_.kind == Kind::service) return unused_name(names_.contains(new_.stem) ? new_.stem + "-server" : new_.stem);
        std::string const path = value_in(new_.attributes, "path");
        std::string const last = name_from(path.substr(path.rfind('/') + 1), "share");
        std::string name = unused_name(names_.contains(last) ? last + "-share" : last);
        // Clients see the directory's name, even if the resource needs another name.
        std::string const seen = visible_share_name(path.substr(path.rfind('/') + 1)).value_or(last);
        bool const shared = std::ranges::any_of(resources_, [&](Located const& each) {
            std::string const share = attribute_of(*each.resource, "share");
            return each.resource->type == "file-share" && (share.empty() ? each.resource->name : share) == seen;
        });
        if (name != seen && !shared && value_in(new_.attributes, "protocol") == "smb" && value_in(new_.attributes, "share").empty())
            new_.attributes.emplace_back("share", seen);
        return name;
    }

    // A service needs its address, its files and its database. An address leads clients to shares and databases, so it starts
    // after them.
    std::vector<std::string> needed_in_group(Kind kind) const {
        std::vector<std::string> needed;
        ResourceSpec const* const filesystem = filesystem_of_share().resource;
        for (auto const& [group, resource] : resources_) {
            bool const its_address = address_.empty() ? resource->traits.floating_address : resource == known_address_.resource;
            bool const data = resource->affects_group && (resource->traits.replicated ||
                                                          resource->type == (kind == Kind::service ? "filesystem" : "file-share"));
            bool const wanted = kind == Kind::share ? resource == filesystem || resource == server_of_share().resource
                                                    : kind != Kind::database && (data || (kind == Kind::service && its_address));
            if (group == group_ && wanted) needed.push_back(resource->name);
        }
        return needed;
    }

    void write_element(std::string const& type, std::string const& name, Attributes attributes, std::string const& depends) {
        attributes.insert(attributes.begin(), {"name", name});
        if (!depends.empty()) attributes.emplace_back("depends", depends);
        lines_.push_back(start_tag(type, attributes, true));
    }

    // An address that is online whenever the service is. A check of any other address could reach the peer, or nobody.
    std::optional<IpAddress> address_to_check(std::vector<std::string> const& needed) const {
        if (std::ranges::count(needed, "or") != 0 || value_in(new_.attributes, "runs") == "both") return std::nullopt;
        if (auto const given = parse_address_prefix(address_); given && !wanted_.depends) return given->address;
        for (Located const& each : resources_)
            if (auto const prefixes = prefixes_of(*each.resource);
                prefixes.size() == 1 && std::ranges::count(needed, each.resource->name) != 0)
                return prefixes.front().address;
        return std::nullopt;
    }

    // The kernel assigns the ports from 32768 to 60999, so they may differ after the next start. MQTT is only a side entrance of
    // a server for XMPP or AMQP.
    int lowest_port_at(IpAddress const& address) const {
        std::set<int> ports;
        for (auto const& [listening, port] : wanted_.listeners)
            if ((port < 32768 || port > 60999) &&
                (listening.empty() || (listening == "0.0.0.0" && !address.v6) || listening == format_address(address)))
                ports.insert(port);
        if (ports.contains(5222) || ports.contains(5672)) ports.erase(1883);
        return ports.empty() ? 0 : *ports.begin();
    }

    int default_port_at(IpAddress const& address) const {
        int const known = port_to_check(wanted_.profile, wanted_.listeners);
        return known != 0 ? known : lowest_port_at(address);
    }

    void write_service(std::string const& name, std::string const& depends) {
        auto const address = address_to_check(split_blanks(depends));
        ServiceElement service{name,
                               unit_name(wanted_.subject),
                               wanted_.attributes,
                               depends,
                               wanted_.health_url,
                               address.value_or(*parse_address("127.0.0.1")),
                               wanted_.port.value_or(address ? default_port_at(*address) : 0),
                               wanted_.has_processes,
                               wanted_.profile};
        std::optional<ProfileCheck>& check = service.profile.check;
        if (check && service.port == 0 && (wanted_.port || (!address && uses_address(*check)))) check.reset();
        std::ranges::copy(service_lines(service), std::back_inserter(lines_));
    }

    // Connections can finish on the old owner only if every server of the group may run on both nodes.
    bool ends_finishing() const {
        return group_ != nullptr && group_->finish_connections != Duration{0} && wanted_.kind != Kind::address &&
               value_in(new_.attributes, "warm") != "yes" && value_in(new_.attributes, "runs") != "both";
    }

    void write_mirror() {
        std::string const mirror = unused_name(new_.stem + "-disk");
        Attributes attributes = wanted_.disk;
        attributes.emplace(attributes.begin(), "drbd", wanted_.drbd);
        write_element("mirror", mirror, attributes, "");
        write_element(new_.type, unused_name(new_.stem + "-data"), new_.attributes, mirror);
    }

    void write_filesystem() {
        std::string const disk = unused_name(new_.stem + "-disk");
        resource_name_ = unused_name(new_.stem + "-data");
        write_element("disk", disk, wanted_.disk, "");
        write_element(new_.type, resource_name_, new_.attributes, std::string(trim(disk + " " + wanted_.depends.value_or(""))));
    }

    void write_resources() {
        auto const joined = [](std::vector<std::string> const& names) { return fmt::format("{}", fmt::join(names, " ")); };
        std::string const name = resource_name_ = resource_name();
        std::vector<std::string> needed = needed_in_group(wanted_.kind);
        bool const new_address = wanted_.kind != Kind::address && !address_.empty() && known_address_.resource == nullptr;
        if (new_address && wanted_.kind == Kind::service) {
            needed.push_back(address_name());
            write_element("ip-address", needed.back(), address_attributes(), "");
        }
        if (wanted_.kind == Kind::service)
            write_service(name, wanted_.depends.value_or(joined(needed)));
        else
            write_element(new_.type, name, new_.attributes, wanted_.depends.value_or(joined(needed)));
        if (new_address && wanted_.kind != Kind::service) write_element("ip-address", address_name(), address_attributes(), name);
        for (FilesSpec files : wanted_.files) {
            files.name = unused_name(files_name(wanted_.kind == Kind::share ? "samba" : new_.stem, files.path));
            if (!files.reload.empty()) files.reload = name;
            lines_.push_back(files_element(files));
        }
    }

    static ElementText const& child_named(ElementText const& parent, std::string_view name, std::string_view tag) {
        auto const child = std::ranges::find_if(
            parent.children, [&](ElementText const& each) { return each.tag == tag && trim(each.value("name")) == name; });
        if (child == parent.children.end())
            throw std::runtime_error(std::string(name) + " is not in the configuration's text. Use 'clusterctl edit'");
        return *child;
    }

    // An address that is the only resource of its group is there for the new database, and must wait for the promotion.
    ElementText const* lone_address(ElementText const& root) const {
        if (wanted_.kind != Kind::database || wanted_.depends || known_address_.resource == nullptr ||
            group_->resources.size() != 1)
            return nullptr;
        ElementText const& address =
            child_named(child_named(root, group_name_, "group"), known_address_.resource->name, known_address_.resource->type);
        return address.attribute("depends") == nullptr ? &address : nullptr;
    }

    // Clients that arrive before the share get an error, while they would have waited for the address.
    void delay_addresses(TextEditor& editor, ElementText const& group, Edit& edit) const {
        if (wanted_.depends || value_in(new_.attributes, "affects-group") == "no" || trim(group.value("order")) == "listed") return;
        std::set<std::string> earlier;
        for (std::string const& name : needed_in_group(Kind::share)) earlier.merge(with_dependencies(*group_, name));
        for (ResourceSpec const& each : group_->resources) {
            if (!each.traits.floating_address || earlier.contains(each.name) ||
                (!address_.empty() && &each != known_address_.resource))
                continue;
            add_dependencies(editor, child_named(group, each.name, each.type), resource_name_);
            edit.notes.push_back(
                fmt::format("The address {} will wait for the share. It restarts once, which disconnects its clients.", each.name));
        }
    }

    // The server of a share is on only one node.
    void follow_server(TextEditor& editor, ElementText const& group, Edit& edit) const {
        GroupSpec const* const anchor = server_of_share().group;
        if (anchor == nullptr || anchor == group_ || !group_->with.empty() || anchor->with == group_->name) return;
        for (char const* const name : {"preferred", "failback"})
            if (AttributeText const* const attribute = group.attribute(name)) editor.change(*attribute, "");
        editor.add(group, "with", anchor->name);
        if (group_->after.empty()) editor.add(group, "after", anchor->name);
        edit.notes.push_back(
            fmt::format("The group {} now stays with the group {}, which has the server.", group_->name, anchor->name));
    }

    Edit insert() {
        Edit edit;
        if (wanted_.kind == Kind::share && filesystem_of_share().resource == nullptr)
            edit.notes.push_back(wanted_.subject +
                                 " is on no filesystem of the cluster. Unless both nodes see the same files there, "
                                 "clients see other files after a failover.");
        if (wanted_.kind == Kind::database && address_.empty() && group_ == nullptr)
            edit.notes.push_back("The new group has no address that follows the primary. To give it one, use --address.");
        if (new_.type == "filesystem" && group_ != nullptr)
            edit.notes.push_back(
                "The filesystem joins the group " + group_name_ +
                ". If a resource of that group will use it, extend that resource's 'depends' with 'clusterctl edit'.");
        if (group_ == nullptr) {
            Attributes attributes{{"name", group_name_}};
            if (!wanted_.preferred.empty()) attributes.emplace_back("preferred", wanted_.preferred);
            for (std::string& line : lines_) line.insert(0, "\t");
            lines_.insert(lines_.begin(), start_tag("group", attributes, false));
            lines_.emplace_back("</group>");
        }
        ElementText const root = outline_of(xml_);
        TextEditor editor(xml_);
        editor.append(group_ == nullptr ? root : child_named(root, group_name_, "group"), lines_);
        if (ElementText const* const address = lone_address(root)) editor.add(*address, "depends", resource_name_);
        if (wanted_.kind == Kind::share && group_ != nullptr) {
            delay_addresses(editor, child_named(root, group_name_, "group"), edit);
            follow_server(editor, child_named(root, group_name_, "group"), edit);
        }
        // Whoever gives a database an address asks to publish it.
        edit.xml = wanted_.kind == Kind::address ? editor.result() : with_same_reach(editor.result(), xml_);
        if (ends_finishing()) {
            edit.xml = without_overlap(edit.xml, group_name_);
            edit.notes.emplace_back(end_of_finishing_note);
        }
        edit.added = lines_;
        edit.resource = resource_name_;
        edit.group = group_name_;
        return edit;
    }

    std::string const& xml_;
    Spec const& spec_;
    Addition const& wanted_;
    std::vector<Located> resources_;
    std::set<std::string> names_;  // All names in use, including those that were just chosen.
    std::string address_;          // With its prefix length, or empty.
    Located known_address_;        // The resource that already has that address.
    NewResource new_;
    GroupSpec const* group_ = nullptr;  // It is null if the group is new.
    std::string group_name_;
    std::string resource_name_;
    std::vector<std::string> lines_;
};

}  // namespace

std::string port_check_line(std::string const& address, int port) {
    return check_line({{"type", "tcp"}, {"address", address}, {"port", std::to_string(port)}});
}

std::vector<std::string> service_lines(ServiceElement const& service) {
    Attributes attributes{{"name", service.name}, {"unit", service.unit}};
    Profile const& profile = service.profile;
    for (auto const& [name, value] : Attributes{{"stop-signal", profile.stop_signal},
                                                {"online-timeout", profile.start_timeout},
                                                {"offline-timeout", profile.stop_timeout}})
        if (!value.empty() && std::ranges::count(service.attributes, name, &Attributes::value_type::first) == 0)
            attributes.emplace_back(name, value);
    std::ranges::copy(service.attributes, std::back_inserter(attributes));
    if (!service.depends.empty()) attributes.emplace_back("depends", service.depends);
    std::vector<std::string> const checks = health_lines(service);
    std::vector<std::string> lines{start_tag("service", attributes, checks.empty())};
    for (std::string const& line : checks) lines.push_back("\t" + line);
    if (!checks.empty()) lines.emplace_back("</service>");
    return lines;
}

std::string name_for_directory(std::string const& path) {
    return name_from(path.substr(path.rfind('/') + 1), "data");
}

std::string unit_name(std::string const& subject) {
    bool const complete = subject.ends_with(".service") || subject.ends_with(".timer") || subject.ends_with(".socket");
    return complete ? subject : subject + ".service";
}

Result<Edit> with_addition(std::string const& xml, Spec const& spec, Addition const& addition) {
    return Adder(xml, spec, addition).run();
}

}  // namespace clusterd::editing
