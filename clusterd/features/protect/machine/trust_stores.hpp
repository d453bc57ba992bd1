// Finds the certificates that an administrator has added to a machine's trust stores. It blocks, unless a function is marked as
// pure.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

#include <array>

namespace clusterd::applications {

inline constexpr std::array<char const*, 2> trust_store_paths{"/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs/java/cacerts"};

// The certificates of a PEM bundle or an unencrypted Java keystore, in DER. Only the first 1 MiB is read. Pure.
Names certificates_in(std::string_view store);

// The common name of its subject, or an empty text. Pure.
std::string common_name_of(std::string_view certificate);

// Those in the stores that these programs and libraries use, except the distribution's own.
std::vector<AddedCertificate> added_certificates(Names const& programs);

// The names of all certificates in the stores, as in AddedCertificate.
Names trusted_certificates();

}  // namespace clusterd::applications
