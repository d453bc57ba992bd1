// Takes requests over TLS and passes them on to the daemon's socket in the name of the client's certificate. Made and run by main.cpp.
//
// It promises: nobody without a certificate of the clients' authority gets further than the handshake; a client looks, unless it is named as an
// operator; sizes, times and connections are bounded, so that it takes no more than a few of the daemon's connections.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace clusterd::remote {

struct Settings {
    std::string address = "0.0.0.0";
    std::uint16_t port = 7781;  // 0: any free one
    std::string certificate, key, clients_ca;
    std::string revoked;                 // empty: none is
    std::vector<std::string> operators;  // common names
    std::string socket = "/run/clusterd/clusterd.sock";
};

class Server {
public:
    explicit Server(Settings settings);  // listens; throws what is wrong, naming file or address
    ~Server();
    Server(Server const&) = delete;
    Server& operator=(Server const&) = delete;
    std::uint16_t port() const;
    void run();  // until SIGTERM or SIGINT

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd::remote
