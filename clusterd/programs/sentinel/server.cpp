#include "clusterd/programs/sentinel/server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/sentinel/session.hpp"
#include "clusterd/programs/sentinel/status_poller.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>
#include <csignal>
#include <list>
#include <memory>

namespace clusterd::sentinel {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr std::size_t most_connections = 4000;
constexpr Duration time_to_authenticate = std::chrono::seconds(10);

Dialled dialled_on(tcp::socket const& socket) {
    boost::system::error_code ignored;
    tcp::endpoint const local = socket.local_endpoint(ignored);
    asio::ip::address address = local.address();
    if (address.is_v6() && address.to_v6().is_v4_mapped())
        address = asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
    return {address.to_string(), local.port()};
}

class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
public:
    ClientConnection(tcp::socket socket, Directory const& directory, Password const& password)
        : socket_(std::move(socket)), session_(directory, password, dialled_on(socket_)) {
        boost::system::error_code ignored;
        socket_.set_option(tcp::no_delay(true), ignored);
        socket_.set_option(asio::socket_base::keep_alive(true), ignored);
    }

    // Nothing more is read while replies are unsent, so a client that does not read cannot make them pile up.
    void proceed() {
        if (writing_ || !is_open()) return;
        sending_ = session_.take_output();
        if (!sending_.empty()) return write();
        if (session_.has_ended()) return close();
        if (!reading_) read();
    }

    void announce(std::vector<News> const& all, Instant now) {
        session_.announce_held(now);
        for (News const& news : all) session_.announce(news, now);
        proceed();
    }

    void close() {
        boost::system::error_code ignored;
        socket_.close(ignored);
    }

    bool is_open() const { return socket_.is_open(); }
    bool is_stranger() const { return !session_.is_authenticated(); }
    Instant opened() const { return opened_; }

private:
    void read() {
        reading_ = true;
        socket_.async_read_some(asio::buffer(received_), [self = shared_from_this()](auto const& error, std::size_t size) {
            self->reading_ = false;
            if (error) return self->close();
            self->session_.receive({self->received_.data(), size}, boot_now());
            self->proceed();
        });
    }

    void write() {
        writing_ = true;
        asio::async_write(socket_, asio::buffer(sending_), [self = shared_from_this()](auto const& error, std::size_t /*size*/) {
            self->writing_ = false;
            error ? self->close() : self->proceed();
        });
    }

    tcp::socket socket_;
    Session session_;
    Instant opened_ = boot_now();
    std::array<char, 1024> received_{};
    std::string sending_;
    bool reading_ = false;
    bool writing_ = false;
};

class Listener {
public:
    Listener(asio::io_context& context, ServerSettings const& settings)
        : directory_(settings.naming),
          password_(settings.password),
          acceptor_(context, {asio::ip::make_address(settings.address), settings.port}),
          pause_(context) {}

    std::uint16_t port() const { return acceptor_.local_endpoint().port(); }

    void accept() {
        acceptor_.async_accept([this](auto const& error, tcp::socket socket) {
            if (!error) admit(std::move(socket));
            // An error such as a lack of file descriptors would repeat at once.
            pause_.expires_after(std::chrono::milliseconds(error ? 100 : 0));
            pause_.async_wait([this](auto const& /*cancelled*/) { accept(); });
        });
    }

    void take_status(Result<Status> const& status, Instant requested) {
        Instant const now = boot_now();
        drop_connections(now);
        update_directory(status, requested, now);
        std::vector<News> const all = directory_.take_news(now);
        for (News const& news : all) {
            if (news.about == News::About::change_of_primary)
                fmt::print(stderr, "the primary of {} is on {}\n", news.name, directory_.node_name(news.primary));
        }
        for (auto const& connection : connections_) connection->announce(all, now);
    }

private:
    void update_directory(Result<Status> const& status, Instant requested, Instant now) {
        if (!status) {
            directory_.distrust();
            return report("no primary is named, because clusterd cannot be reached: " + status.error());
        }
        // A status that has expired on its way may name a primary that has since been replaced.
        if (now - requested >= std::chrono::milliseconds(status->permit_remaining_ms) && status->permit_remaining_ms > 0)
            return directory_.distrust();
        directory_.update(*status, requested);
        if (!directory_.has_quorum(now)) return report("no primary is named, because this node has no quorum");
        auto const problems = directory_.unknown_names();
        report(problems.empty() ? "this node has quorum" : fmt::format("{}", fmt::join(problems, "; ")));
    }

    void report(std::string const& state) {
        if (std::exchange(reported_, state) != state) fmt::print(stderr, "{}\n", state);
    }

    void drop_connections(Instant now) {
        for (auto const& connection : connections_)
            if (connection->is_stranger() && now - connection->opened() > time_to_authenticate) connection->close();
        connections_.remove_if([](auto const& connection) { return !connection->is_open(); });
    }

    // Connections without the password must not be able to keep real clients out, so the oldest of them makes room.
    void admit(tcp::socket socket) {
        if (connections_.size() >= most_connections) drop_connections(boot_now());
        if (connections_.size() >= most_connections) {
            auto const stranger = std::ranges::find_if(connections_, [](auto const& each) { return each->is_stranger(); });
            if (stranger == connections_.end()) return;
            (*stranger)->close();
            connections_.erase(stranger);
        }
        connections_.push_back(std::make_shared<ClientConnection>(std::move(socket), directory_, password_));
        connections_.back()->proceed();
    }

    Directory directory_;
    Password password_;
    tcp::acceptor acceptor_;
    asio::steady_timer pause_;
    std::list<std::shared_ptr<ClientConnection>> connections_;
    std::string reported_;
};

}  // namespace

void serve(ServerSettings const& settings, std::function<void(std::uint16_t)> const& listening) {
    asio::io_context context(1);
    Listener listener(context, settings);
    asio::signal_set signals(context, SIGTERM, SIGINT);
    signals.async_wait([&context](auto const& /*error*/, int /*signal*/) { context.stop(); });
    StatusPoller poller(context, settings.socket, std::chrono::milliseconds(settings.interval_ms),
                        [&listener](Result<Status> const& status, Instant requested) { listener.take_status(status, requested); });
    listener.accept();
    listening(listener.port());
    context.run();
}

}  // namespace clusterd::sentinel
