// The last step of an import: adds the nodes and the third vote, writes the XML, and validates the XML as `clusterctl check` does.
#include "config/import/draft.hpp"
#include "config/parse.hpp"
#include "config/redact.hpp"
#include "config/secret_spans.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::importing {
namespace {

constexpr char const* gateway_promise =
    "The third vote is the gateway. If the nodes lose contact while both still reach the gateway, both may run the groups. "
    "A witness or a quorum disk rules that out.";
constexpr char const* fence_promise =
    "The third vote is fencing. A node takes over only after a fence device has confirmed that the other node is off, so no "
    "group runs on both nodes. If the fence device is unreachable too, the takeover waits for you.";
constexpr char const* lease_promise = "The third vote is exclusive, so no group runs on both nodes, whichever link fails.";
constexpr char const* no_vote_promise =
    "There is no third vote. No group runs on both nodes, but no group fails over when a node is lost.";

// Each element gets one line, so that a problem's line number leads back to the element's origin.
class XmlWriter {
public:
    void line(std::string const& content, Place const& origin) {
        text += content + "\n";
        origins.push_back(origin);
        if (text.size() > config_max_bytes) throw Refusal{origin, "the result would be larger than 4 MiB, which is the limit"};
    }

    void comment(std::string const& sentences, Place const& origin) {
        constexpr std::size_t width = 110;
        std::string pending = "<!--";
        for (std::string const& word : split_at(sentences, " ")) {
            if (pending.size() + word.size() > width) line(std::exchange(pending, "    "), origin);
            pending += " " + word;
        }
        line(pending + " -->", origin);
    }

    void write(Element const& element, std::string const& indent) {
        std::string tag = indent + "<" + element.tag;
        for (auto const& [name, value] : element.attributes) tag += " " + name + "=\"" + escaped(value) + "\"";
        if (element.tag == "group") line("", element.origin);
        line(tag + (element.children.empty() ? "/>" : ">"), element.origin);
        for (Element const& child : element.children) write(child, indent + "  ");
        if (!element.children.empty()) line(indent + "</" + element.tag + ">", element.origin);
    }

    std::string text;
    std::vector<Place> origins;

private:
    static std::string escaped(std::string const& value) {
        std::string result;
        for (char const character : value) {
            if (character == '&')
                result += "&amp;";
            else if (character == '<')
                result += "&lt;";
            else if (character == '>')
                result += "&gt;";
            else if (character == '"')
                result += "&quot;";
            else if (static_cast<unsigned char>(character) < ' ')
                result += "&#" + std::to_string(character) + ";";
            else
                result += character;
        }
        return result;
    }
};

bool holds_data(Element const& group) {
    return std::any_of(group.children.begin(), group.children.end(), [](Element const& member) {
        return is_one_of(member.tag, "filesystem mirror lvm luks zfs vm") || !member.get("promotable").empty();
    });
}

}  // namespace

Element Draft::node_element(NodeAddresses const& node) {
    Element result = element("node", whole_file()).set("name", node.name);
    for (std::string const& address : node.addresses)
        result.children.push_back(element("link", whole_file()).set("address", address));
    if (node.addresses.empty()) {
        // The placeholder is not an address, so nobody can start the cluster with it. The finding below replaces validation's.
        result.children.push_back(element("link", {}).set("address", "ADDRESS-OF-" + node.name));
        report(whole_file(), Level::error,
               "the input does not give the address of node " + node.name + ". Add --node NAME=ADDRESS for each node");
    }
    return result;
}

// Returns the promise that the chosen vote gives.
std::string Draft::add_quorum(Element& cluster) {
    Element quorum = element("quorum", whole_file());
    std::string promise = lease_promise;
    if (!options_.quorum_disk.empty() || !options_.witness.empty()) {
        quorum.set("disk", options_.quorum_disk).set("url", options_.witness);
    } else if (fences_both_nodes) {
        if (!options_.gateway.empty()) report(whole_file(), Level::note, "--gateway is not used, because fencing promises more");
        quorum.set("fence", "yes");
        promise = fence_promise;
    } else if (!options_.gateway.empty()) {
        quorum.set("gateway", options_.gateway);
        promise = gateway_promise;
        for (Element const& fence : std::exchange(fences, {}))
            report(fence.origin, Level::differs,
                   "only one node has a fence device, which the gateway vote cannot use. It is left out");
        for (Element const& group : groups) {
            if (!holds_data(group) && group.get("shares-data").empty()) continue;
            report(group.origin, Level::differs,
                   "group " + group.get("name") +
                       " has shared or replicated data, so the gateway vote does not let the group fail over when a node is "
                       "lost. Use --witness URL or --quorum-disk PATH");
        }
    } else {
        report(whole_file(), Level::differs,
               "without a third vote, no group fails over when a node is lost. Add --gateway ADDRESS (a router that both nodes "
               "can ping), --witness URL or --quorum-disk PATH");
        return no_vote_promise;
    }
    cluster.children.push_back(quorum);
    report(whole_file(), Level::note, promise);
    return promise;
}

// The translators move the secrets that they expect into files. This function catches a secret in any other attribute.
void Draft::remove_remaining_secrets(Element& element) {
    for (auto& [name, value] : element.attributes) {
        auto const spans = find_secrets(value, {.arguments = true, .attribute = name});
        if (std::none_of(spans.begin(), spans.end(), [](SecretSpan const& span) { return span.likely; })) continue;
        std::string const path = secret_file(element.get("name") + "-" + name, value + "\n");
        value = redaction_mark;
        report(element.origin, Level::error,
               "the attribute '" + name + "' of <" + element.tag + "> would contain a secret. Its value is in " + path +
                   ". Set the attribute again without the secret");
    }
    for (Element& child : element.children) remove_remaining_secrets(child);
}

Imported Draft::finish() {
    std::string const name = options_.cluster_name.empty() ? cluster_name : options_.cluster_name;
    Element cluster = element("cluster", whole_file()).set("name", name.empty() ? "imported" : valid_name(name));
    for (NodeAddresses const& node : nodes) cluster.children.push_back(node_element(node));
    std::string const promise = add_quorum(cluster);
    cluster.children.insert(cluster.children.end(), fences.begin(), fences.end());
    if (!options_.without_groups) cluster.children.insert(cluster.children.end(), groups.begin(), groups.end());
    remove_remaining_secrets(cluster);

    XmlWriter writer;
    writer.comment(promise, whole_file());
    writer.write(cluster, "");
    for (Problem const& problem : parse_config(writer.text, "the result").problems) {
        auto const index = static_cast<std::size_t>(problem.line - 1);
        Place const origin = index < writer.origins.size() ? writer.origins[index] : whole_file();
        if (problem.warning || origin.file.empty()) continue;
        report(origin, Level::error, "line " + std::to_string(problem.line) + " of the result is not valid: " + problem.message);
    }
    Imported result{std::move(writer.text), {findings_.begin(), findings_.end()}, {}};
    for (auto const& [file, content] : secrets_) result.secrets.push_back({file, content});
    return result;
}

}  // namespace clusterd::importing
