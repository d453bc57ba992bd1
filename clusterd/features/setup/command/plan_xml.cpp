// Writes the configuration file of a plan. See plan_output.hpp.
#include "clusterd/features/setup/command/plan_output.hpp"

#include "config/edit/edits.hpp"
#include "config/edit/files_element.hpp"
#include "config/edit/xml_text.hpp"
#include "config/profiles/trial_choice.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// ` name="value"`, or nothing if the value is empty.
std::string xml_attribute(std::string_view name, std::string_view value) {
    std::string escaped;
    for (char const c : value) {
        if (c == '&' || c == '<' || c == '>' || c == '"' || static_cast<unsigned char>(c) < 0x20)
            escaped += fmt::format("&#{};", static_cast<int>(c));
        else
            escaped += c;
    }
    return value.empty() ? "" : fmt::format(" {}=\"{}\"", name, escaped);
}

constexpr std::string_view router_comment =
    "<!-- The router is the third vote. Split brain is possible if both nodes reach it, but not each other. -->";
constexpr std::string_view fence_comment = "<!-- A node that loses its peer powers the peer off before it takes over. -->";
constexpr std::string_view vote_comment = "<!-- The third vote decides which node continues if the nodes lose contact. -->";

std::string nodes_xml(Plan const& plan) {
    std::string xml = "  <!-- The two machines. Their links carry heartbeats, on UDP and TCP port 7780. -->\n";
    for (std::size_t node = 0; node < 2; ++node) {
        xml += "  <node" + xml_attribute("name", plan.nodes[node]) + ">";
        for (PlannedLink const& link : plan.links)
            xml += " <link" + xml_attribute("address", link.ends[node].address) + (link.is_private ? R"( private="yes"/>)" : "/>");
        xml += " </node>\n";
    }
    return xml;
}

std::string fences_xml(Plan const& plan) {
    std::string xml;
    for (std::size_t node = 0; node < 2; ++node) {
        xml += "  <fence" + xml_attribute("name", "power-" + plan.nodes[node].substr(0, longest_name - 6)) +
               xml_attribute("node", plan.nodes[node]) + xml_attribute("agent", plan.vote_target) +
               xml_attribute("timeout", plan.fence_timeout) + ">\n";
        for (PlannedFenceParameter const& parameter : plan.fence_parameters[node]) {
            xml += "    <param" + xml_attribute("name", parameter.name);
            xml += parameter.file.empty() ? xml_attribute("value", parameter.value) : xml_attribute("value-file", parameter.file);
            xml += "/>\n";
        }
        xml += "  </fence>\n";
    }
    return xml;
}

std::string quorum_xml(Plan const& plan) {
    if (plan.vote == ThirdVote::fence) return fmt::format("  {}\n  <quorum fence=\"yes\"/>\n{}", fence_comment, fences_xml(plan));
    if (plan.vote == ThirdVote::gateway)
        return fmt::format("  {}\n  <quorum{}/>\n", router_comment, xml_attribute("gateway", plan.vote_target));
    char const* const kind = plan.vote == ThirdVote::disk ? "disk" : plan.vote == ThirdVote::etcd ? "etcd" : "url";
    return fmt::format("  {}\n  <quorum", vote_comment) + xml_attribute(kind, plan.vote_target) +
           xml_attribute("header-file", plan.access.header_file) + xml_attribute("ca-file", plan.access.ca_file) +
           xml_attribute("certificate-file", plan.access.certificate_file) +
           xml_attribute("certificate-key-file", plan.access.certificate_key_file) + "/>\n";
}

std::string timing_xml(Timing const& timing) {
    std::string const start =
        "  <!-- A lost node is replaced when its permit has expired. A longer permit tolerates longer pauses. -->\n  <timing";
    if (!timing.profile.empty()) return start + xml_attribute("profile", timing.profile) + "/>\n";
    return start + xml_attribute("heartbeat", format_duration(timing.heartbeat)) +
           xml_attribute("suspect", format_duration(timing.suspect)) + xml_attribute("permit", format_duration(timing.permit)) +
           xml_attribute("kill", format_duration(timing.kill)) + "/>\n";
}

std::string interface_xml(Plan const& plan) {
    auto const& [first, second] = plan.interfaces;
    return xml_attribute("interface", first == second ? first : plan.nodes[0] + "=" + first + " " + plan.nodes[1] + "=" + second);
}

std::string network_xml(Plan const& plan) {
    return "  <!-- A node whose cable to this network is unplugged gives its groups to the other node. -->\n"
           "  <network name=\"clients\"" +
           interface_xml(plan) + "/>\n";
}

std::string group_xml(Plan const& plan) {
    bool const finishes = plan.finish_connections != Duration{0};
    std::string const stem = plan.group.substr(0, longest_name - 12);
    std::string xml = "  <!-- The resources of a group run on one node, and move together. -->\n  <group" +
                      xml_attribute("name", plan.group) + xml_attribute("preferred", plan.nodes[0]) +
                      xml_attribute("finish-connections", finishes ? format_duration(plan.finish_connections) : "") +
                      xml_attribute("shares-data", plan.shares_data ? "yes" : "") + ">\n";
    xml += "    <ip-address" + xml_attribute("name", stem + "-ip") +
           xml_attribute("address", fmt::format("{}/{}", format_address(plan.address.address), plan.address.length)) +
           interface_xml(plan) + "/>\n";
    for (std::size_t index = 0; index < plan.units.size(); ++index) {
        std::string const& unit = plan.units[index];
        Profile const profile = profile_of_unit(plan.profiles, unit);
        editing::ServiceElement service{.name = service_name(plan, index),
                                        .unit = unit,
                                        .depends = stem + "-ip",
                                        .address = plan.address.address,
                                        .port = index == 0 ? plan.port : 0,
                                        .profile = profile};
        if (plan.further_ports.contains(unit)) service.port = plan.further_ports.at(unit);
        if (gets_trials(unit, profile)) service.attributes.emplace_back("trial", "yes");
        if (finishes) service.attributes.emplace_back("warm", "yes");
        for (std::string const& line : editing::service_lines(service))
            xml += (line.starts_with('\t') ? "      " + line.substr(1) : "    " + line) + "\n";
    }
    if (!plan.copy.sets.empty()) xml += "    <!-- A change to these files on the group's owner is copied to the other node. -->\n";
    for (FilesSpec const& files : plan.copy.sets) xml += "    " + editing::files_element(files) + "\n";
    return xml + "  </group>\n";
}

}  // namespace

std::string service_name(Plan const& plan, std::size_t index) {
    return plan.group.substr(0, longest_name - 12) + (index == 0 ? "-server" : fmt::format("-server-{}", index + 1));
}

std::string with_witness_of(Plan const& plan, std::string xml) {
    std::string const element = editing::start_tag(
        "quorum", {{"url", plan.vote_target}, {"header-file", plan.access.header_file}, {"ca-file", plan.access.ca_file}}, true);
    editing::ElementText const root = editing::outline_of(xml);
    auto const present = std::ranges::find(root.children, "quorum", &editing::ElementText::tag);
    if (present == root.children.end()) {
        editing::TextEditor editor(xml);
        editor.append(root, {element});
        return editor.result();
    }
    xml.replace(present->begin, present->end - present->begin, element);
    for (std::string_view const outdated : {router_comment, fence_comment})
        if (std::size_t const place = xml.find(outdated); place != std::string::npos)
            xml.replace(place, outdated.size(), vote_comment);
    return xml;
}

std::string configuration_of(Plan const& plan) {
    return "<!-- Written by 'clusterctl setup'. To change the running cluster, use 'clusterctl edit'. -->\n<cluster" +
           xml_attribute("name", plan.cluster) + " version=\"1\">\n" + nodes_xml(plan) + "\n" + quorum_xml(plan) + "\n" +
           timing_xml(plan.timing) + "\n" + network_xml(plan) + "\n" + group_xml(plan) + "</cluster>\n";
}

}  // namespace clusterd::tool::setup
