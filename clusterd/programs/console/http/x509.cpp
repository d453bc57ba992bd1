#include "clusterd/programs/console/http/x509.hpp"

#include "clusterd/platform/os/files.hpp"
#include "config/text/values.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <stdexcept>

namespace clusterd::console::x509 {

void expect_success(bool success) {
    if (success) return;
    char const* const cause = ERR_reason_error_string(ERR_get_error());
    throw std::runtime_error(std::string("OpenSSL cannot create a certificate: ") + (cause != nullptr ? cause : "no cause"));
}

KeyAndCertificate new_certificate(std::string const& name, Extensions const& extensions, KeyAndCertificate const* issuer,
                                  int days) {
    KeyAndCertificate made{Owned<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")), Owned<X509>(X509_new())};
    expect_success(made.key && made.certificate);
    KeyAndCertificate const& signer = issuer != nullptr ? *issuer : made;
    X509* const certificate = made.certificate.get();
    std::uint64_t serial = 0;
    randombytes_buf(&serial, sizeof serial);
    expect_success(X509_set_version(certificate, X509_VERSION_3) == 1);
    expect_success(ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1U) == 1);
    if (days > 0) {
        expect_success(X509_time_adj_ex(X509_getm_notBefore(certificate), -1, 0, nullptr) != nullptr);
        expect_success(X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr);
    } else {
        expect_success(ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1);
        expect_success(ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1);
    }
    expect_success(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, MBSTRING_ASC,
                                              reinterpret_cast<unsigned char const*>(name.c_str()), -1, -1, 0) == 1);
    expect_success(X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get())) == 1);
    expect_success(X509_set_pubkey(certificate, made.key.get()) == 1);
    X509V3_CTX context = {};
    X509V3_set_ctx(&context, signer.certificate.get(), certificate, nullptr, nullptr, 0);
    for (auto const& [kind, value] : extensions) {
        Owned<X509_EXTENSION> const extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
        expect_success(extension && X509_add_ext(certificate, extension.get(), -1) == 1);
    }
    expect_success(X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0);
    return made;
}

void write_pem(std::string const& path, X509* certificate, EVP_PKEY* key) {
    Owned<BIO> const buffer(BIO_new(BIO_s_mem()));
    expect_success(buffer && (certificate == nullptr || PEM_write_bio_X509(buffer.get(), certificate) == 1));
    expect_success(key == nullptr || PEM_write_bio_PrivateKey(buffer.get(), key, nullptr, nullptr, 0, nullptr, nullptr) == 1);
    char* text = nullptr;
    long const size = BIO_get_mem_data(buffer.get(), &text);
    auto const written = os::replace_file(path, {text, static_cast<std::size_t>(size)});
    if (!written) throw std::runtime_error(written.error());
}

Extensions server_extensions(std::vector<std::string> const& addresses) {
    std::string names;
    for (std::string const& address : addresses) {
        names += names.empty() ? "" : ",";
        names += (parse_address(address) ? "IP:" : "DNS:") + address;
    }
    return {{NID_basic_constraints, "critical,CA:FALSE"},
            {NID_key_usage, "critical,digitalSignature"},
            {NID_ext_key_usage, "serverAuth"},
            {NID_authority_key_identifier, "keyid"},
            {NID_subject_alt_name, names}};
}

}  // namespace clusterd::console::x509
