#include "clusterd/features/data/machine/files/model/pem.hpp"

#include "clusterd/core/model/text.hpp"

#include <sodium.h>

#include <algorithm>

namespace clusterd::files {
namespace {

constexpr std::string_view pem_begin = "-----BEGIN ";

// A DER sequence begins with its own length, which reveals lost lines.
bool is_whole_der(std::string const& base64) {
    std::vector<unsigned char> bytes(base64.size() + 1);
    std::size_t size = 0;
    int const error = sodium_base642bin(bytes.data(), bytes.size(), base64.data(), base64.size(), " \t", &size, nullptr,
                                        sodium_base64_VARIANT_ORIGINAL);
    if (error != 0 || size < 2 || bytes[0] != 0x30) return false;
    if (bytes[1] < 0x80) return size - 2 >= bytes[1];
    std::size_t const header = 2 + (bytes[1] & 0x7fU);
    if (header > std::min<std::size_t>(size, 6)) return false;
    std::size_t length = 0;
    for (std::size_t index = 2; index < header; ++index) length = length << 8U | bytes[index];
    return size - header >= length;
}

// Consumes the block's lines. `label` includes the closing dashes.
bool pop_pem_block(std::string_view label, std::string_view& text) {
    bool const is_der = label == "CERTIFICATE-----" || (label.ends_with("PRIVATE KEY-----") && !label.starts_with("OPENSSH"));
    std::string body;
    while (!text.empty()) {
        std::string_view const line = trim(pop_line(text));
        if (line.starts_with("-----")) {
            bool const is_encrypted = body.starts_with("Proc-Type:");
            return line == "-----END " + std::string(label) && (!is_der || is_encrypted || is_whole_der(body));
        }
        body += line;
    }
    return false;
}

bool has_pem_extension(std::string_view path) {
    auto const extensions = {".pem", ".crt", ".cer", ".cert", ".key"};
    return std::ranges::any_of(extensions, [path](char const* extension) { return path.ends_with(extension); });
}

}  // namespace

PemState pem_state(std::string_view text) {
    PemState state = PemState::none;
    if (text.size() > largest_pem) return state;
    while (!text.empty()) {
        bool const is_cut_in_marker = pem_begin.starts_with(text);
        if (is_cut_in_marker) return PemState::damaged;
        std::string_view const line = trim_end(pop_line(text));
        if (!line.starts_with(pem_begin) || line.starts_with("-----BEGIN PGP")) continue;
        if (!pop_pem_block(line.substr(pem_begin.size()), text)) return PemState::damaged;
        state = PemState::whole;
    }
    return state;
}

bool damages_pem(std::string_view path, std::string_view before, std::string_view after) {
    if (!has_pem_extension(path) && !before.starts_with(pem_begin) && !after.starts_with(pem_begin)) return false;
    PemState const was = pem_state(before), is = pem_state(after);
    if (is == PemState::damaged) return was != PemState::damaged;
    return was == PemState::whole && trim(after).empty();
}

}  // namespace clusterd::files
