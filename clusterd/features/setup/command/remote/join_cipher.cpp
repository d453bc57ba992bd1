#include "clusterd/features/setup/command/remote/join_cipher.hpp"

#include "clusterd/core/model/text.hpp"

#include <sodium.h>

#include <cstdlib>
#include <vector>

namespace clusterd::tool::setup {
namespace {

constexpr std::string_view join_hello_prefix = "clusterd join 1 ";

std::optional<std::vector<std::uint8_t>> bytes_of_hex(std::string_view text) {
    std::vector<std::uint8_t> bytes(text.size() / 2 + 1);
    std::size_t size = 0;
    if (text.empty() || sodium_hex2bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, nullptr) != 0)
        return {};
    bytes.resize(size);
    return bytes;
}

std::uint8_t const* as_unsigned(std::string_view text) {
    return reinterpret_cast<std::uint8_t const*>(text.data());
}

std::array<std::uint8_t, crypto_secretbox_NONCEBYTES> nonce_of_line(std::uint64_t number) {
    std::array<std::uint8_t, crypto_secretbox_NONCEBYTES> nonce{};
    for (std::size_t index = 0; index < sizeof number; ++index) nonce[index] = static_cast<std::uint8_t>(number >> (8 * index));
    return nonce;
}

void start_sodium() {
    if (sodium_init() < 0) std::abort();
}

}  // namespace

std::string new_join_code() {
    start_sodium();
    std::string code;
    for (int group = 0; group < 4; ++group) {
        std::array<std::uint8_t, 4> bytes{};
        randombytes_buf(bytes.data(), bytes.size());
        code += (code.empty() ? "" : "-") + hex_text(bytes);
    }
    return code;
}

bool is_join_code(std::string_view text) {
    for (std::size_t index = 0; index < text.size(); ++index) {
        std::string_view const allowed = index % 9 == 8 ? "-" : "0123456789abcdef";
        if (allowed.find(text[index]) == std::string_view::npos) return false;
    }
    return text.size() == 35;
}

JoinCipher::JoinCipher(Side side) : side_(side) {
    start_sodium();
    crypto_kx_keypair(public_key_.data(), secret_key_.data());
    // Nothing can be opened before the hello.
    randombytes_buf(sending_key_.data(), sending_key_.size());
    randombytes_buf(receiving_key_.data(), receiving_key_.size());
}

std::string JoinCipher::hello() const {
    return std::string(join_hello_prefix) + hex_text(public_key_);
}

bool JoinCipher::accept_hello(std::string_view line, std::string_view code) {
    if (!line.starts_with(join_hello_prefix) || !is_join_code(code)) return false;
    auto const other = bytes_of_hex(line.substr(join_hello_prefix.size()));
    if (!other || other->size() != crypto_kx_PUBLICKEYBYTES) return false;
    Bytes receiving{};
    Bytes sending{};
    auto const exchange = side_ == Side::setup ? crypto_kx_server_session_keys : crypto_kx_client_session_keys;
    if (exchange(receiving.data(), sending.data(), public_key_.data(), secret_key_.data(), other->data()) != 0) return false;
    crypto_generichash(receiving_key_.data(), receiving_key_.size(), receiving.data(), receiving.size(), as_unsigned(code),
                       code.size());
    crypto_generichash(sending_key_.data(), sending_key_.size(), sending.data(), sending.size(), as_unsigned(code), code.size());
    return true;
}

std::string JoinCipher::seal(std::string_view line) {
    std::vector<std::uint8_t> sealed(line.size() + crypto_secretbox_MACBYTES);
    crypto_secretbox_easy(sealed.data(), as_unsigned(line), line.size(), nonce_of_line(sent_++).data(), sending_key_.data());
    return hex_text(sealed);
}

std::optional<std::string> JoinCipher::open(std::string_view sealed) {
    auto const bytes = bytes_of_hex(sealed);
    if (!bytes || bytes->size() < crypto_secretbox_MACBYTES) return std::nullopt;
    std::string line(bytes->size() - crypto_secretbox_MACBYTES, '\0');
    auto* const plain = reinterpret_cast<std::uint8_t*>(line.data());
    if (crypto_secretbox_open_easy(plain, bytes->data(), bytes->size(), nonce_of_line(received_).data(), receiving_key_.data()) !=
        0)
        return std::nullopt;
    ++received_;
    return line;
}

}  // namespace clusterd::tool::setup
