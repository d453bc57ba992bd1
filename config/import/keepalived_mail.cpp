// Translates keepalived's mail notifications into an <alert>.
#include "config/import/keepalived_node.hpp"
#include "config/text/mail_address.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

// keepalived also accepts "Name <user@host>", and a user without a host.
std::string plain_mail_address(std::vector<std::string> const& words) {
    std::string address = words.empty() ? "" : words.back();
    if (std::size_t const open = address.rfind('<'); open != std::string::npos && address.ends_with('>'))
        address = address.substr(open + 1, address.size() - open - 2);
    return address.empty() || address.find('@') != std::string::npos ? address : address + "@localhost";
}

std::string smtp_url(Statement const& server) {
    std::string const& host = server.word();
    return "smtp://" + (host.find(':') == std::string::npos ? host : "[" + host + "]") +
           (server.word(1).empty() ? "" : ":" + server.word(1));
}

// keepalived reports on real servers unless it is told not to, and on instances only on request.
bool asks_for_mail(Statement& root) {
    bool asks = false;
    for (Statement& block : root.children) {
        asks = asks || block.keyword == "virtual_server";
        for (Statement& line : block.children) {
            if (!is_one_of(line.keyword, "smtp_alert smtp_alert_vrrp smtp_alert_checker")) continue;
            if (line.fate == Fate::pending) line.fate = Fate::consumed;
            asks = asks || line.words.empty() || is_true(line.word());
        }
    }
    return asks;
}

}  // namespace

void KeepalivedNode::read_mail() {
    std::string receivers;
    Statement const* server = nullptr;
    Statement const* sender = nullptr;
    for (Statement* const globals : root_.take_all("global_defs")) {
        for (Statement* const entry : globals->take_entries("notification_email")) {
            std::string const address = plain_mail_address(entry->words.empty() ? std::vector{entry->keyword} : entry->words);
            if (is_mail_address(address))
                receivers += (receivers.empty() ? "" : " ") + address;
            else
                draft_.report(entry->place, Level::differs, "this is not a plain mail address, so it gets no alerts");
        }
        if (Statement const* const given = globals->take("smtp_server")) server = given;
        if (Statement const* const given = globals->take("notification_email_from")) sender = given;
    }
    if (!asks_for_mail(root_) || receivers.empty() || server == nullptr) {
        if (server != nullptr)
            draft_.remark(*server, Level::note, "keepalived sends no mail with these settings. To get mail, add an <alert>");
        return;
    }
    std::string const from = sender == nullptr ? "" : plain_mail_address(sender->words);
    Element alert = draft_.element("alert", server->place).set("mail", receivers).set("smtp", smtp_url(*server));
    alert.set("from", is_mail_address(from) ? from : "");
    auto const is_same = [&](Element const& each) { return each.get("mail") == receivers; };
    if (std::ranges::any_of(draft_.alerts, is_same)) return;
    draft_.alerts.push_back(alert);
    draft_.remark(*server, Level::note, "the <alert> reports problems and failovers of the whole pair, in clusterd's own words");
}

}  // namespace clusterd::importing
