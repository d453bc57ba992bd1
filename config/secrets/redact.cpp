// See redact.hpp. The XML is not parsed into a tree, so that comments and layout stay as they are.
#include "config/secrets/redact.hpp"

#include "config/parse.hpp"
#include "config/secrets/secret_spans.hpp"
#include "config/secrets/secrets.hpp"
#include "config/text/values.hpp"
#include "config/text/xml_escape.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>

namespace clusterd {
namespace {

constexpr std::size_t most_remembered_secrets = 1000;  // each is searched for in every message
constexpr std::size_t distinctive_secret_size = 8;     // a shorter text can be part of an ordinary word

std::string without_spans(std::string_view text, std::vector<SecretSpan> spans) {
    std::sort(spans.begin(), spans.end(), [](SecretSpan const& a, SecretSpan const& b) { return a.at < b.at; });
    std::string out;
    std::size_t copied = 0;
    for (SecretSpan const& span : spans) {
        if (span.at >= copied) out.append(text.substr(copied, span.at - copied)).append(redaction_mark);
        copied = std::max(copied, span.at + span.size);
    }
    return out.append(text.substr(copied));
}

bool is_part_of_a_word(std::string_view text, std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
}

void append_as_utf8(std::string& out, unsigned code) {
    int const following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    constexpr unsigned lead[] = {0, 0xc0, 0xe0, 0xf0};
    out += static_cast<char>(lead[following] | (code >> (6 * following)));
    for (int i = following - 1; i >= 0; --i) out += static_cast<char>(0x80U | ((code >> (6 * i)) & 0x3fU));
}

// The character of "&amp;" or "&#38;", given without & and ;. 0 if there is none.
unsigned referenced_character(std::string_view name) {
    constexpr std::pair<std::string_view, char> named[] = {{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
    for (auto const& [known, character] : named)
        if (name == known) return static_cast<unsigned>(character);
    if (!name.starts_with('#')) return 0;
    bool const hexadecimal = name.starts_with("#x");
    unsigned code = 0;
    std::from_chars(name.data() + (hexadecimal ? 2 : 1), name.data() + name.size(), code, hexadecimal ? 16 : 10);
    return code <= 0x10ffff ? code : 0;
}

std::string without_xml_references(std::string_view written) {
    if (written.find('&') == std::string_view::npos) return std::string(written);
    std::string out;
    for (std::size_t at = 0; at < written.size(); ++at) {
        std::size_t const length = written[at] == '&' ? written.substr(at, 12).find(';') : std::string_view::npos;
        unsigned const code = length == std::string_view::npos ? 0 : referenced_character(written.substr(at + 1, length - 1));
        if (code == 0) {
            out += written[at];
            continue;
        }
        append_as_utf8(out, code);
        at += length;
    }
    return out;
}

std::size_t next_quote_mark(std::string_view xml, std::size_t at) {
    while (at < xml.size() && xml[at] != '"' && xml[at] != '\'') ++at;
    return at < xml.size() ? at : std::string_view::npos;
}

// The name before the = of an attribute whose value opens at `quote`. Empty if there is no = before the quote.
std::string_view attribute_name_before(std::string_view xml, std::size_t quote) {
    auto const is_space = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
    std::size_t end = quote;
    while (end > 0 && is_space(xml[end - 1])) --end;
    if (end == 0 || xml[--end] != '=') return {};
    while (end > 0 && is_space(xml[end - 1])) --end;
    std::size_t start = end;
    while (start > 0 && !is_space(xml[start - 1]) && xml[start - 1] != '"' && xml[start - 1] != '\'') --start;
    return xml.substr(start, end - start);
}

// Whether the element around `at` is like <param name="password">. Fence agents mean a user and a method by login and auth.
bool is_secret_parameter(std::string_view xml, std::size_t at) {
    std::size_t const start = std::max(at, config_max_attribute) - config_max_attribute;
    std::string_view element = xml.substr(start, at - start + 2 * config_max_attribute);
    element.remove_prefix(element.rfind('<', at - start) + 1);
    element = element.substr(0, element.find('<'));
    for (std::size_t open = next_quote_mark(element, 0); open != std::string_view::npos;) {
        std::size_t const close = std::min(element.find(element[open], open + 1), element.size());
        std::string_view const value = element.substr(open + 1, close - open - 1);
        if (attribute_name_before(element, open) == "name") return names_a_secret(value) && value != "login" && value != "auth";
        open = next_quote_mark(element, close + 1);
    }
    return false;
}

// `escaped` is the inside of a JSON string.
std::string without_json_escapes(std::string_view escaped) {
    constexpr std::string_view letters = "nrtbf", controls = "\n\r\t\b\f";
    std::string out;
    for (std::size_t at = 0; at < escaped.size(); ++at) {
        if (escaped[at] != '\\' || at + 1 == escaped.size()) {
            out += escaped[at];
        } else if (escaped[++at] == 'u') {
            std::string_view const digits = escaped.substr(at + 1, 4);
            unsigned code = 0;
            std::from_chars(digits.data(), digits.data() + digits.size(), code, 16);
            append_as_utf8(out, code >= 0xd800 && code <= 0xdfff ? 0xfffd : code);
            at += digits.size();
        } else {
            std::size_t const letter = letters.find(escaped[at]);
            out += letter == std::string_view::npos ? escaped[at] : controls[letter];
        }
    }
    return out;
}

std::string with_json_escapes(std::string_view text) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string out;
    for (char const c : text) {
        auto const byte = static_cast<unsigned char>(c);
        if (byte < 0x20) {
            out.append("\\u00").append(1, digits[byte >> 4U]).append(1, digits[byte & 15U]);
            continue;
        }
        if (c == '"' || c == '\\') out += '\\';
        out += c;
    }
    return out;
}

std::string without_log_quote(std::string const& message) {
    std::size_t end = std::string::npos;
    for (std::string_view const words : {"has logged: ", "unit logged: ", "logging this error: "})
        if (std::size_t const found = message.find(words); found != std::string::npos) end = std::min(end, found + words.size());
    return end == std::string::npos ? message : message.substr(0, end) + "[only operators may read logs]";
}

bool is_free_text(std::string_view member, std::string_view value) {
    return value.find_first_of(" =/") != std::string_view::npos || member == "message" || member == "reason" ||
           member == "evidence" || member == "error" || member == "what";
}

}  // namespace

std::string Redactor::configuration(std::string_view xml) {
    xml = xml.substr(0, config_max_bytes);
    std::string out;
    // A comment is handled separately, so that a stray quote in it cannot shift the quotes of the attributes that follow.
    for (bool comment = false; !xml.empty(); comment = !comment) {
        std::string_view const part = xml.substr(0, xml.find(comment ? "-->" : "<!--"));
        std::string const redacted = markup(part);
        out += comment && part.size() > 4 ? "<!--" + text(redacted.substr(4)) : redacted;
        xml.remove_prefix(part.size());
    }
    return out;
}

std::string Redactor::markup(std::string_view xml) {
    std::string out;
    std::size_t copied = 0;
    for (std::size_t open = next_quote_mark(xml, 0); open != std::string_view::npos; open = next_quote_mark(xml, open + 1)) {
        std::string_view const name = attribute_name_before(xml, open);
        std::size_t const close = name.empty() ? std::string_view::npos : xml.find(xml[open], open + 1);
        if (close == std::string_view::npos) continue;
        out += xml.substr(copied, open + 1 - copied);
        out += attribute_value(name, xml.substr(open, close - open), name == "value" && is_secret_parameter(xml, open));
        copied = open = close;
    }
    return out.append(xml.substr(copied));
}

// `written` begins with the opening quote.
std::string Redactor::attribute_value(std::string_view name, std::string_view written, bool secret_parameter) {
    between_work_();
    char const quote = written.front();
    written.remove_prefix(1);
    std::string const value = without_xml_references(written);
    auto known = secret_attributes_.find(name);
    if (known == secret_attributes_.end()) known = secret_attributes_.emplace(name, names_a_secret(name)).first;
    if (!value.empty() && (secret_parameter || known->second)) {  // only in a file that `check` rejects
        remember(value);
        return std::string(redaction_mark);
    }
    std::string const redacted = learn_and_redact(value, name);
    return redacted == value ? std::string(written) : xml_escaped(redacted, "", quote);
}

std::string Redactor::learn_and_redact(std::string_view value, std::string_view attribute) {
    auto spans = find_secrets(value, {true, attribute});
    for (SecretSpan const& span : spans) {
        std::string_view const secret = value.substr(span.at, span.size);
        if (!span.likely && secret.size() < distinctive_secret_size) continue;
        remember(secret);
        // In "password=x,ro" the span includes the next option, because a password may contain a comma.
        if (std::size_t const end = secret.find_first_of(",;&"); end >= 4) remember(secret.substr(0, end));
    }
    return without_spans(value, std::move(spans));
}

void Redactor::remember(std::string_view secret) {
    if (secret != redaction_mark && secrets_.size() < most_remembered_secrets) secrets_.emplace(secret);
}

std::string Redactor::text(std::string_view message) const {
    between_work_();
    auto spans = find_secrets(message);
    for (std::string const& secret : secrets_) {
        for (std::size_t at = message.find(secret); at != std::string_view::npos; at = message.find(secret, at + secret.size())) {
            bool const within_word =
                (at > 0 && is_part_of_a_word(message, at - 1)) || is_part_of_a_word(message, at + secret.size());
            if (!within_word || secret.size() >= distinctive_secret_size) spans.push_back({at, secret.size(), {}});
        }
    }
    return without_spans(message, std::move(spans));
}

std::string Redactor::formatted_text(std::string_view output) const {
    constexpr std::size_t least_size = 4;
    std::string const plain = text(output);
    std::vector<SecretSpan> spans;
    for (std::string const& secret : secrets_) {
        for (std::string const& word : split_blanks(secret)) {
            if (word.size() < least_size) continue;
            for (std::size_t at = 0; (at = plain.find(word.data(), at, least_size)) != std::string::npos; ++at) {
                std::string_view const rest = std::string_view(plain).substr(at);
                auto const size = static_cast<std::size_t>(std::ranges::mismatch(word, rest).in1 - word.begin());
                bool const cut = rest.substr(size).starts_with('~') || rest.substr(size).starts_with("...");
                if (cut || size == word.size()) spans.push_back({at, size, {}});
            }
        }
    }
    return without_spans(plain, std::move(spans));
}

std::string Redactor::json(std::string_view document, bool hides_logs) const {
    std::string out;
    std::string_view member;
    std::size_t copied = 0;
    for (std::size_t open = document.find('"'); open != std::string_view::npos;) {
        std::size_t close = open + 1;
        while (close < document.size() && document[close] != '"') close += document[close] == '\\' ? 2 : 1;
        close = std::min(close, document.size());
        std::string_view const escaped = document.substr(open + 1, close - open - 1);
        if (document.substr(close).starts_with("\":")) {
            member = escaped;
        } else if (is_free_text(member, escaped)) {
            std::string const value = without_json_escapes(escaped), redacted = text(hides_logs ? without_log_quote(value) : value);
            if (redacted != value) {
                out.append(document.substr(copied, open + 1 - copied)).append(with_json_escapes(redacted));
                copied = close;
            }
        }
        open = document.find('"', close + 1);
    }
    return out.append(document.substr(copied));
}

}  // namespace clusterd
