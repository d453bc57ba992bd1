#include "clusterd/programs/console/access/node_certificate.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/http/x509.hpp"
#include "config/text/values.hpp"

#include <openssl/pem.h>
#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>
#include <stdexcept>

namespace clusterd::console {
namespace {

constexpr std::string_view own_subject = "clusterd console on ";
constexpr int certificate_days = 820;  // Safari refuses more than 825.
constexpr std::time_t renewal_seconds = 90L * 86400;

x509::KeyAndCertificate read_node_certificate(std::string const& certificate_path, std::string const& key_path) {
    x509::KeyAndCertificate found;
    if (x509::Owned<BIO> const file{BIO_new_file(certificate_path.c_str(), "r")})
        found.certificate.reset(PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr));
    char no_passphrase[] = "";
    if (x509::Owned<BIO> const file{BIO_new_file(key_path.c_str(), "r")})
        found.key.reset(PEM_read_bio_PrivateKey(file.get(), nullptr, nullptr, no_passphrase));
    return found;
}

bool needs_renewal(x509::KeyAndCertificate const& found, std::vector<std::string> const& names) {
    X509* const certificate = found.certificate.get();
    char issuer[80] = "";
    X509_NAME_get_text_by_NID(X509_get_issuer_name(certificate), NID_commonName, issuer, sizeof issuer);
    if (!std::string_view(issuer).starts_with(own_subject)) return false;
    auto const is_covered = [certificate](std::string const& name) {
        return X509_check_ip_asc(certificate, name.c_str(), 0) == 1 ||
               X509_check_host(certificate, name.data(), name.size(), 0, nullptr) == 1;
    };
    std::time_t soon = std::time(nullptr) + renewal_seconds;
    return !found.key || X509_cmp_time(X509_get0_notAfter(certificate), &soon) < 0 || !std::ranges::all_of(names, is_covered);
}

}  // namespace

std::string provide_node_certificate(std::string const& directory, std::vector<std::string> const& names) {
    for (std::string const& name : names)
        if (!parse_address(name) && (name.empty() || host_name_of(name).size() != name.size()))
            throw std::runtime_error("'" + printable_ascii(name) + "' is neither a host name nor an IP address");
    std::string const certificate_path = directory + "/certificate.pem";
    std::string const key_path = directory + "/key.pem";
    auto current = read_node_certificate(certificate_path, key_path);
    if (!current.certificate && (std::filesystem::exists(certificate_path) || std::filesystem::exists(key_path)))
        throw std::runtime_error(certificate_path + " is missing or not in PEM format. Correct it, or remove it and key.pem");
    if (!current.certificate || needs_renewal(current, names)) {
        auto extensions = x509::server_extensions(names);
        std::erase_if(extensions, [](auto const& each) { return each.first == NID_authority_key_identifier; });
        current =
            x509::new_certificate(std::string(own_subject) + names.at(0).substr(0, 40), extensions, nullptr, certificate_days);
        // In this order, the next call repairs an interrupted one.
        std::filesystem::remove(key_path);
        x509::write_pem(certificate_path, current.certificate.get(), nullptr);
        x509::write_pem(key_path, nullptr, current.key.get());
    }
    std::array<std::uint8_t, 32> digest{};
    x509::expect_success(X509_digest(current.certificate.get(), EVP_sha256(), digest.data(), nullptr) == 1);
    return hex_text(digest);
}

}  // namespace clusterd::console
