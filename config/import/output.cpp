// The last step of an import: adds the nodes and the third vote, writes the XML, and validates the XML as `clusterctl check` does.
#include "config/import/draft.hpp"
#include "config/parse.hpp"
#include "config/secrets/redact.hpp"
#include "config/secrets/secret_spans.hpp"
#include "config/text/xml_escape.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::importing {
namespace {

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
        std::string also = ">";
        for (char control = 0; control < ' '; ++control) also += control;
        return xml_escaped(value, also);
    }
};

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

ThirdVote Draft::add_quorum(Element& cluster) {
    Element quorum = element("quorum", whole_file());
    if (!options_.quorum_disk.empty() || !options_.witness.empty()) {
        cluster.children.push_back(quorum.set("disk", options_.quorum_disk).set("url", options_.witness));
        return options_.witness.empty() ? ThirdVote::disk : ThirdVote::witness;
    }
    if (fences_both_nodes) {
        if (!options_.gateway.empty()) report(whole_file(), Level::note, "--gateway is not used, because fencing promises more");
        report(whole_file(), Level::note,
               "the standby waits for the 'timeout' of its own <fence> before it fences the owner, so keep that timeout short");
        cluster.children.push_back(quorum.set("fence", "yes"));
        return ThirdVote::fence;
    }
    if (!options_.gateway.empty()) {
        for (Element const& fence : std::exchange(fences, {}))
            report(fence.origin, Level::differs, "the gateway vote cannot use a fence device, so the device is left out");
        cluster.children.push_back(quorum.set("gateway", options_.gateway));
        return ThirdVote::gateway;
    }
    report(whole_file(), Level::differs,
           "without a third vote, no group fails over when a node is lost. Add --gateway ADDRESS (a router that both nodes can "
           "ping), --witness URL or --quorum-disk PATH");
    return ThirdVote::none;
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

// `origins` has one entry for each line of `xml`.
void Draft::validate(std::string const& xml, std::vector<Place> const& origins, ThirdVote vote) {
    auto const origin_of = [&](int line) {
        auto const index = static_cast<std::size_t>(line - 1);
        return index < origins.size() ? origins[index] : whole_file();
    };
    ParseResult const parsed = parse_config(xml, "the result");
    for (Problem const& problem : parsed.problems) {
        if (problem.warning || origin_of(problem.line).file.empty()) continue;
        report(origin_of(problem.line), Level::error,
               "line " + std::to_string(problem.line) + " of the result is not valid: " + problem.message);
    }
    if (!parsed.spec || vote != ThirdVote::gateway) return;
    for (GroupSpec const& group : parsed.spec->groups) {
        if (fails_over_on_gateway(group)) continue;
        report(origin_of(group.line), Level::differs,
               "on the gateway vote, " + group.name + " does not fail over when its node is lost, because " +
                   std::string(why_no_gateway_failover(group)) + ". Use --witness URL or --quorum-disk PATH");
    }
}

Imported Draft::finish() {
    std::string const name = options_.cluster_name.empty() ? cluster_name : options_.cluster_name;
    Element cluster = element("cluster", whole_file()).set("name", name.empty() ? "imported" : valid_name(name));
    for (NodeAddresses const& node : nodes) cluster.children.push_back(node_element(node));
    ThirdVote const vote = add_quorum(cluster);
    std::string const promise = "Third vote: " + std::string(third_vote_name(vote)) + ". " + std::string(promise_of(vote));
    findings_.insert({whole_file(), Level::note, promise, true});
    cluster.children.insert(cluster.children.end(), fences.begin(), fences.end());
    cluster.children.insert(cluster.children.end(), alerts.begin(), alerts.end());
    if (!options_.without_groups) cluster.children.insert(cluster.children.end(), groups.begin(), groups.end());
    remove_remaining_secrets(cluster);

    XmlWriter writer;
    writer.comment(promise, whole_file());
    writer.write(cluster, "");
    validate(writer.text, writer.origins, vote);
    Imported result{std::move(writer.text), {findings_.begin(), findings_.end()}, {}};
    for (auto const& [file, content] : secrets_) result.secrets.push_back({file, content});
    return result;
}

}  // namespace clusterd::importing
