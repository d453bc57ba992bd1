// See encoding.hpp.
#include "config/text/encoding.hpp"

#include "config/builder/problems.hpp"
#include "config/text/characters.hpp"

#include <iconv.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

namespace clusterd {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";

DecodedText undecodable(std::string_view decoded_so_far, std::string message) {
    int const line = 1 + static_cast<int>(std::count(decoded_so_far.begin(), decoded_so_far.end(), '\n'));
    return {{}, Problem{line, false, std::move(message)}};
}

// Windows saves its own supersets under these names. The strict Shift_JIS would also turn every backslash into a yen sign.
std::string iconv_name(std::string_view declared) {
    std::string name = ascii_lower(declared);
    if (name == "shift_jis" || name == "shift-jis" || name == "sjis") return "CP932";
    if (name == "gb2312") return "GBK";
    if (name == "euc-kr" || name == "ks_c_5601-1987") return "CP949";
    if (name == "iso-8859-1" || name == "latin1" || name == "latin-1") return "CP1252";
    return name;
}

DecodedText converted_to_utf8(std::string_view bytes, std::string_view encoding) {
    iconv_t converter = iconv_open("UTF-8", iconv_name(encoding).c_str());
    if (reinterpret_cast<std::intptr_t>(converter) == -1)
        return undecodable({}, "the encoding " + quoted(encoding) +
                                   " is not known on this machine; save the file as UTF-8 and declare encoding=\"UTF-8\"");
    std::string source(bytes), text;
    char* in = source.data();
    std::size_t left = source.size();
    bool valid = true;
    while (left > 0 && valid) {
        std::array<char, 4096> buffer{};
        char* out = buffer.data();
        std::size_t space = buffer.size();
        valid = iconv(converter, &in, &left, &out, &space) != static_cast<std::size_t>(-1) || errno == E2BIG;
        text.append(buffer.data(), out);
    }
    iconv_close(converter);
    if (valid) return {std::move(text), {}};
    return undecodable(text, "this line has bytes that are not valid " + std::string(encoding) + "; save the file as UTF-8");
}

// Editors and templates put blank lines and comments before the declaration. They move behind it, so that line numbers stay the
// same.
void move_declaration_to_start(std::string& text) {
    std::size_t const start = text.starts_with(utf8_mark) ? utf8_mark.size() : 0;
    std::size_t begin = text.find_first_not_of(" \t\r\n", start);
    while (begin != std::string::npos && text.compare(begin, 4, "<!--") == 0) {
        std::size_t const close = text.find("-->", begin + 4);
        begin = close == std::string::npos ? close : text.find_first_not_of(" \t\r\n", close + 3);
    }
    if (begin == std::string::npos || begin == start || text.compare(begin, 5, "<?xml") != 0) return;
    std::size_t const end = text.find("?>", begin);
    if (end != std::string::npos) std::rotate(text.data() + start, text.data() + begin, text.data() + end + 2);
}

// The name in the XML declaration, as a part of `text`; empty if there is none.
std::string_view declared_encoding(std::string_view text) {
    if (text.starts_with(utf8_mark)) text.remove_prefix(utf8_mark.size());
    if (!text.starts_with("<?xml")) return {};
    text = text.substr(0, text.find("?>"));
    std::size_t const open = text.find_first_of("\"'", text.find("encoding"));
    if (open == std::string_view::npos) return {};
    std::string_view const name = text.substr(open + 1, text.find(text[open], open + 1) - open - 1);
    // Only these characters, because iconv_open() reads options such as //IGNORE from the name.
    bool const plain = ascii_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == std::string::npos;
    return plain && name.size() <= 40 ? name : std::string_view();
}

bool means_utf8(std::string_view declared) {
    std::string const name = ascii_lower(declared);
    return name.empty() || name == "utf-8" || name == "us-ascii";
}

DecodedText declared_as_utf8(DecodedText decoded) {
    move_declaration_to_start(decoded.text);
    std::string_view const name = declared_encoding(decoded.text);
    if (!means_utf8(name)) decoded.text.replace(static_cast<std::size_t>(name.data() - decoded.text.data()), name.size(), "UTF-8");
    return decoded;
}

std::size_t utf8_characters(std::string_view text) {
    auto const starts_one = [](unsigned char c) { return (c & 0xc0U) != 0x80U; };
    return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), starts_one));
}

// Editors save a file as UTF-8 without changing its declaration, so the bytes have to be weighed against it.
DecodedText decoded_as_declared(std::string const& text, std::string_view declared) {
    std::string const name = ascii_lower(declared);
    bool const cannot_be_true = name.starts_with("utf") || name.starts_with("ucs") || name == "unicode";
    bool const ascii = !first_character(text, CharacterClass::other);
    if (cannot_be_true || ascii || text.starts_with(utf8_mark)) return {text, {}};
    DecodedText converted = converted_to_utf8(text, declared);
    if (!is_utf8(text)) return converted;
    // Real text in a single-byte encoding is practically never valid UTF-8. A few Chinese or Japanese characters can be.
    if (converted.problem || utf8_characters(converted.text) == text.size()) return {text, {}};
    return undecodable({}, "the file declares encoding=" + quoted(declared) +
                               ", but the file's bytes are also valid UTF-8 and give different characters in UTF-8; save the file "
                               "as UTF-8 and declare "
                               "encoding=\"UTF-8\"");
}

}  // namespace

std::string_view wide_encoding(std::string_view bytes) {
    if (bytes.starts_with("\xff\xfe\0\0"sv)) return "UTF-32LE";
    if (bytes.starts_with("\0\0\xfe\xff"sv)) return "UTF-32BE";
    if (bytes.starts_with("\xff\xfe")) return "UTF-16LE";
    if (bytes.starts_with("\xfe\xff")) return "UTF-16BE";
    std::string zeros(bytes.substr(0, 4));
    for (char& c : zeros) c = c == '\0' ? '0' : 'x';
    if (zeros == "x000") return "UTF-32LE";
    if (zeros == "000x") return "UTF-32BE";
    if (zeros == "x0x0") return "UTF-16LE";
    return zeros == "0x0x" ? "UTF-16BE" : "";
}

DecodedText decode_config(std::string_view bytes) {
    if (std::string_view const wide = wide_encoding(bytes); !wide.empty()) {
        DecodedText decoded = converted_to_utf8(bytes, wide);
        if (decoded.text.starts_with(utf8_mark)) decoded.text.erase(0, utf8_mark.size());
        return declared_as_utf8(std::move(decoded));
    }
    std::string text(bytes);
    move_declaration_to_start(text);
    std::string_view const declared = declared_encoding(text);
    if (means_utf8(declared)) return {std::move(text), {}};
    return declared_as_utf8(decoded_as_declared(text, declared));
}

}  // namespace clusterd
