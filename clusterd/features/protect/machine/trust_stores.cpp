#include "clusterd/features/protect/machine/trust_stores.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/wire/machine_facts.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>

#include <sodium.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

struct TrustStore {
    char const* name;
    char const* path;
    Texts libraries;
    char const* command;
};

std::array<TrustStore, 2> known_trust_stores() {
    return {{{"system",
              trust_store_paths[0],
              {"*/libssl.so*", "*/libgnutls.so*"},
              "copy its file from /usr/local/share/ca-certificates, and run update-ca-certificates"},
             {"java", trust_store_paths[1], {"*/libjvm.so"}, "run 'keytool -importcert -cacerts -alias NAME -file FILE'"}}};
}

std::string part_name_of(TrustStore const& store, std::string const& certificate) {
    return fmt::format("{}{}:{}", certificate_prefix, store.name, machine::digest_of(certificate).substr(0, 12));
}

std::string from_pem_body(std::string_view body) {
    std::string bytes(body.size(), '\0');
    std::size_t size = 0;
    int const result = sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), body.data(), body.size(),
                                         " \r\n", &size, nullptr, sodium_base64_VARIANT_ORIGINAL);
    bytes.resize(result == 0 ? size : 0);
    return bytes;
}

std::size_t byte_in(std::string_view bytes, std::size_t place) {
    return place < bytes.size() ? static_cast<unsigned char>(bytes[place]) : 0;
}

}  // namespace

Names certificates_in(std::string_view store) {
    constexpr std::string_view begin = "-----BEGIN CERTIFICATE-----", sequence = "\x30\x82";
    store = store.substr(0, machine::longest_text);
    Names found;
    for (std::size_t place = store.find(begin); place != std::string_view::npos; place = store.find(begin, place)) {
        place += begin.size();
        found.insert(from_pem_body(store.substr(place, store.find('-', place) - place)));
    }
    // A certificate is a sequence whose first element is a sequence too, and has the version.
    for (std::size_t place = store.find(sequence); place != std::string_view::npos; place = store.find(sequence, place)) {
        std::string_view const rest = store.substr(place);
        std::size_t const size = 4 + byte_in(rest, 2) * 256 + byte_in(rest, 3), inner = byte_in(rest, 5);
        bool const is_certificate = size <= rest.size() && byte_in(rest, 4) == 0x30 && (inner == 0x81 || inner == 0x82) &&
                                    (byte_in(rest, 6 + inner - 0x80) == 0xa0 || byte_in(rest, 6 + inner - 0x80) == 2);
        if (is_certificate) found.emplace(rest.substr(0, size));
        place += is_certificate ? size : 1;
    }
    found.erase("");
    return found;
}

// The issuer's name comes first.
std::string common_name_of(std::string_view certificate) {
    constexpr std::string_view common_name = "\x06\x03\x55\x04\x03";
    std::size_t const first = certificate.find(common_name);
    if (first == std::string_view::npos) return {};
    std::size_t const second = certificate.find(common_name, first + 1);
    std::size_t const length_place = (second == std::string_view::npos ? first : second) + common_name.size() + 1;
    if (length_place >= certificate.size()) return {};
    std::string name(certificate.substr(length_place + 1, std::min<std::size_t>(byte_in(certificate, length_place), 64)));
    std::ranges::replace_if(name, [](unsigned char letter) { return letter < ' ' || letter > '~'; }, '?');
    return name;
}

std::vector<AddedCertificate> added_certificates(Names const& programs) {
    constexpr std::size_t most_added = 20;
    std::vector<AddedCertificate> added;
    Names known;
    for (std::string const& file : machine::paths_matching("/usr/share/ca-certificates/mozilla/*.crt"))
        known.merge(certificates_in(machine::text_of_file(file)));
    if (known.empty()) return added;
    for (TrustStore const& store : known_trust_stores()) {
        if (std::ranges::none_of(programs, [&store](std::string const& path) { return matches_any(store.libraries, path); }))
            continue;
        // update-ca-certificates fills both stores, so a certificate is named once.
        for (std::string const& certificate : certificates_in(machine::text_of_file(store.path)))
            if (known.insert(certificate).second && added.size() < most_added)
                added.push_back({part_name_of(store, certificate),
                                 fmt::format("the certificate \"{}\" in {}", common_name_of(certificate), store.path),
                                 store.command});
    }
    return added;
}

Names trusted_certificates() {
    Names names;
    for (TrustStore const& store : known_trust_stores())
        for (std::string const& certificate : certificates_in(machine::text_of_file(store.path)))
            names.insert(part_name_of(store, certificate));
    return names;
}

}  // namespace clusterd::applications
