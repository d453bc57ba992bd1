// One client's conversation: authentication, subscriptions and the choice of a command. It does no input or output itself.
#pragma once

#include "clusterd/programs/sentinel/queries.hpp"

#include <array>
#include <set>

namespace clusterd::sentinel {

// Only a digest is kept, so that a comparison takes the same time for every guess.
class Password {
public:
    // An empty text admits everybody.
    explicit Password(std::string_view text) : digest_(digest_of(text)), is_required_(!text.empty()) {}
    bool is_required() const { return is_required_; }
    bool matches(std::string_view guess) const;

private:
    using Digest = std::array<unsigned char, 32>;
    static Digest digest_of(std::string_view text);
    Digest digest_;
    bool is_required_;
};

class Session {
public:
    Session(Directory const& directory, Password const& password, Dialled dialled)
        : directory_(directory), password_(password), dialled_(std::move(dialled)) {}

    // Executes the requests that `bytes` completes.
    void receive(std::string_view bytes, Instant now);
    // Publishes the message, if the client has subscribed to its channel.
    void announce(News const& news, Instant now);
    // Publishes the messages that were held back and are due.
    void announce_held(Instant now);

    std::string take_output() { return out_.take(); }
    bool is_authenticated() const { return authenticated_; }
    // The connection is to be closed after the remaining output.
    bool has_ended() const { return ended_; }

private:
    using Words = std::span<std::string const>;

    void execute(std::string const& command, Words arguments, Instant now);
    bool execute_subscription(std::string const& command, Words arguments);
    bool authenticate(std::string_view user, std::string_view guess);
    void auth(Words arguments);
    void hello(Words arguments);
    void ping(Words arguments);
    void client(Words arguments);
    void subscribe(std::string const& command, std::set<std::string>& names, Words arguments);
    void unsubscribe(std::string const& command, std::set<std::string>& names, Words arguments);
    void confirm_subscription(std::string const& command, std::string const* name);
    void publish(News const& news);
    std::string text_of(News const& news) const;
    void end_with(std::string_view error);
    std::size_t subscriptions() const { return channels_.size() + patterns_.size(); }

    Directory const& directory_;
    Password const& password_;
    Dialled dialled_;
    std::string input_;
    Replies out_;
    std::set<std::string> channels_;
    std::set<std::string> patterns_;
    std::vector<std::pair<Instant, News>> held_;
    bool is_ioredis_ = false;
    int wrong_passwords_ = 0;
    bool authenticated_ = !password_.is_required();
    bool ended_ = false;
};

}  // namespace clusterd::sentinel
