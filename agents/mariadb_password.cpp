// See mariadb_password.hpp.
#include "agents/mariadb_password.hpp"

#include <sodium.h>
#include <boost/uuid/detail/sha1.hpp>

#include <array>

namespace clusterd {
namespace {

// libsodium has no SHA-1. Boost's digest is an array of words before version 1.86, and of bytes since then.
std::string sha1_of(std::string_view text) {
    boost::uuids::detail::sha1 hash;
    hash.process_bytes(text.data(), text.size());
    boost::uuids::detail::sha1::digest_type digest;
    hash.get_digest(digest);
    std::string bytes;
    for (auto const word : digest)
        for (std::size_t i = sizeof word; i-- > 0;) bytes += static_cast<char>((word >> (8 * i)) & 0xff);
    return bytes;
}

std::string native_password_proof(std::string const& nonce, std::string_view password) {
    if (password.empty()) return {};
    std::string proof = sha1_of(password);
    std::string const mask = sha1_of(nonce.substr(0, 20) + sha1_of(proof));
    for (std::size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ mask[i]);
    return proof;
}

using Ed25519Value = std::array<unsigned char, 32>;
using Sha512Digest = std::array<unsigned char, crypto_hash_sha512_BYTES>;

Sha512Digest sha512_of(std::string_view text) {
    Sha512Digest digest{};
    crypto_hash_sha512(digest.data(), reinterpret_cast<unsigned char const*>(text.data()), text.size());
    return digest;
}

Ed25519Value reduced_scalar(Sha512Digest const& number) {
    Ed25519Value scalar{};
    crypto_core_ed25519_scalar_reduce(scalar.data(), number.data());
    return scalar;
}

std::string times_base_point(Ed25519Value const& scalar) {
    Ed25519Value point{};
    if (crypto_scalarmult_ed25519_base_noclamp(point.data(), scalar.data()) != 0) point = {};
    return {point.begin(), point.end()};
}

// A signature as in RFC 8032, section 5.1.6. The private key is the password, of any length, so crypto_sign() cannot be used.
std::string ed25519_proof(std::string const& nonce, std::string_view password) {
    Sha512Digest key = sha512_of(password);
    std::string const prefix(key.begin() + 32, key.end());
    key[0] &= 248;
    key[31] = static_cast<unsigned char>((key[31] & 63) | 64);
    sodium_memzero(&key[32], 32);
    Ed25519Value const secret = reduced_scalar(key);
    Ed25519Value const blinding = reduced_scalar(sha512_of(prefix + nonce));
    std::string const commitment = times_base_point(blinding);
    Ed25519Value const challenge = reduced_scalar(sha512_of(commitment + times_base_point(secret) + nonce));
    Ed25519Value product{};
    Ed25519Value response{};
    crypto_core_ed25519_scalar_mul(product.data(), challenge.data(), secret.data());
    crypto_core_ed25519_scalar_add(response.data(), product.data(), blinding.data());
    return commitment + std::string(response.begin(), response.end());
}

}  // namespace

std::optional<std::string> mariadb_password_proof(MariadbChallenge const& challenge, std::string_view password) {
    if (challenge.plugin == "mysql_native_password") return native_password_proof(challenge.nonce, password);
    if (challenge.plugin == "client_ed25519") return ed25519_proof(challenge.nonce, password);
    return std::nullopt;
}

}  // namespace clusterd
