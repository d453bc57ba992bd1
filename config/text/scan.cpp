// See scan.hpp. One pass, a stack of at most config_max_depth names.
#include "config/text/scan.hpp"

#include "config/text/characters.hpp"
#include "config/builder/problems.hpp"
#include "config/text/scan_advice.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>

namespace clusterd {

namespace {

bool blank(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}
bool name_start(char c) {
    return std::isalpha(static_cast<unsigned char>(c)) != 0 || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}
bool name_char(char c) {
    return name_start(c) || std::isdigit(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.' || c == ':';
}

// "lt", "#x41": one of XML's own five, or a character that XML allows. The dot of &...; and & are already off.
bool reference_allowed(std::string_view name) {
    for (std::string_view known : {"lt", "gt", "amp", "quot", "apos"}) {
        if (name == known) return true;
    }
    if (name.size() < 2 || name[0] != '#') return false;
    bool const hex = name[1] == 'x';
    std::string_view const number = name.substr(hex ? 2 : 1);
    std::uint32_t code = 0;
    auto const [end, ec] = std::from_chars(number.data(), number.data() + number.size(), code, hex ? 16 : 10);
    if (ec != std::errc{} || number.empty() || end != number.data() + number.size()) return false;
    if (code < 0x20) return code == 9 || code == 10 || code == 13;
    return code != 0x7f && (code < 0xd800 || code > 0xdfff) && (code < 0xfffe || (code > 0xffff && code <= 0x10ffff));
}

class Scan {
public:
    explicit Scan(std::string_view xml) : xml_(xml) {}

    std::optional<Problem> run() {
        if (xml_.size() > config_max_bytes) {
            return Problem{1, false,
                           "the file has " + std::to_string(xml_.size()) + " bytes; the limit is " + std::to_string(config_max_bytes) +
                               " bytes"};
        }
        if (!check_characters()) return problem_;
        if (starts("\xef\xbb\xbf")) skip(3);
        if (starts("<?xml") && at_ + 5 < xml_.size() && blank(xml_[at_ + 5]) && !declaration()) return problem_;
        while (at_ < xml_.size() && !problem_) {
            if (xml_[at_] == '<')
                markup();
            else if (blank(xml_[at_]))
                skip(1);
            else if (auto const comment = starts_text() ? foreign_comment(xml_.substr(at_)) : std::nullopt)
                fail(*comment);
            else if (open_.empty())
                fail("text outside of <cluster> is not allowed");
            else if (xml_[at_] == '&')
                reference();
            else
                skip(1);
        }
        if (problem_) return problem_;
        if (!open_.empty())
            fail("<" + std::string(open_.back().name) + "> of line " + std::to_string(open_.back().line) + " is never closed");
        else if (elements_ == 0)
            fail("the file has no XML element; a configuration has the form <cluster name=\"...\"> ... </cluster>");
        return problem_;
    }

private:
    struct Open {
        std::string_view name;
        int line;
    };

    bool starts(std::string_view what) const { return xml_.substr(at_, what.size()) == what; }
    void skip(std::size_t n) {
        for (; n > 0 && at_ < xml_.size(); --n) line_ += xml_[at_++] == '\n';
    }
    void skip_blanks() {
        while (at_ < xml_.size() && blank(xml_[at_])) skip(1);
    }
    bool fail(std::string message) {
        if (!problem_) problem_ = Problem{line_, false, std::move(message)};
        return false;
    }

    // Nothing but spaces lies between this character and the last tag or the start of the line.
    bool starts_text() const {
        std::size_t const before = xml_.substr(0, at_).find_last_not_of(" \t");
        return before == std::string_view::npos || xml_[before] == '>' || xml_[before] == '\n';
    }
    // This is the usual case: lower-case ASCII letters and hyphens, up to the end of the name.
    bool starts_plain_name() const {
        std::size_t end = at_;
        while (end < xml_.size() && ((xml_[end] >= 'a' && xml_[end] <= 'z') || xml_[end] == '-')) ++end;
        return end < xml_.size() && (xml_[end] == '=' || xml_[end] == ' ' || xml_[end] == '>');
    }
    bool fail_at_odd_character(std::string_view tag) {
        if (starts_plain_name()) return false;
        auto const odd = odd_character_in_tag(xml_.substr(at_, 256));
        if (odd) fail((tag.empty() ? "a tag " : "the tag <" + std::string(tag) + "> ") + *odd);
        return odd.has_value();
    }

    bool check_characters() {
        int line = 1;
        for (std::size_t i = 0; i < xml_.size();) {
            auto const c = static_cast<unsigned char>(xml_[i]);
            std::size_t const length = c < 0x80 ? 1 : character_at(xml_, i).bytes;
            if (c == 0)
                problem_ = Problem{line, false, "this line contains a NUL byte; a configuration must be a text file"};
            else if ((c < ' ' && !blank(xml_[i])) || c == 0x7f)
                problem_ = Problem{line, false, "this line contains a control character (" + std::to_string(c) + "); delete it"};
            else if (c >= 0x80 && length == 1)
                problem_ = Problem{line, false, "this line contains bytes that aren't UTF-8; save the file as UTF-8"};
            if (problem_) return false;
            line += c == '\n';
            i += length;
        }
        return true;
    }

    // Moves behind `end`.
    bool skip_to(std::string_view end, char const* what) {
        std::size_t const found = xml_.find(end, at_);
        if (found == std::string_view::npos) return fail(std::string(what) + " isn't closed; add " + std::string(end));
        skip(found + end.size() - at_);
        return true;
    }

    bool declaration() {
        std::size_t const begin = at_;
        if (!skip_to("?>", "<?xml")) return false;
        std::string text(xml_.substr(begin, at_ - begin));
        std::transform(text.begin(), text.end(), text.begin(),
                       [](char c) { return c == '\'' ? '"' : static_cast<char>(std::tolower(static_cast<unsigned char>(c))); });
        std::size_t const encoding = text.find("encoding");
        if (encoding == std::string::npos || text.find("\"utf-8\"", encoding) != std::string::npos ||
            text.find("\"us-ascii\"", encoding) != std::string::npos)
            return true;
        return fail("the file declares an encoding other than UTF-8; save the file as UTF-8");
    }

    void markup() {
        if (starts("<!--")) {
            skip(4);
            skip_to("-->", "a comment");
        } else if (starts("<![CDATA[")) {
            fail("CDATA is not supported; put values in attributes");
        } else if (starts("<!")) {
            if (auto const odd = odd_character_in_tag(xml_.substr(at_ + 1, 8))) fail("the start of a comment " + *odd);
            fail("DOCTYPE and entity declarations are not supported; remove the declarations");
        } else if (starts("<?")) {
            fail("processing instructions (<? ... ?>) are not supported; <?xml ...?> is allowed only at the very start of the file");
        } else if (starts("</")) {
            end_tag();
        } else {
            start_tag();
        }
    }

    std::string_view name(std::string_view tag = {}) {
        std::size_t const begin = at_;
        if (fail_at_odd_character(tag)) return {};
        if (at_ < xml_.size() && name_start(xml_[at_])) {
            while (at_ < xml_.size() && name_char(xml_[at_])) skip(1);
        }
        if (at_ == begin)
            fail("a name was expected here; write &lt; for the character <");
        else if (at_ - begin > 128)
            fail("an element or attribute name is longer than 128 bytes");
        return xml_.substr(begin, at_ - begin);
    }

    void end_tag() {
        skip(2);
        std::string_view const closed = name();
        skip_blanks();
        if (problem_) return;
        if (at_ == xml_.size() || xml_[at_] != '>')
            fail("</" + std::string(closed) + " isn't closed; add >");
        else if (open_.empty())
            fail("</" + std::string(closed) + "> has no matching start tag");
        else if (open_.back().name != closed) {
            fail("</" + std::string(closed) + "> is not allowed here; <" + std::string(open_.back().name) + "> of line " +
                 std::to_string(open_.back().line) + " must be closed first");
        } else {
            open_.pop_back();
        }
        skip(1);
    }

    void start_tag() {
        int const line = line_;
        skip(1);
        std::string_view const opened = name();
        if (problem_) return;
        if (open_.empty() && elements_ > 0)
            fail("there is a second root element <" + std::string(opened) + ">; a file must contain exactly one <cluster>");
        if (++elements_ > config_max_elements) fail("the file has more than " + std::to_string(config_max_elements) + " elements");
        if (open_.size() + 1 > static_cast<std::size_t>(config_max_depth))
            fail("elements are nested more than " + std::to_string(config_max_depth) + " deep");
        seen_.clear();
        while (!problem_) {
            bool const apart = at_ < xml_.size() && blank(xml_[at_]);
            skip_blanks();
            if (at_ == xml_.size())
                fail("<" + std::string(opened) + " isn't closed; add >");
            else if (xml_[at_] == '>') {
                skip(1);
                open_.push_back({opened, line});
                return;
            } else if (starts("/>"))
                return skip(2);
            else if (fail_at_odd_character(opened))
                return;
            else if (!apart)
                fail("<" + std::string(opened) + ">: a space was expected before the next attribute");
            else
                attribute(opened, seen_);
        }
    }

    void attribute(std::string_view of, std::vector<std::string_view>& seen) {
        std::string_view const attribute_name = name(of);
        if (problem_) return;
        auto const what = [&] { return "<" + std::string(of) + ">: attribute '" + std::string(attribute_name) + "'"; };
        if (std::find(seen.begin(), seen.end(), attribute_name) != seen.end()) {
            fail(what() + " is given twice");
            return;
        }
        if (seen.size() == config_max_attributes) {
            fail("<" + std::string(of) + "> has more than " + std::to_string(config_max_attributes) + " attributes");
            return;
        }
        seen.push_back(attribute_name);
        skip_blanks();
        if (at_ < xml_.size() && xml_[at_] == '=')
            skip(1);
        else
            fail(what() + " has no value; write " + std::string(attribute_name) + "=\"...\"");
        skip_blanks();
        char const quote = at_ < xml_.size() ? xml_[at_] : '\0';
        if (quote != '"' && quote != '\'' && !fail_at_odd_character(of)) fail(what() + ": the value must be in quotes");
        skip(1);
        std::size_t const begin = at_;
        int const line = line_;
        while (!problem_) {
            if (at_ == xml_.size() || xml_[at_] == '<') {
                line_ = line;  // the line where the quote was opened is the one to look at
                if (auto const odd = typographic_closing_quote(xml_.substr(begin, at_ - begin))) fail(what() + " " + *odd);
                fail(what() +
                     (at_ == xml_.size() ? " has a quote that isn't closed" : " contains < (write &lt;), or the value's quote isn't closed"));
            } else if (at_ - begin > config_max_attribute) {
                fail(what() + " has more than " + std::to_string(config_max_attribute) + " bytes");
            } else if (xml_[at_] == quote) {
                return end_of_value(what, xml_.substr(begin, at_ - begin));
            } else if (xml_[at_] == '&') {
                reference();
            } else {
                skip(1);
            }
        }
    }

    template <class Describe>
    void end_of_value(Describe const& what, std::string_view value) {
        bool const double_quote = xml_[at_] == '"';
        skip(1);
        if (starts("/>") || starts(">") || !ended_by_inner_quote(value, xml_.substr(at_, config_max_attribute))) return;
        if (auto const odd = typographic_closing_quote(value)) fail(what() + " " + *odd);
        if (fail_at_odd_character({})) return;
        fail(what() + (double_quote ? ": a \" inside the value ends the value too early; inside the value, write ' or &quot; instead" : ": a ' inside the value ends the value too early; inside the value, write \" or &apos; instead") +
             (value.ends_with('\\') ? " (a backslash does not escape a quote in XML)" : value.ends_with('=') ? ", or add the missing closing quote" : ""));
    }

    void reference() {
        std::string_view const rest = xml_.substr(at_ + 1, 12);
        std::size_t const end = rest.find(';');
        if (end == std::string_view::npos || !reference_allowed(rest.substr(0, end))) {
            fail(
                "the character & is allowed only in &lt; &gt; &amp; &quot; &apos; or a numeric character reference; write &amp; for the character itself");
            return;
        }
        skip(end + 2);
    }

    std::string_view xml_;
    std::size_t at_ = 0;
    int line_ = 1;
    std::size_t elements_ = 0;
    std::vector<Open> open_;
    std::vector<std::string_view> seen_;  // The attributes of the current tag.
    std::optional<Problem> problem_;
};

}  // namespace

std::optional<Problem> scan_xml(std::string_view xml) {
    return Scan(xml).run();
}

}  // namespace clusterd
