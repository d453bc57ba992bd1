// Carries the output of mariadb-backup from the primary's node to the replica's node, encrypted and authenticated.
//
// The replica's server is stopped during a rebuild, so the receiver listens on the server's port, which the firewall already opens
// to the peer. Each side publishes a public key in CopyState::attributes, and the cluster's key authenticates those reports.
// The stream is a libsodium secretstream, with four bytes of length before each frame.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <sodium.h>

#include <array>
#include <functional>
#include <string_view>

namespace clusterd::mariadb {

inline constexpr char const* backup_offer_attribute = "backup-offer";      // The key of a node that can send backups.
inline constexpr char const* backup_request_attribute = "backup-request";  // The replica's key, which is new for each rebuild.
// The same, from a replica that keeps the primary's data still by itself, so that mariadb-backup must take no lock.
inline constexpr char const* unlocked_request_attribute = "unlocked-backup-request";

struct ChannelKeys {
    ChannelKeys();
    std::string public_text() const;

    std::array<unsigned char, crypto_kx_PUBLICKEYBYTES> public_key{};
    std::array<unsigned char, crypto_kx_SECRETKEYBYTES> secret_key{};
};

struct ChannelRoute {
    std::string own_address;
    std::string peer_address;
    int port = 0;
};

// Every call fails after ten seconds without progress, or as soon as `cancelled` returns true.
class BackupChannel {
public:
    static constexpr std::size_t max_frame = 256U << 10;

    struct Frame {
        std::string bytes;
        bool last = false;  // The bytes are then the sender's error message, which is empty after a success.
    };

    BackupChannel(ChannelRoute route, std::function<bool()> cancelled)
        : route_(std::move(route)), cancelled_(std::move(cancelled)) {}

    Result<Done> listen();
    // Ignores connections that do not prove the sender's key.
    Result<Done> accept(ChannelKeys const& own, std::string const& sender_key);
    Result<Frame> receive();

    Result<Done> connect(ChannelKeys const& own, std::string const& receiver_key);
    Result<Done> send(std::string_view bytes, bool last = false);

private:
    Result<Done> await(int fd, short event) const;
    Result<Done> read_exactly(void* bytes, std::size_t size) const;
    Result<Done> write_exactly(void const* bytes, std::size_t size) const;

    ChannelRoute const route_;
    std::function<bool()> const cancelled_;
    UniqueFd listener_;
    UniqueFd socket_;
    crypto_secretstream_xchacha20poly1305_state stream_{};
};

}  // namespace clusterd::mariadb
