#include "resources/replication/mariadb/backup_channel.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <netinet/in.h>
#include <poll.h>
#include <cstring>
#include <vector>

namespace clusterd::mariadb {
namespace {

constexpr Duration channel_silence_limit = std::chrono::seconds(10);
constexpr Duration channel_poll_interval = std::chrono::milliseconds(20);
constexpr std::size_t frame_overhead = crypto_secretstream_xchacha20poly1305_ABYTES;

using StreamKey = std::array<unsigned char, crypto_kx_SESSIONKEYBYTES>;
using StreamHeader = std::array<unsigned char, crypto_secretstream_xchacha20poly1305_HEADERBYTES>;

Result<StreamKey> agree_on_key(ChannelKeys const& own, std::string const& peer_text, bool sending) {
    std::array<unsigned char, crypto_kx_PUBLICKEYBYTES> peer{};
    StreamKey incoming{};
    StreamKey outgoing{};
    auto* const derive = sending ? crypto_kx_client_session_keys : crypto_kx_server_session_keys;
    if (peer_text.size() != 2 * peer.size() ||
        sodium_hex2bin(peer.data(), peer.size(), peer_text.data(), peer_text.size(), nullptr, nullptr, nullptr) != 0 ||
        derive(incoming.data(), outgoing.data(), own.public_key.data(), own.secret_key.data(), peer.data()) != 0)
        return Error{"the other node has reported an invalid key for the transfer"};
    return sending ? outgoing : incoming;
}

// The port is at the same place in the addresses of both families.
void clear_port(sockaddr_storage& address) {
    std::memset(reinterpret_cast<char*>(&address) + offsetof(sockaddr_in, sin_port), 0, sizeof(in_port_t));
}

Result<UniqueFd> bound_socket(Endpoint const& own) {
    if (!own.broken.empty()) return Error{own.broken};
    UniqueFd bound(socket(own.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    int const yes = 1;
    if (!bound || setsockopt(bound.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(bound.get(), reinterpret_cast<sockaddr const*>(&own.address), own.size) != 0)
        return Error{"cannot use the address " + own.where + ": " + std::strerror(errno)};
    return bound;
}

Error transfer_error() {
    return Error{std::string("the transfer failed: ") + std::strerror(errno)};
}

}  // namespace

ChannelKeys::ChannelKeys() {
    if (sodium_init() >= 0) crypto_kx_keypair(public_key.data(), secret_key.data());
}

std::string ChannelKeys::public_text() const {
    std::array<char, 2 * crypto_kx_PUBLICKEYBYTES + 1> text{};
    return sodium_bin2hex(text.data(), text.size(), public_key.data(), public_key.size());
}

Result<Done> BackupChannel::listen() {
    auto bound = bound_socket(endpoint(route_.own_address, route_.port));
    if (!bound) return bound.failure();
    listener_ = std::move(*bound);
    if (::listen(listener_.get(), SOMAXCONN) != 0) return transfer_error();
    return Done{};
}

Result<Done> BackupChannel::accept(ChannelKeys const& own, std::string const& sender_key) {
    auto const key = agree_on_key(own, sender_key, false);
    if (!key) return key.failure();
    Endpoint peer = endpoint(route_.peer_address, route_.port);
    clear_port(peer.address);
    for (Instant const end = boot_now() + channel_silence_limit; boot_now() < end && await(listener_.get(), POLLIN);
         socket_.reset()) {
        sockaddr_storage from{};
        socklen_t size = sizeof from;
        socket_.reset(accept4(listener_.get(), reinterpret_cast<sockaddr*>(&from), &size, SOCK_CLOEXEC | SOCK_NONBLOCK));
        clear_port(from);
        if (!socket_ || std::memcmp(&from, &peer.address, peer.size) != 0) continue;
        // A database client on the peer sends nothing, because it waits for a greeting.
        if (!wait_for(socket_.get(), POLLIN, boot_now() + std::chrono::seconds(1))) continue;
        StreamHeader header{};
        if (!read_exactly(header.data(), header.size()) ||
            crypto_secretstream_xchacha20poly1305_init_pull(&stream_, header.data(), key->data()) != 0 || !receive())
            continue;
        listener_.reset();
        return Done{};
    }
    return Error{"that node did not connect to " + endpoint(route_.own_address, route_.port).where + "; check the firewall"};
}

Result<BackupChannel::Frame> BackupChannel::receive() {
    constexpr char const* damaged = "the data was changed on its way";
    std::uint32_t length = 0;
    if (auto const got = read_exactly(&length, sizeof length); !got) return got.failure();
    if (ntohl(length) > max_frame) return Error{damaged};
    Frame frame{std::string(ntohl(length), '\0')};
    std::vector<unsigned char> cipher(frame.bytes.size() + frame_overhead);
    if (auto const got = read_exactly(cipher.data(), cipher.size()); !got) return got.failure();
    unsigned char tag = 0;
    if (crypto_secretstream_xchacha20poly1305_pull(&stream_, reinterpret_cast<unsigned char*>(frame.bytes.data()), nullptr, &tag,
                                                   cipher.data(), cipher.size(), nullptr, 0) != 0)
        return Error{damaged};
    frame.last = tag == crypto_secretstream_xchacha20poly1305_tag_final();
    return frame;
}

// The first frame is empty, and only proves the key.
Result<Done> BackupChannel::connect(ChannelKeys const& own, std::string const& receiver_key) {
    auto const key = agree_on_key(own, receiver_key, true);
    if (!key) return key.failure();
    Endpoint source = endpoint(route_.own_address, route_.port);
    clear_port(source.address);
    auto bound = bound_socket(source);
    if (!bound) return bound.failure();
    socket_ = std::move(*bound);
    Endpoint const peer = endpoint(route_.peer_address, route_.port);
    if (::connect(socket_.get(), reinterpret_cast<sockaddr const*>(&peer.address), peer.size) != 0 && errno != EINPROGRESS)
        return transfer_error();
    StreamHeader header{};
    crypto_secretstream_xchacha20poly1305_init_push(&stream_, header.data(), key->data());
    auto written = write_exactly(header.data(), header.size());
    return written ? send("") : written;
}

Result<Done> BackupChannel::send(std::string_view bytes, bool last) {
    std::uint32_t const length = htonl(static_cast<std::uint32_t>(bytes.size()));
    std::vector<unsigned char> frame(sizeof length + bytes.size() + frame_overhead);
    std::memcpy(frame.data(), &length, sizeof length);
    unsigned char const tag =
        last ? crypto_secretstream_xchacha20poly1305_tag_final() : crypto_secretstream_xchacha20poly1305_tag_message();
    crypto_secretstream_xchacha20poly1305_push(&stream_, frame.data() + sizeof length, nullptr,
                                               reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(), nullptr, 0, tag);
    return write_exactly(frame.data(), frame.size());
}

Result<Done> BackupChannel::await(int fd, short event) const {
    for (Instant const end = boot_now() + channel_silence_limit; !cancelled_();) {
        if (wait_for(fd, event, boot_now() + channel_poll_interval)) return Done{};
        if (boot_now() >= end) return Error{"the transfer made no progress for 10s"};
    }
    return Error{"the transfer was cancelled"};
}

Result<Done> BackupChannel::read_exactly(void* bytes, std::size_t size) const {
    for (std::size_t done = 0; done < size;) {
        if (auto ready = await(socket_.get(), POLLIN); !ready) return ready;
        ssize_t const count = recv(socket_.get(), static_cast<char*>(bytes) + done, size - done, 0);
        if (count == 0) return Error{"the transfer ended early"};
        if (count < 0 && errno != EAGAIN && errno != EINTR) return transfer_error();
        if (count > 0) done += static_cast<std::size_t>(count);
    }
    return Done{};
}

Result<Done> BackupChannel::write_exactly(void const* bytes, std::size_t size) const {
    for (std::size_t done = 0; done < size;) {
        if (auto ready = await(socket_.get(), POLLOUT); !ready) return ready;
        ssize_t const count = ::send(socket_.get(), static_cast<char const*>(bytes) + done, size - done, MSG_NOSIGNAL);
        if (count < 0 && errno != EAGAIN && errno != EINTR) return transfer_error();
        if (count > 0) done += static_cast<std::size_t>(count);
    }
    return Done{};
}

}  // namespace clusterd::mariadb
