#include "resources/replication/redis/bulk_session.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::redis {
namespace {

constexpr Duration bulk_send_timeout = std::chrono::seconds(1);
constexpr Duration bulk_reply_timeout = std::chrono::seconds(30);
constexpr Duration interruption_interval = std::chrono::milliseconds(200);

}  // namespace

BulkSession::BulkSession(Settings const& settings, std::string const& address, std::function<std::string()> interruption)
    : server_(endpoint(address, settings.port)),
      connection_(server_),
      interruption_(std::move(interruption)),
      reader_([this](std::string& bytes) { return hear(bytes); }) {
    auto const logins = settings.logins();
    auto const is_accepted = [this](Login const& login) {
        return login.password.empty() || !try_command({"AUTH", login.user, login.password}).error;
    };
    if (!logins)
        problem_ = logins.error();
    else if (CheckOutcome const opened = connection_.open(settings, boot_now() + bulk_send_timeout); opened.result != Health::ok)
        problem_ = "cannot connect to Redis at " + opened.message;
    else if (std::ranges::none_of(*logins, is_accepted))
        problem_ = "Redis at " + server_.where + " refused the login; check the password and 'maxclients'";
    try_command({"CLIENT", "NO-TOUCH", "ON"});  // Otherwise the reads would change which keys are evicted first.
    if (settings.slots) ask({"READONLY"});
}

Result<Done> BulkSession::hear(std::string& bytes) {
    for (Instant const deadline = boot_now() + bulk_reply_timeout; boot_now() < deadline;) {
        if (std::string reason = interruption_(); !reason.empty()) return Error{std::move(reason)};
        Connection::Heard const heard = connection_.hear(bytes, boot_now() + interruption_interval);
        if (heard == Connection::Heard::more) return Done{};
        if (heard != Connection::Heard::late) return Error{"Redis at " + server_.where + " closed the connection"};
    }
    return Error{"Redis at " + server_.where + " did not respond in time"};
}

// Commands are sent even after a failure, so that a pause of the writes can still be ended.
Reply BulkSession::read(std::size_t longest_kept) {
    bool const sent =
        unsent_.empty() || connection_.say(std::exchange(unsent_, {}), boot_now() + bulk_send_timeout).result == Health::ok;
    if (!sent && problem_.empty()) problem_ = "Redis at " + server_.where + " does not accept commands";
    if (!problem_.empty()) return {};
    auto reply = reader_.read(longest_kept);
    if (reply) return std::move(*reply);
    problem_ = reply.error();
    return {};
}

Reply BulkSession::receive(std::size_t longest_kept) {
    Reply reply = read(longest_kept);
    std::string const code = reply.error ? reply.text.substr(0, reply.text.find(' ')) : "";
    if (!reply.error || code == "WRONGTYPE" || code == "NOGROUP" || reply.text == "ERR no such key") return reply;
    // Redis puts quotes around the arguments that it repeats, which may be stored data.
    problem_ = "Redis at " + server_.where + " refused a command: " + reply.text.substr(0, reply.text.find('\''));
    return {};
}

Reply BulkSession::ask(Command const& command, std::size_t longest_kept) {
    queue(command);
    return receive(longest_kept);
}

Reply BulkSession::try_command(Command const& command) {
    queue(command);
    return read(whole_strings);
}

}  // namespace clusterd::redis
