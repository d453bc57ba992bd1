// Turns virtual_server and real_server into <virtual-server> and <real-server>.
#include "config/import/keepalived_node.hpp"
#include "config/text/characters.hpp"

namespace clusterd::importing {
namespace {

// The value from the innermost block that has the keyword.
std::string inherited_word(std::initializer_list<Statement*> outer_to_inner, std::string_view keyword, std::string value) {
    for (Statement* const block : outer_to_inner) value = block->take_word(keyword, value);
    return value;
}

std::string host_and_port(std::string const& address, std::string const& port) {
    return (address.find(':') == std::string::npos ? address : "[" + address + "]") + ":" + port;
}

// "200 201 202" and "200-202" become "200-202". The result is empty if the codes are not one range.
std::string status_range(std::vector<std::string> const& codes) {
    if (codes.size() == 1) return codes[0];
    std::int64_t const first = codes.empty() ? 0 : whole_number(codes[0]).value_or(0);
    for (std::size_t index = 0; index < codes.size(); ++index)
        if (whole_number(codes[index]) != first + static_cast<std::int64_t>(index)) return {};
    return codes.empty() ? "" : codes.front() + "-" + codes.back();
}

void read_url(Statement& checker, Element& real, Draft& draft) {
    std::vector<Statement*> const urls = checker.take_all("url");
    for (std::size_t index = 1; index < urls.size(); ++index)
        draft.list(*urls[index], Level::differs, "a real server has one check, so only the first URL is checked");
    if (urls.empty()) return;
    real.set("host", urls[0]->take_word("virtualhost", real.get("host")));
    real.set("path", urls[0]->take_word("path")).set("status", "200-299");
    if (Statement* const codes = urls[0]->take("status_code")) {
        if (std::string const range = status_range(codes->words); !range.empty())
            real.set("status", range);
        else
            draft.list(*codes, Level::differs, "only one range of status codes can be expressed, so 200-299 is used");
    }
}

// The two keywords are synonyms, and keepalived uses the last name that it knows.
std::string read_scheduler(Statement& server, Draft& draft) {
    Statement* chosen = nullptr;
    std::vector<Statement*> unknown;
    for (Statement& statement : server.children) {
        if (!is_one_of(statement.keyword, "lb_algo lvs_sched")) continue;
        if (is_one_of(statement.word(), "rr wrr lc wlc lblc lblcr dh sh sed nq fo ovf mh twos")) {
            statement.fate = Fate::overridden;
            chosen = &statement;
        } else {
            unknown.push_back(&statement);
        }
    }
    if (chosen != nullptr) chosen->fate = Fate::consumed;
    std::string const scheduler = chosen != nullptr ? chosen->word() : "wlc";
    for (Statement* const statement : unknown)
        draft.list(*statement, Level::note,
                   "keepalived ignores this unknown scheduler and uses " + scheduler + ", and so does the import");
    return scheduler;
}

void dismiss_sync_daemon(Statement& root, Draft& draft) {
    for (Statement& block : root.children) {
        for (Statement& statement : block.children)
            if (is_one_of(statement.keyword, "lvs_sync_daemon lvs_sync_daemon_interface"))
                draft.list(statement, Level::note,
                           "the file has no virtual_server, so clusterd does not start the IPVS sync daemon");
    }
}

void read_dns_query(Statement& checker, Element& real, Draft& draft) {
    std::string const name = checker.take_word("name", ".");
    std::string const type = ascii_lower(checker.take_word("type", "SOA"));
    if (name != "." && is_one_of(type, "a aaaa")) {
        real.set("check", "dns").set("dns-name", name).set("record", type == "a" ? "A" : "AAAA");
        return;
    }
    real.set("check", "tcp");
    draft.remark(checker, Level::differs, "the DNS check needs a name of the type A or AAAA, so only a TCP connection is checked");
}

}  // namespace

void KeepalivedNode::add_virtual_servers() {
    if (root_.take_all("virtual_server").empty()) return dismiss_sync_daemon(root_, draft_);
    for (Statement* const server : root_.take_all("virtual_server")) {
        if (server->word() == "group") {
            draft_.list(*server, Level::differs, "virtual server groups have no translation. Write one virtual_server per address");
            continue;
        }
        Element const element = virtual_server(*server);
        group_for(*server, element.get("address")).members.push_back(element);
    }
}

VrrpGroup& KeepalivedNode::group_for(Statement const& server, std::string const& address) {
    for (VrrpGroup& group : groups) {
        draft_.spend(10 * group.members.size() + 1);
        for (Element const& member : group.members)
            if (member.tag == "ip-address" && (" " + member.get("address")).find(" " + address + "/") != std::string::npos)
                return group;
    }
    if (groups.empty()) {
        VrrpGroup& group = groups.emplace_back();
        group.name = group.identity = "balancer";
        group.place = server.place;
        group.preempts = false;
    }
    draft_.remark(server, address.empty() && groups.size() == 1 ? Level::note : Level::differs,
                  "no instance has this address, so the virtual server runs only on the owner of the group " + groups[0].name);
    return groups[0];
}

Element KeepalivedNode::virtual_server(Statement& server) {
    bool const by_mark = server.word() == "fwmark";
    Element element = draft_.element("virtual-server", server.place).set("name", "balancer-" + server.word(1));
    if (by_mark) {
        element.set("fwmark", server.word(1));
        if (Statement* const protocol = server.take("protocol"))
            draft_.list(*protocol, Level::ignored, "the mark selects the packets");
    } else {
        element.set("address", server.word()).set("port", server.word(1));
        element.set("protocol", ascii_lower(server.take_word("protocol", "UDP")));
    }
    element.set("scheduler", read_scheduler(server, draft_));
    Statement const* method = server.take("lb_kind");
    if (Statement const* const newer = server.take("lvs_method")) method = newer;
    element.set("method", method != nullptr ? ascii_lower(method->word()) : "nat");
    if (method != nullptr && method->words.size() > 1) draft_.remark(*method, Level::differs, "the tunnel options are left out");
    if (Statement const* const persistence = server.take("persistence_timeout");
        persistence != nullptr && persistence->word() != "0")
        element.set("persistence", persistence->words.empty() ? "6min" : keepalived_seconds(persistence->word()));
    if (Statement const* const sorry = server.take("sorry_server"))
        element.set("sorry-server", host_and_port(sorry->word(), sorry->words.size() > 1 ? sorry->word(1) : server.word(1)));
    for (Statement* const real : server.take_all("real_server")) element.children.push_back(real_server(*real, server));
    auto const is_a_node = [this](Element const& real) {
        std::string const address = real.get("address");
        return address == own_address || address == peer_address ||
               std::ranges::any_of(draft_.options().nodes, [&address](NodeAddresses const& node) {
                   return std::ranges::count(node.addresses, address) > 0;
               });
    };
    if (element.get("method") != "nat" && std::ranges::any_of(element.children, is_a_node))
        draft_.remark(server, Level::differs,
                      "a node is one of its real servers, but the standby cannot serve an address that only the owner has. Use "
                      "other machines, or a proxy");
    return element;
}

Element KeepalivedNode::real_server(Statement& real, Statement& server) {
    draft_.spend(server.children.size());
    Element element = draft_.element("real-server", real.place).set("address", real.word());
    element.set("port", real.word(1) == "0" ? "" : real.word(1));
    element.set("weight", inherited_word({&server, &real}, "weight", "1")).set("check", "none");
    for (Statement& checker : real.children) {
        if (!is_one_of(checker.keyword, "TCP_CHECK HTTP_GET SSL_GET DNS_CHECK MISC_CHECK PING_CHECK SMTP_CHECK")) continue;
        if (element.get("check") != "none") {
            draft_.list(checker, Level::differs, "a real server has one check, so only its first check is translated");
            continue;
        }
        checker.fate = Fate::consumed;
        std::initializer_list<Statement*> const blocks{&server, &real, &checker};
        element.set("every", keepalived_seconds(inherited_word(blocks, "delay_loop", "60")));
        element.set("timeout", keepalived_seconds(inherited_word(blocks, "connect_timeout", "5")));
        std::string const usual_retries = checker.keyword == "MISC_CHECK" ? "0" : checker.keyword == "DNS_CHECK" ? "3" : "1";
        std::string const retries = checker.take_word("nb_get_retry", inherited_word(blocks, "retry", usual_retries));
        element.set("failures", std::to_string(whole_number(retries).value_or(1) + 1));
        if (is_one_of(checker.keyword, "HTTP_GET SSL_GET")) element.set("host", inherited_word(blocks, "virtualhost", ""));
        for (Statement* const block : {&server, &real}) {
            if (Statement const* const inhibit = block->take("inhibit_on_failure"))
                element.set("on-failure", inhibit->words.empty() || is_true(inhibit->word()) ? "drain" : "");
        }
        add_real_check(checker, element);
    }
    return element;
}

void KeepalivedNode::add_real_check(Statement& checker, Element& real) {
    auto const use_command = [&](std::vector<std::string> const& command) {
        real.set("check", "command").set("command", command.empty() ? "" : draft_.command(command, checker));
    };
    if (checker.keyword == "MISC_CHECK") {
        Statement* const path = checker.take("misc_path");
        use_command(path != nullptr ? as_user(follow_script(script_command(*path), *path, false), checker.take("user"))
                                    : std::vector<std::string>());
        real.set("timeout", keepalived_seconds(checker.take_word("misc_timeout", real.get("every"))));
        return;
    }
    std::string const address = checker.take_word("connect_ip", real.get("address"));
    if (checker.keyword == "PING_CHECK") return use_command({"ping", "-q", "-c", "1", address});
    if (address != real.get("address")) draft_.remark(checker, Level::differs, "the check uses the real server's own address");
    if (std::string const port = checker.take_word("connect_port"); port != real.get("port")) real.set("check-port", port);
    if (checker.keyword == "SMTP_CHECK")
        draft_.remark(checker, Level::differs, "only the TCP connection is checked, not the greeting");
    if (is_one_of(checker.keyword, "HTTP_GET SSL_GET")) {
        real.set("check", checker.keyword == "SSL_GET" ? "https" : "http");
        read_url(checker, real, draft_);
    } else if (checker.keyword == "DNS_CHECK") {
        read_dns_query(checker, real, draft_);
    } else {
        real.set("check", "tcp");
    }
}

}  // namespace clusterd::importing
