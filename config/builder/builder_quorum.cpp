// See builder.hpp: the element <quorum>, which names the pair's third vote.
#include "clusterd/core/model/fence_kind.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "config/builder/builder.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd {

namespace {

constexpr std::size_t most_etcd_members = 9;

// Returns the name of the witness in etcd (spec.hpp).
std::string etcd_witness_name(ElementAttributes const& given, ProblemList& problems) {
    auto const refuse = [&](std::string const& text) {
        problems.error(given.line("etcd"), given.what() + ": attribute 'etcd': " + text);
    };
    std::vector<std::string> const urls = split_blanks(given.text("etcd"));
    if (urls.empty() || urls.size() > most_etcd_members)
        refuse("list the URLs of 1 to " + std::to_string(most_etcd_members) + " members, such as https://etcd1.example.com:2379");
    std::string name(etcd_witness_prefix);
    std::set<std::string> seen;
    for (std::string const& url : urls) {
        // An invalid URL is not repeated in the message, because it may contain a password.
        if (auto const problem = why_not({.name = "etcd", .kind = AttributeKind::url, .description = {}}, url))
            refuse("URL number " + std::to_string(&url - urls.data() + 1) + ": " + *problem);
        else if (url.find_first_of("?#") != std::string::npos)
            refuse("use each member's client URL, without '?' or '#'");
        else if (seen.contains(url))
            refuse(quoted(url) + " is listed twice; list each member once");
        name += (seen.empty() ? "" : " ") + url;
        seen.insert(url);
    }
    return name;
}

void check_witness_access(ElementAttributes const& given, int line, ProblemList& problems) {
    auto const refuse = [&](int where, std::string const& text) { problems.error(where, given.what() + ": " + text); };
    if (given.written("certificate-file") != given.written("certificate-key-file"))
        refuse(line, "the attributes 'certificate-file' and 'certificate-key-file' must be used together");
    if (given.written("s3-region") && !given.written("s3-key-file"))
        refuse(given.line("s3-region"), "attribute 's3-region' needs s3-key-file=");
    if (given.written("s3-key-file") && given.written("etcd"))
        refuse(given.line("s3-key-file"), "attribute 's3-key-file' does not apply to etcd; remove the attribute");
    if (given.written("s3-key-file") && given.written("header-file"))
        refuse(given.line("header-file"),
               "use either s3-key-file= or header-file=, not both; signed requests cannot have additional headers");
    if (given.text("url").find_first_of("?#") != std::string::npos)
        refuse(given.line("url"), "attribute 'url': use the URL of a directory, without '?' or '#'");
    char const* const place = given.written("etcd") ? "etcd" : "url";
    auto const unencrypted = [](std::string const& url) { return url.starts_with("http://"); };
    if (given.given("header-file") && std::ranges::any_of(split_blanks(given.text(place)), unencrypted))
        problems.warning(given.line(place), given.what() +
                                                ": the headers from the file in the attribute 'header-file' are sent "
                                                "unencrypted; use https://");
}

}  // namespace

void SpecBuilder::quorum(Element const& element) {
    if (!once(element, quorum_line_)) return;
    ElementAttributes const given(element, {&clusterd::element("quorum").attributes}, problems_);
    children(element, {});
    auto const refuse = [&](std::string const& text) { problems_.error(quorum_line_, given.what() + ": " + text); };
    constexpr std::array kinds{"disk", "url", "etcd", "fence", "gateway"};
    if (std::ranges::count_if(kinds, [&](char const* kind) { return given.written(kind); }) != 1)
        return refuse("set exactly one of the attributes 'disk', 'url', 'etcd', 'fence' and 'gateway'");
    if (given.given("disk")) spec_.quorum_disk = given.text("disk");
    if (given.given("url")) spec_.quorum_disk = given.text("url");
    if (given.given("etcd")) spec_.quorum_disk = etcd_witness_name(given, problems_);
    if (given.given("fence")) spec_.tiebreaker.kind = TiebreakerSpec::Kind::fence;
    if (auto const gateway = parse_address(given.text("gateway")))
        spec_.tiebreaker = {TiebreakerSpec::Kind::gateway, format_address(*gateway)};
    spec_.witness = {given.text("header-file"),          given.text("ca-file"),     given.text("certificate-file"),
                     given.text("certificate-key-file"), given.text("s3-key-file"), given.text("s3-region")};
    if (given.written("disk") && spec_.witness != WitnessSpec{})
        refuse(
            "the header, certificate and S3 attributes apply only to an HTTP witness (url=); remove these attributes when you "
            "use a quorum disk (disk=)");
    else if ((given.written("fence") || given.written("gateway")) && spec_.witness != WitnessSpec{})
        refuse("the header, certificate and S3 attributes apply only to a witness (url= or etcd=); remove these attributes");
    check_witness_access(given, quorum_line_, problems_);
}

void SpecBuilder::check_tiebreaker() {
    if (nodes_.size() != 2) return;
    if (spec_.tiebreaker.kind == TiebreakerSpec::Kind::fence) {
        for (FenceSpec const& fence : spec_.fences)
            if (cuts_only_storage(fence.device))
                problems_.error(fence.device.line, "<fence name=" + quoted(fence.device.name) +
                                                       ">: this device cuts only storage access, but <quorum fence=\"yes\"/> needs "
                                                       "devices that cut the power; remove the device, or use a quorum disk");
        for (NodeSpec const& node : spec_.nodes)
            if (std::ranges::none_of(fenced_nodes_, [&](auto const& fenced) { return fenced.first == node.name; }))
                problems_.error(quorum_line_, "<quorum>: fence=\"yes\" needs a fence device for each node; add <fence node=" +
                                                  quoted(node.name) + " .../>");
    }
    auto const gateway = parse_address(spec_.tiebreaker.gateway);
    if (!gateway) return;
    if (!spec_.fences.empty())
        problems_.error(quorum_line_,
                        "<quorum>: a gateway cannot be combined with <fence>, because both nodes could fence each "
                        "other; use <quorum fence=\"yes\"/>, which is also the stronger vote");
    for (auto const* uses : {&link_addresses_, &ip_addresses_})
        for (AddressUse const& use : *uses)
            if (use.address == *gateway)
                problems_.error(quorum_line_, "<quorum>: attribute 'gateway': " + spec_.tiebreaker.gateway +
                                                  " is an address of this cluster (" + at(use.line) +
                                                  "); use the address of the router through which clients reach the nodes");
    check_groups_on_gateway();
}

void SpecBuilder::check_groups_on_gateway() {
    std::set<std::string> declared;
    for (GroupSpec& group : spec_.groups) {
        if (group.shares_data) declared.insert(group.name);
        group.shares_data = uses_shared_data(group);
    }
    // Groups that stay together must not be parted, so the data of one of them keeps them all on a lost node.
    for (bool spreading = true; std::exchange(spreading, false);) {
        for (Reference const& reference : group_references_) {
            auto const named = std::ranges::find(spec_.groups, reference.name, &GroupSpec::name);
            if (reference.attribute != "with" || named == spec_.groups.end()) continue;
            GroupSpec& group = spec_.groups.at(reference.group);
            if (group.shares_data != named->shares_data) group.shares_data = named->shares_data = spreading = true;
        }
    }
    for (GroupSpec const& group : spec_.groups) {
        if (declared.contains(group.name) || fails_over_on_gateway(group)) continue;
        problems_.warning(group.line, "<group name=" + quoted(group.name) + ">: " + gateway_warning_words +
                                          " when its node is lost, because " + std::string(why_no_gateway_failover(group)) +
                                          "; a witness has no such limit");
    }
}

}  // namespace clusterd
