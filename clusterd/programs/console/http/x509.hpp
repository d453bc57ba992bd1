// Makes the certificates of the console and of the witness. The functions throw std::runtime_error.
#pragma once

#include <openssl/x509v3.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace clusterd::console::x509 {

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

void expect_success(bool success);
// `addresses` are IP addresses and host names.
Extensions server_extensions(std::vector<std::string> const& addresses);
// Without an issuer, the certificate is signed with its own key. Without `days`, it is valid at all times.
KeyAndCertificate new_certificate(std::string const& name, Extensions const& extensions, KeyAndCertificate const* issuer,
                                  int days = 0);
// The certificate or the key may be null.
void write_pem(std::string const& path, X509* certificate, EVP_PKEY* key);

}  // namespace clusterd::console::x509
