#include "clusterd/programs/witness/certificates.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <memory>

namespace clusterd::witness {
namespace {

struct OpensslDeleter {
    void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
    void operator()(X509* certificate) const { X509_free(certificate); }
    void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
    void operator()(BIO* buffer) const { BIO_free(buffer); }
};
template <class Object>
using Owned = std::unique_ptr<Object, OpensslDeleter>;

struct KeyAndCertificate {
    Owned<EVP_PKEY> key;
    Owned<X509> certificate;
};
using Extensions = std::vector<std::pair<int, std::string>>;

void expect_success(bool success) {
    if (success) return;
    char const* const cause = ERR_reason_error_string(ERR_get_error());
    throw Failure{Failure::failed, std::string("OpenSSL cannot create a certificate: ") + (cause != nullptr ? cause : "no cause")};
}

// Without an issuer, the certificate is signed with its own key.
KeyAndCertificate new_certificate(std::string const& name, Extensions const& extensions, KeyAndCertificate const* issuer) {
    KeyAndCertificate made{Owned<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")), Owned<X509>(X509_new())};
    expect_success(made.key && made.certificate);
    KeyAndCertificate const& signer = issuer != nullptr ? *issuer : made;
    X509* const certificate = made.certificate.get();
    std::uint64_t serial = 0;
    randombytes_buf(&serial, sizeof serial);
    expect_success(X509_set_version(certificate, X509_VERSION_3) == 1);
    expect_success(ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1U) == 1);
    // The certificate is valid at all times, so that neither an expiry nor a wrong clock can take a pair's third vote away.
    expect_success(ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1);
    expect_success(ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1);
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
    expect_success(buffer && PEM_write_bio_X509(buffer.get(), certificate) == 1);
    expect_success(key == nullptr || PEM_write_bio_PrivateKey(buffer.get(), key, nullptr, nullptr, 0, nullptr, nullptr) == 1);
    char* text = nullptr;
    long const size = BIO_get_mem_data(buffer.get(), &text);
    must(os::replace_file(path, {text, static_cast<std::size_t>(size)}));
}

KeyAndCertificate authority_in(std::string const& path) {
    if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) {
        Extensions const extensions{{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                    {NID_key_usage, "critical,keyCertSign"},
                                    {NID_subject_key_identifier, "hash"}};
        KeyAndCertificate made = new_certificate("clusterd witness CA " + random_hex(8), extensions, nullptr);
        write_pem(path, made.certificate.get(), made.key.get());
        return made;
    }
    std::string const text = must(os::read_file(path, 64U << 10U));
    Owned<BIO> const buffer(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
    expect_success(buffer != nullptr);
    KeyAndCertificate found;
    found.certificate.reset(PEM_read_bio_X509(buffer.get(), nullptr, nullptr, nullptr));
    found.key.reset(PEM_read_bio_PrivateKey(buffer.get(), nullptr, nullptr, nullptr));
    if (!found.key || !found.certificate) throw Failure{Failure::failed, path + " is damaged. Restore the file from a backup"};
    return found;
}

}  // namespace

bool is_ip_address(std::string const& text) {
    in6_addr ignored = {};
    return inet_pton(AF_INET, text.c_str(), &ignored) == 1 || inet_pton(AF_INET6, text.c_str(), &ignored) == 1;
}

void issue_certificates(std::string const& directory, std::vector<std::string> const& addresses) {
    KeyAndCertificate const authority = authority_in(directory + "/authority.pem");
    write_pem(directory + "/ca.crt", authority.certificate.get(), nullptr);
    std::string names;
    for (std::string const& address : addresses) {
        names += names.empty() ? "" : ",";
        names += (is_ip_address(address) ? "IP:" : "DNS:") + address;
    }
    Extensions const extensions{{NID_basic_constraints, "critical,CA:FALSE"},
                                {NID_key_usage, "critical,digitalSignature"},
                                {NID_ext_key_usage, "serverAuth"},
                                {NID_authority_key_identifier, "keyid"},
                                {NID_subject_alt_name, names}};
    KeyAndCertificate const server = new_certificate("clusterd witness", extensions, &authority);
    write_pem(directory + "/server.pem", server.certificate.get(), server.key.get());
}

}  // namespace clusterd::witness
