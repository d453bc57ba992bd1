// See builder.hpp: the elements, one function each.
#include "config/builder/builder.hpp"

#include "config/fence_agents.hpp"
#include "config/builder/depends.hpp"
#include "config/advice/nearest.hpp"
#include "config/resource_types/replication.hpp"
#include "config/resource_types/shares.hpp"
#include "config/safeguards.hpp"
#include "config/server_checks.hpp"
#include "config/secrets/secrets.hpp"
#include "config/nfs_server.hpp"

#include <algorithm>

namespace clusterd {

namespace {

std::string list_of(std::vector<std::string_view> const& names) {
    std::string text;
    for (std::string_view name : names) text += (text.empty() ? "<" : ", <") + std::string(name) + ">";
    return text;
}

std::vector<std::string_view> type_names() {
    std::vector<std::string_view> names;
    for (TypeInfo const& type : resource_types()) names.push_back(type.name);
    return names;
}

bool contains(std::vector<std::string_view> const& names, std::string_view name) {
    return std::find(names.begin(), names.end(), name) != names.end();
}

// Returns whether given.of(rows) would equal `values`, without building that map.
bool has_same_values(ElementAttributes const& given, std::vector<Attribute> const& rows, AttributeMap const& values) {
    std::size_t count = 0;
    for (Attribute const& row : rows) {
        std::string const value = given.text(row.name);
        if (value.empty()) continue;
        auto const found = std::find_if(values.begin(), values.end(), [&](auto const& each) { return each.first == row.name; });
        if (found == values.end() || found->second != value) return false;
        ++count;
    }
    return count == values.size();
}

std::size_t count_child_elements(tinyxml2::XMLElement const& parent) {
    std::size_t count = 0;
    for (auto const* child = parent.FirstChildElement(); child != nullptr; child = child->NextSiblingElement()) ++count;
    return count;
}

}  // namespace

Spec SpecBuilder::build(Element const& root) {
    if (std::string_view(root.Name()) != "cluster") {
        problems_.error(root.GetLineNum(),
                        "<" + std::string(root.Name()) + ">: the root element must be <cluster name=\"...\">");
        return {};
    }
    ElementAttributes const given(root, {&element("cluster").attributes}, problems_);
    spec_.cluster = given.text("name");
    spec_.version = static_cast<std::uint64_t>(given.integer("version", 1));
    children(root, {{"node", [&](Element const& e) { node(e); }},
                    {"quorum", [&](Element const& e) { quorum(e); }},
                    {"watchdog", [&](Element const& e) { watchdog(e); }},
                    {"fence", [&](Element const& e) { fence(e); }},
                    {"metrics", [&](Element const& e) { metrics(e); }},
                    {"alert", [&](Element const& e) { alert(e); }},
                    {"expected-difference", [&](Element const& e) { expected_difference(e); }},
                    {"timing", [&](Element const& e) { timing(e); }},
                    {"network", [&](Element const& e) { network(e); }},
                    {"group", [&](Element const& e) { group(e); }}});
    check_nodes(root.GetLineNum());
    check_timing();
    if (!spec_.watchdog.device.empty() && spec_.watchdog.timeout.count() == 0)  // not before the guard's own enforcement has had its time
        spec_.watchdog.timeout = std::chrono::ceil<std::chrono::seconds>(spec_.timing.permit + std::chrono::seconds(1));
    if (!spec_.watchdog.device.empty() && spec_.watchdog.timeout < spec_.timing.permit)
        problems_.newer_rule(watchdog_line_, "<watchdog>: attribute 'timeout': " + format_duration(spec_.watchdog.timeout) + " is shorter than the permit (" + format_duration(spec_.timing.permit) + "), so the watchdog could reset a node whose permit is still valid. Remove the attribute 'timeout', or set the timeout to at least the permit's length");
    check_references();
    check_fences();
    check_depends();
    expand_addresses();
    if (!problems_.any_error()) order_after_filesystems(spec_);
    for (TypeInfo const& type : resource_types())
        if (type.validate_file != nullptr && attributes_.contains(&type)) type.validate_file(spec_, validation_);
    check_warm();
    check_both_nodes();
    check_possible();
    check_companions();
    check_files();
    check_room();
    check_addresses();
    check_tiebreaker();
    if (!problems_.any_error()) add_safeguards(spec_);
    if (!problems_.any_error()) add_server_checks(spec_);
    if (spec_.quorum_disk == std::nullopt && quorum_line_ == 0) {
        problems_.warning(
            root.GetLineNum(),
            "<cluster>: there is no <quorum disk=\"...\"/>; without a quorum disk or witness, there is no automatic failover when a node is lost");
    }
    return std::move(spec_);
}

void SpecBuilder::children(Element const& of, Children const& known, std::function<void(Element const&)> const& other) {
    for (auto const* child = of.FirstChild(); child != nullptr; child = child->NextSibling()) {
        if (child->ToText() != nullptr) {
            problems_.error(child->GetLineNum(), describe(of) + ": text between tags is not allowed; put values in attributes");
        }
        Element const* const inner = child->ToElement();
        if (inner == nullptr) continue;
        auto const row = std::find_if(known.begin(), known.end(), [&](auto const& k) { return k.first == inner->Name(); });
        if (row != known.end()) {
            row->second(*inner);
        } else if (other) {
            other(*inner);
        } else {
            std::vector<std::string_view> names;
            for (auto const& k : known) names.push_back(k.first);
            unknown_child(*inner, of, std::move(names));
        }
    }
}

void SpecBuilder::unknown_child(Element const& child, Element const& of, std::vector<std::string_view> known) {
    std::string_view const name = child.Name();
    std::string message = describe(of) + ": unknown element " + describe(child);
    std::string const near = problems_.full() ? std::string() : did_you_mean(name, known);
    if (std::string_view(of.Name()) == "cluster" && contains(planned_elements(), name)) {
        message = describe(of) + ": <" + std::string(name) + "> is not supported in this version; remove the element";
    } else if (find_type(name) != nullptr || contains(planned_types(), name)) {
        message += "; resources belong in a <group>";
    } else if (auto const& all = elements(); near.empty() && std::any_of(all.begin(), all.end(), [&](auto const& e) {
                                                 return e.name == name && name != "resource";
                                             })) {
        message += "; it belongs in " + std::string(element(name).parents);
    } else {
        message += near + (near.empty() ? "; " : " ") + (known.empty() ? "no elements are allowed here" : "valid elements: " + list_of(known));
    }
    problems_.error(child.GetLineNum(), std::move(message));
}

bool SpecBuilder::once(Element const& e, int& seen_at) {
    if (seen_at == 0) {
        seen_at = e.GetLineNum();
        return true;
    }
    problems_.error(e.GetLineNum(), describe(e) + ": given twice; the first is at " + at(seen_at));
    return false;
}

void SpecBuilder::node(Element const& e) {
    ElementAttributes const given(e, {&element("node").attributes}, problems_);
    NodeSpec made{given.text("name"), {}};
    claim(made.name, "node", given.line("name"), e.Name());
    children(e, {{"link", [&](Element const& l) { link(l, made); }}});
    if (e.FirstChildElement("link") == nullptr) {
        problems_.error(e.GetLineNum(), given.what() + ": no <link address=\"...\"/>; a node needs at least one link");
    } else if (made.links.size() > config_max_links) {
        problems_.error(e.GetLineNum(), given.what() + ": too many links; the limit is " + std::to_string(config_max_links) + " per node");
    }
    nodes_.push_back(std::move(made));
    node_lines_.push_back(e.GetLineNum());
}

void SpecBuilder::link(Element const& e, NodeSpec& to) {
    ElementAttributes const given(e, {&element("link").attributes}, problems_);
    children(e, {});
    auto const port = static_cast<std::uint16_t>(given.integer("port", 7780));
    auto const address = parse_address(given.text("address"));
    // A bad address is told already; the link still counts, so that nothing is said about their number.
    if (address)
        link_addresses_.push_back(
            {*address, port, given.what() + ": attribute 'address'", "link of node " + quoted(to.name), given.line("address")});
    if (given.yes("private")) to.private_links.push_back(to.links.size());
    to.links.push_back({address ? format_address(*address) : std::string(), port});
}

void SpecBuilder::watchdog(Element const& e) {
    if (!once(e, watchdog_line_)) return;
    ElementAttributes const given(e, {&element("watchdog").attributes}, problems_);
    children(e, {});
    spec_.watchdog.device = given.text("device");
    if (given.given("timeout")) spec_.watchdog.timeout = given.duration("timeout");
    if (spec_.watchdog.device.find(' ') != std::string::npos)
        problems_.error(given.line("device"), given.what() + ": attribute 'device': the path must not contain spaces");
    if (spec_.watchdog.timeout.count() % Duration(std::chrono::seconds(1)).count() != 0)
        problems_.error(given.line("timeout"), given.what() + ": attribute 'timeout': use whole seconds, not " + format_duration(spec_.watchdog.timeout));
}

// The device becomes a resource for the agent hosts, which nobody owns and no group has.
void SpecBuilder::fence(Element const& e) {
    ElementAttributes const given(e, {&element("fence").attributes}, problems_);
    FenceSpec made;
    ResourceSpec& device = made.device;
    device.name = given.text("name");
    device.type = "fence-device";
    device.line = e.GetLineNum();
    device.isolate = true;  // an agent that hangs holds nothing else up
    device.attributes = {{"agent", given.text("agent")}, {"action", given.text("action")}};
    claim(device.name, "fence device", given.line("name"), e.Name());
    children(e, {{"param", [&](Element const& p) { param(p, device); }}});
    std::string const agent = given.text("agent");
    bool const named = agent.starts_with("fence_") && agent.find('/') == std::string::npos;
    if (given.given("agent") && ((!named && !agent.starts_with('/')) || agent.find(' ') != std::string::npos))
        problems_.error(given.line("agent"), given.what() + ": attribute 'agent': use the name of a fence agent, such as fence_ipmilan, or an absolute path without spaces");
    if (given.text("cuts") == "power" && is_storage_fence_agent(agent))
        problems_.error(given.line("cuts"), given.what() + ": attribute 'cuts': " + agent + " cuts only storage access, not power; remove the attribute 'cuts'");
    if (given.text("cuts") == "storage" || is_storage_fence_agent(agent)) device.attributes["cuts"] = "storage", device.attributes["action"] = "off";
    made.timeout = given.given("timeout") ? given.duration("timeout") : default_fence_timeout(device, given.duration("timeout"));
    made.every = given.duration("every");
    made.always = given.text("always") == "yes";
    fenced_nodes_.emplace_back(given.text("node"), given.line("node"));
    spec_.fences.push_back(std::move(made));
}

void SpecBuilder::timing(Element const& e) {
    if (!once(e, timing_line_)) return;
    ElementAttributes const given(e, {&element("timing").attributes}, problems_);
    children(e, {});
    for (Timing const& profile : timing_profiles()) {
        if (profile.profile == given.text("profile")) spec_.timing = profile;
    }
    spec_.timing.heartbeat = given.duration("heartbeat", spec_.timing.heartbeat);
    spec_.timing.suspect = given.duration("suspect", spec_.timing.suspect);
    spec_.timing.permit = given.duration("permit", spec_.timing.permit);
    spec_.timing.kill = given.duration("kill", spec_.timing.kill);
}

void SpecBuilder::network(Element const& e) {
    ElementAttributes const given(e, {&element("network").attributes}, problems_);
    children(e, {});
    NetworkSpec made{given.text("name"), given.text("interface"), {}};
    if (!made.name.empty() && !network_names_.insert(made.name).second) {
        problems_.error(given.line("name"), given.what() + ": another network has this name; network names must be unique");
    }
    for (std::string const& target : split_blanks(given.text("ping"))) {
        auto const address = parse_address(target);
        if (!address) continue;
        made.ping.push_back(format_address(*address));
        ping_addresses_.push_back({*address, 0, given.what() + ": attribute 'ping'", {}, given.line("ping")});
    }
    if (!given.written("interface") && !given.written("ping"))
        problems_.error(e.GetLineNum(), given.what() + ": there is nothing to monitor; add the attribute 'interface', 'ping' or both");
    network_lines_.push_back(e.GetLineNum());
    spec_.networks.push_back(std::move(made));
}

void SpecBuilder::group(Element const& e) {
    ElementAttributes const given(e, {&element("group").attributes}, problems_);
    GroupSpec made;
    made.name = given.text("name");
    made.line = e.GetLineNum();
    claim(made.name, "group", given.line("name"), e.Name());
    if (auto const failback = parse_failback(given.text("failback"))) made.failback = *failback;
    made.failover_limit = static_cast<int>(given.integer("failover-limit"));
    made.failover_period = given.duration("failover-period");
    made.failover_backoff = !given.given("failover-limit");
    made.ride_out = given.duration("ride-out");
    made.storage_timeout = given.duration("storage-timeout");
    made.client_check = given.yes("client-check");
    made.finish_connections = given.duration("finish-connections");
    made.shares_data = given.yes("shares-data");
    std::string const start = given.text("start");
    made.start = start == "manual"   ? GroupSpec::Start::manual
                 : start == "as-was" ? GroupSpec::Start::as_was
                                     : GroupSpec::Start::automatic;
    made.priority = static_cast<int>(given.integer("priority"));
    made.apart = given.text("apart");
    made.after = given.text("after");
    made.with = given.text("with");
    made.follows_replica = given.text("follows-replica");
    std::size_t const index = spec_.groups.size();
    if (given.given("follows-replica"))
        replica_references_.push_back({given.what(), "follows-replica", made.follows_replica, given.line("follows-replica"), index, {}});
    if (given.given("preferred"))
        node_references_.push_back({given.what(), "preferred", given.text("preferred"), given.line("preferred"), index, {}});
    for (char const* attribute : {"apart", "after", "with"})
        if (given.given(attribute)) group_references_.push_back({given.what(), attribute, given.text(attribute), given.line(attribute), index, {}});
    if (index == config_max_groups)
        problems_.error(e.GetLineNum(), given.what() + ": too many groups; the limit is " + std::to_string(config_max_groups));
    made.resources.reserve(std::min(count_child_elements(e), config_max_resources));
    children(e, {{"health", [&](Element const& h) { group_check(h, made); }}, {"hook", [&](Element const& h) { hook(h, made); }},
                 {"files", [&](Element const& f) { files(f, made); }}},
             [&](Element const& r) { resource(r, made); });
    if (given.text("order") == "listed") order_as_listed(made);
    if (!problems_.any_error()) start_nfs_server_last(made);
    if (e.FirstChildElement() == nullptr)
        problems_.warning(e.GetLineNum(), given.what() + ": a group without resources does nothing");
    spec_.groups.push_back(std::move(made));
}

void SpecBuilder::unknown_resource(Element const& e, GroupSpec const& of) {
    // Its name is taken all the same, so that what refers to it isn't told to be wrong.
    char const* const name = e.Attribute("name");
    if (name != nullptr && !check_name(name)) {
        claim(name, "resource", e.GetLineNum(), e.Name());
        unknown_resources_.insert({of.name, name});
    }
    std::string_view const type = e.Name();
    auto const& all = elements();
    bool const other = std::any_of(all.begin(), all.end(), [&](auto const& i) { return i.name == type && type != "resource"; });
    std::string message = "<group name=" + quoted(of.name) + ">: ";
    if (contains(planned_types(), type)) {
        message += describe(e) + ": the type " + std::string(type) +
                   " is not supported in this version; valid types: " + list_of(type_names());
    } else if (other) {
        message += "<" + std::string(type) + "> is not allowed in a group; the element belongs in " + std::string(element(type).parents);
    } else {
        std::vector<std::string_view> near = type_names();
        near.insert(near.end(), planned_types().begin(), planned_types().end());
        std::string const hint = problems_.full() ? std::string() : did_you_mean(type, near);
        message +=
            "unknown resource type " + describe(e) + hint + (hint.empty() ? "; " : " ") + "valid types: " + list_of(type_names());
    }
    problems_.error(e.GetLineNum(), std::move(message));
}

void SpecBuilder::resource(Element const& e, GroupSpec& of) {
    TypeInfo const* const type = find_type(e.Name());
    if (++resources_ > config_max_resources) {
        if (!resources_refused_)
            problems_.error(e.GetLineNum(), describe(e) + ": too many resources; the limit is " + std::to_string(config_max_resources));
        resources_refused_ = true;
        return;
    }
    if (type == nullptr) return unknown_resource(e, of);
    ElementAttributes const given(e, {&element("resource").attributes, &type->attributes}, problems_);
    ResourceSpec made;
    made.name = given.text("name");
    made.type = type->name;
    made.line = e.GetLineNum();
    claim(made.name, "resource", given.line("name"), e.Name());
    AttributeMap& last = attributes_[type];
    if (!has_same_values(given, type->attributes, last)) last = given.of(type->attributes);
    made.attributes = last;
    made.affects_group = given.yes("affects-group");
    made.retry_after = given.duration("retry-after");
    if (!given.given("retry-after")) made.retry_at_most = std::chrono::seconds(15);
    made.traits = type->traits;
    made.live_attributes = {[](std::string_view of_type, std::string_view name) { return on_change_of(of_type, name) != OnChange::restart; }};
    if (made.traits.replicated) made.replication = replication_spec(made);
    made.repairable = type->repairable;
    made.online_timeout = given.duration("online-timeout");
    made.offline_timeout = given.duration("offline-timeout");
    made.written = {.start = given.given("online-timeout"), .stop = given.given("offline-timeout")};
    if (given.given("hold-warning")) made.hold_warning = given.duration("hold-warning");
    made.isolate = given.yes("isolate");
    std::size_t const group_index = spec_.groups.size(), index = of.resources.size();
    if (given.given("depends")) {
        made.depends = *parse_depends(given.text("depends"));
        depends_.push_back({given.what(), "depends", {}, given.line("depends"), group_index, index});
    }
    if (given.given("possible")) {
        made.possible = {false, false};
        for (std::string const& name : split_blanks(given.text("possible"))) {
            node_references_.push_back({given.what(), "possible", name, given.line("possible"), group_index, index});
        }
    }
    if (type->traits.floating_address) {
        if (auto const prefix = parse_address_prefix(given.text("address"))) {
            ip_addresses_.push_back(
                {prefix->address, 0, given.what() + ": attribute 'address'", "address of " + given.what(), given.line("address")});
        }
    }
    if (auto const options = made.type == "file-share" ? with_options_of_lines(e.Attribute("options")) : std::nullopt; options && given.text("server") != "kernel") {
        std::string const joined = std::exchange(made.attributes["options"], *options);
        // Older versions stored such lines as one setting, and so did not check the later ones.
        if (problems_.is_about_stored_text() && why_no_share(made.attributes, "options")) made.attributes["options"] = joined;
    }
    if (type->validate != nullptr) type->validate({given, made, given.what(), validation_});
    if (e.NoChildren()) return of.resources.push_back(std::move(made));
    int restart_line = 0;
    Children known{{"health", [&](Element const& h) { health(h, made); }},
                   {"restart", [&](Element const& r) { if (once(r, restart_line)) restart(r, made); }},
                   {"param", [&](Element const& p) { param(p, made); }}};
    if (made.type == "virtual-server") known.emplace_back("real-server", [&](Element const& s) { real_server(s, made); });
    children(e, known);
    of.resources.push_back(std::move(made));
}

void SpecBuilder::health(Element const& e, ResourceSpec& of, std::string const& owner) {
    char const* const type = e.Attribute("type");
    TypeInfo const* const agent = type != nullptr ? find_agent(type) : nullptr;
    if (agent == nullptr) {
        // Without its agent nothing can be said about its other attributes.
        std::vector<std::string_view> const& names = element("health").attributes.front().choices;
        std::string known;
        for (std::string_view name : names) known += (known.empty() ? "" : ", ") + std::string(name);
        std::string const what = "<health> of " + owner + " " + quoted(of.name) + ": attribute 'type'";
        problems_.error(e.GetLineNum(), type == nullptr ? what + " is missing; use one of " + known
                                                        : what + ": " + quoted(type) + " isn't a health check type" +
                                                              did_you_mean(type, names) + (nearest(type, names).empty() ? ";" : "") + " valid types: " + known);
        return;
    }
    ElementAttributes const given(e, {&element("health").attributes, &agent->attributes}, problems_);
    children(e, {});
    std::string const what = given.what() + " of " + owner + " " + quoted(of.name);
    if (!of.type.empty()) refuse_group_check_attributes(given, what);
    HealthSpec made;
    made.type = agent->name;
    made.attributes = given.of(agent->attributes);
    made.every = given.duration("every");
    made.timeout = given.duration("timeout");
    made.failures = static_cast<int>(given.integer("failures"));
    made.unknown_failures = static_cast<int>(given.integer("unknown-failures"));
    made.start_period_adapts = !given.given("start-period");
    made.start_period = given.given("start-period") ? given.duration("start-period") : agent->checks_the_node ? Duration{0} : of.online_timeout;
    if (given.given("patience")) made.attributes["patience"] = given.text("patience");
    else if (!of.type.empty() && !given.given("timeout") && is_patient_by_default(made.type)) made.attributes["patience"] = usual_patience;
    if (given.given("patience") && of.type.empty()) problems_.error(e.GetLineNum(), what + ": attribute 'patience' is only for a check of a resource; remove it");
    if (agent->validate != nullptr) agent->validate({given, of, what, validation_});
    if (of.health.size() == config_max_checks) problems_.newer_rule(e.GetLineNum(), what + ": too many health checks; the limit is " + std::to_string(config_max_checks) + " per resource");
    of.health.push_back(std::move(made));
}

// Kept beside the resource's own attributes: param:NAME and param-file:NAME (resources/commands/ocf.hpp).
void SpecBuilder::param(Element const& e, ResourceSpec& of) {
    ElementAttributes const given(e, {&element("param").attributes}, problems_);
    children(e, {});
    std::string const name = given.text("name"), what = "<param name=" + quoted(name) + "> of resource " + quoted(of.name);
    if (!descriptor_of(of).takes_parameters && of.type != "fence-device") return problems_.error(e.GetLineNum(), what + ": only <ocf> and <fence> have parameters");
    bool const plain = !name.empty() && name.size() <= 100 && std::all_of(name.begin(), name.end(), [](char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-'; });
    if (!plain && given.given("name")) return problems_.error(given.line("name"), what + ": attribute 'name': use only letters, digits, '_' and '-', at most 100 characters");
    if (given.given("value") == given.given("value-file")) return problems_.error(e.GetLineNum(), what + ": set exactly one of the attributes 'value' and 'value-file'");
    bool const of_a_fence = of.type == "fence-device" && (name == "login" || name == "auth");  // a user's name, and a method: what fence agents mean by them
    bool const reservation_key = of.type == "fence-device" && name == "key" && is_storage_fence_agent(of.attributes.at("agent"));  // any node can read it from the disk
    if (given.given("value") && !of_a_fence && !reservation_key && names_a_secret(name))
        return problems_.error(given.line("value"), what + ": secrets are not allowed in the configuration; put the value in a file on both nodes (owned by root, mode 0600) and set the attribute 'value-file' to the file's path");
    bool const fresh = !of.attributes.contains("param:" + name) && !of.attributes.contains("param-file:" + name);
    if (!fresh) return problems_.error(e.GetLineNum(), what + " is given twice");
    of.attributes[(given.given("value") ? "param:" : "param-file:") + name] = given.given("value") ? given.text("value") : given.text("value-file");
}

void SpecBuilder::restart(Element const& e, ResourceSpec& of) {
    ElementAttributes const given(e, {&element("restart").attributes}, problems_);
    children(e, {});
    of.written.restart = true;
    of.restart.limit = static_cast<int>(given.integer("limit"));
    of.restart.period = given.duration("period");
    of.restart.delay = given.duration("delay");
}

}  // namespace clusterd
