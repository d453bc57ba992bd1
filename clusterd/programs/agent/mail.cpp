#include "clusterd/programs/agent/mail.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/net/curl_library.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <deque>
#include <map>
#include <optional>

namespace clusterd {
namespace {

// Quoted-printable (RFC 2045) carries any bytes and any length of line.
std::string quoted_printable(std::string_view text) {
    std::string out;
    std::size_t line_start = 0;
    for (char const letter : text) {
        if (letter == '\n' || out.size() - line_start > 72) {
            out += letter == '\n' ? "\r\n" : "=\r\n";
            line_start = out.size();
        }
        if (letter >= ' ' && letter <= '~' && letter != '=')
            out += letter;
        else if (letter != '\n')
            out += fmt::format("={:02X}", static_cast<unsigned char>(letter));
    }
    return out;
}

// RFC 2047: a header is ASCII, and each encoded word has at most 75 characters and only whole characters of UTF-8.
std::string header_text(std::string const& text) {
    auto const is_plain = [](char letter) { return letter >= ' ' && letter <= '~'; };
    if (std::ranges::all_of(text, is_plain)) return text;
    std::string out = "=?utf-8?Q?";
    std::size_t word_start = 0;
    for (char const letter : text) {
        auto const byte = static_cast<unsigned char>(letter);
        if ((byte & 0xc0U) != 0x80 && out.size() - word_start > 52) {
            out += "?=\r\n ";
            word_start = out.size();
            out += "=?utf-8?Q?";
        }
        bool const is_literal = is_plain(letter) && std::string_view(" =?_").find(letter) == std::string_view::npos;
        out += is_literal ? std::string(1, letter) : fmt::format("={:02X}", byte < ' ' ? ' ' : byte);
    }
    return out + "?=";
}

std::string mail_text(host::Alert const& alert, std::string const& sender) {
    std::map<std::string, std::string> field(alert.fields.begin(), alert.fields.end());
    std::string const first_sentence =
        field["message"].substr(0, std::min(field["message"].find(". "), field["message"].find('\n')));
    std::string const subject =
        header_text(fmt::format("[{}] {}: {}", field["cluster"], field["severity"], one_line(first_sentence, 140)));
    std::string body = field["message"] + "\n\n";
    for (auto const& [name, value] : alert.fields)
        if (name != "message" && !value.empty()) body += fmt::format("{}: {}\n", name, value);
    std::string unique = field["id"] + field["time"] + field["cluster"];
    std::erase_if(unique, [](char letter) { return letter == ':' || letter == '.'; });
    return fmt::format(
        "Date: {:%a, %d %b %Y %H:%M:%S} +0000\r\nFrom: clusterd <{}>\r\nTo: {}\r\nSubject: {}\r\nMessage-ID: "
        "<{}@clusterd.invalid>\r\n"
        "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
        "Content-Transfer-Encoding: quoted-printable\r\n\r\n{}",
        fmt::gmtime(std::time(nullptr)), sender, fmt::join(split_blanks(alert.mail.to), ",\r\n "), subject, unique,
        quoted_printable(body));
}

std::size_t give_mail(char* buffer, std::size_t size, std::size_t count, void* unsent) {
    auto& rest = *static_cast<std::string_view*>(unsent);
    std::size_t const given = rest.copy(buffer, size * count);
    rest.remove_prefix(given);
    return given;
}

// libcurl reports only the number of a refusal, and the server's words say what to change.
struct MailReplies {
    std::string last_refusal = {};
    // The replies just before the invitation to send the text (354) are those to the recipients. An acceptance is empty.
    std::deque<std::string> to_recipients = {};
    bool text_invited = false;
    int readiness_replies = 0;                                                  // Of the code 220. The second one accepts STARTTLS.
    std::optional<std::chrono::steady_clock::time_point> handshake_began = {};  // It is unset once the server has replied again.
    Duration handshake_limit = {};
};

std::size_t keep_reply(char* data, std::size_t size, std::size_t count, void* kept) {
    auto& replies = *static_cast<MailReplies*>(kept);
    std::string_view const line(data, size * count);
    bool const refuses = line.starts_with('4') || line.starts_with('5');
    if (refuses) replies.last_refusal = one_line(std::string(line), 200);
    replies.handshake_began.reset();
    if (line.starts_with("220") && !line.starts_with("220-") && ++replies.readiness_replies == 2)
        replies.handshake_began = std::chrono::steady_clock::now();
    if (line.starts_with("354")) replies.text_invited = true;
    if (!replies.text_invited && line.size() > 3 && line[3] != '-') {
        replies.to_recipients.push_back(refuses ? replies.last_refusal : "");
        replies.to_recipients.pop_front();
    }
    return line.size();
}

// Some firewalls let STARTTLS pass, and then drop the handshake.
int end_stalled_handshake(void* kept, curl_off_t /*to_receive*/, curl_off_t /*received*/, curl_off_t /*to_send*/,
                          curl_off_t /*sent*/) {
    auto const& replies = *static_cast<MailReplies*>(kept);
    return replies.handshake_began && std::chrono::steady_clock::now() - *replies.handshake_began > replies.handshake_limit ? 1 : 0;
}

bool is_on_loopback(MailSpec const& mail) {
    return matches_any({"smtp://localhost*", "smtp://127.*", "smtp://\\[::1]*"}, mail.server);
}

bool has_optional_tls(MailSpec const& mail) {
    return mail.user.empty() && mail.ca_file.empty() && mail.server.starts_with("smtp://") && !is_on_loopback(mail);
}

// As between mail servers, any certificate is accepted, because the alternative is clear text.
void try_tls(CURL* easy, MailReplies& replies) {
    curl().easy_setopt(easy, CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_TRY));
    curl().easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl().easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl().easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, end_stalled_handshake);
    curl().easy_setopt(easy, CURLOPT_XFERINFODATA, &replies);
    curl().easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
}

// A password is never sent in the clear.
Result<Done> set_mail_security(CURL* easy, MailSpec const& mail) {
    allow_only_protocols(easy, CURLPROTO_SMTP | CURLPROTO_SMTPS);
    if (!mail.user.empty() || !mail.ca_file.empty()) curl().easy_setopt(easy, CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
    if (!mail.ca_file.empty()) curl().easy_setopt(easy, CURLOPT_CAINFO, mail.ca_file.c_str());
    if (mail.user.empty()) return Done{};
    auto const secret = read_secret_file(mail.password_file);
    if (!secret) return secret.failure();
    curl().easy_setopt(easy, CURLOPT_USERNAME, mail.user.c_str());
    curl().easy_setopt(easy, CURLOPT_PASSWORD, secret->substr(0, secret->find_first_of("\r\n")).c_str());
    return Done{};
}

// This node's own mail server moves with a group, and `protect` has made sendmail reach it from the standby.
bool is_served_by_the_owner(MailSpec const& mail) {
    return mail.user.empty() && is_on_loopback(mail) && ::access("/usr/sbin/sendmail.distrib", F_OK) == 0;
}

std::string hand_to_sendmail(host::Alert const& alert, std::vector<std::string> command, std::string const& sender,
                             std::string text) {
    std::erase(text, '\r');
    command.insert(command.begin(), {"/usr/sbin/sendmail", "-i", "-f", sender, "--"});
    return one_line(os::run_program(command, {.timeout = alert.timeout, .input = text, .ends_with_caller = false}).failure);
}

// Returns the error, or nothing if the server has accepted the mail for at least one recipient.
std::string submit_mail(host::Alert const& alert, std::vector<std::string> const& addresses, MailReplies& replies) {
    if (auto const loaded = load_curl(); !loaded) return loaded.error();
    if (auto const able = check_curl_can_mail(*curl().version_info(CURLVERSION_NOW)); !able) return able.error();
    if (addresses.empty()) return "the alert has no recipient";
    CurlList recipients;
    for (std::string const& address : addresses) append(recipients, "<" + address + ">");
    std::string const sender = alert.mail.from.empty() ? addresses.front() : alert.mail.from;
    std::string const text = mail_text(alert, sender);
    std::string_view unsent = text;
    std::array<char, CURL_ERROR_SIZE> error{};
    CurlHandle const easy(curl().easy_init());  // It says QUIT when it is destroyed, and uses the variables above until then.
    if (!easy) return "cannot initialize libcurl, probably because memory is short";
    set_up_request(easy.get(), alert.mail.server, error.data());
    if (auto const secured = set_mail_security(easy.get(), alert.mail); !secured) return secured.error();
    curl().easy_setopt(easy.get(), CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(alert.timeout)));
    curl().easy_setopt(easy.get(), CURLOPT_MAIL_FROM, ("<" + sender + ">").c_str());
    curl().easy_setopt(easy.get(), CURLOPT_MAIL_RCPT, recipients.get());
    curl().easy_setopt(easy.get(), CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);  // libcurl before 8.2 knows only this spelling.
    curl().easy_setopt(easy.get(), CURLOPT_UPLOAD, 1L);
    curl().easy_setopt(easy.get(), CURLOPT_READFUNCTION, give_mail);
    curl().easy_setopt(easy.get(), CURLOPT_READDATA, &unsent);
    curl().easy_setopt(easy.get(), CURLOPT_HEADERFUNCTION, keep_reply);
    curl().easy_setopt(easy.get(), CURLOPT_HEADERDATA, &replies);
    if (has_optional_tls(alert.mail)) try_tls(easy.get(), replies);
    auto const deadline = std::chrono::steady_clock::now() + alert.timeout;
    CURLcode code = curl().easy_perform(easy.get());
    if (code != CURLE_OK && has_optional_tls(alert.mail) && replies.handshake_began) {
        auto const left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
        curl().easy_setopt(easy.get(), CURLOPT_TIMEOUT_MS, std::max<long>(left.count(), 1));
        curl().easy_setopt(easy.get(), CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_NONE));
        curl().easy_setopt(easy.get(), CURLOPT_NOPROGRESS, 1L);
        code = curl().easy_perform(easy.get());
    }
    if (code == CURLE_OK) return {};
    if (code == CURLE_COULDNT_CONNECT && is_served_by_the_owner(alert.mail))
        return hand_to_sendmail(alert, addresses, sender, text);
    if (!replies.last_refusal.empty()) return "the mail server answered: " + replies.last_refusal;
    return one_line(error[0] != 0 ? error.data() : curl().easy_strerror(code));
}

}  // namespace

host::Alerted send_mail(host::Alert const& alert) {
    auto const addresses = split_blanks(alert.mail.to);
    MailReplies replies{.to_recipients = std::deque<std::string>(addresses.size()), .handshake_limit = alert.timeout / 3};
    if (std::string error = submit_mail(alert, addresses, replies); !error.empty()) return {alert.ticket, std::move(error)};
    std::vector<std::string> refused, reasons;
    for (std::size_t i = 0; i < addresses.size(); ++i) {
        if (replies.to_recipients[i].empty()) continue;
        refused.push_back(addresses[i]);
        reasons.push_back(fmt::format("{} ({})", addresses[i], replies.to_recipients[i]));
    }
    if (refused.empty()) return {alert.ticket, ""};
    return {alert.ticket, fmt::format("the mail server refused {}, and accepted the other recipients", fmt::join(reasons, " and ")),
            fmt::format("{}", fmt::join(refused, " "))};
}

}  // namespace clusterd
