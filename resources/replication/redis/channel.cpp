#include "resources/replication/redis/channel.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <dlfcn.h>
#include <array>
#include <filesystem>

namespace clusterd::redis {
namespace {

void* loaded_libssl() {
    static void* const handle = dlopen(("libssl.so." + std::to_string(OPENSSL_SHLIB_VERSION)).c_str(), RTLD_NOW | RTLD_LOCAL);
    return handle;
}

// Opening a FIFO would block.
std::string tls_file_in(RedisConfiguration const& own, std::string const& name) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path_in(own, name), ignored) ? path_in(own, name) : "";
}

}  // namespace

// Every OpenSSL from 3.0 on has the functions that are used here.
#define LIBSSL(function) reinterpret_cast<decltype(&(function))>(dlsym(loaded_libssl(), #function))

// OpenSSL works on memory, so Connection alone waits and keeps the deadlines.
class Channel::Tls {
public:
    Tls() = default;
    Tls(Tls const&) = delete;
    Tls& operator=(Tls const&) = delete;
    ~Tls() {
        LIBSSL(SSL_free)(session);
        LIBSSL(SSL_CTX_free)(context_);
    }

    bool prepare(RedisConfiguration const& own, bool verifies) {
        LIBSSL(ERR_clear_error)();
        if (context_ == nullptr || !load_identity(own) || (verifies && !load_authorities(own))) return false;
        session = LIBSSL(SSL_new)(context_);
        if (session == nullptr) return false;
        incoming_ = LIBSSL(BIO_new)(LIBSSL(BIO_s_mem)());
        outgoing_ = LIBSSL(BIO_new)(LIBSSL(BIO_s_mem)());
        LIBSSL(SSL_set_bio)(session, incoming_, outgoing_);
        return incoming_ != nullptr && outgoing_ != nullptr;
    }

    void give_records(std::string const& bytes) { LIBSSL(BIO_write)(incoming_, bytes.data(), static_cast<int>(bytes.size())); }

    std::string take_records() {
        std::string bytes(LIBSSL(BIO_ctrl_pending)(outgoing_), '\0');
        if (!bytes.empty()) LIBSSL(BIO_read)(outgoing_, bytes.data(), static_cast<int>(bytes.size()));
        return bytes;
    }

    static std::string problem() {
        char const* const reason = LIBSSL(ERR_reason_error_string)(LIBSSL(ERR_get_error)());
        LIBSSL(ERR_clear_error)();
        return std::string("TLS fails (") + (reason == nullptr ? "a file cannot be read" : reason) +
               "); check the files in the server's 'tls-' settings";
    }

    SSL* session = nullptr;

private:
    bool load_identity(RedisConfiguration const& own) {
        std::string const prefix = own.value("tls-client-cert-file").empty() ? "tls-" : "tls-client-";
        passphrase_ = own.value(prefix + "key-file-pass");
        LIBSSL(SSL_CTX_set_default_passwd_cb_userdata)(context_, passphrase_.data());
        return LIBSSL(SSL_CTX_use_certificate_chain_file)(context_, tls_file_in(own, prefix + "cert-file").c_str()) == 1 &&
               LIBSSL(SSL_CTX_use_PrivateKey_file)(context_, tls_file_in(own, prefix + "key-file").c_str(), SSL_FILETYPE_PEM) == 1;
    }

    bool load_authorities(RedisConfiguration const& own) {
        std::string const file = tls_file_in(own, "tls-ca-cert-file");
        std::string const directory = path_in(own, "tls-ca-cert-dir");
        LIBSSL(SSL_CTX_set_verify)(context_, SSL_VERIFY_PEER, nullptr);
        return LIBSSL(SSL_CTX_load_verify_locations)(context_, file.empty() ? nullptr : file.c_str(),
                                                     directory.empty() ? nullptr : directory.c_str()) == 1;
    }

    SSL_CTX* context_ = LIBSSL(SSL_CTX_new)(LIBSSL(TLS_client_method)());
    BIO* incoming_ = nullptr;
    BIO* outgoing_ = nullptr;
    std::string passphrase_;
};

Channel::Channel(Endpoint const& server) : server_(server), connection_(server) {}
Channel::~Channel() = default;

CheckOutcome Channel::open(Settings const& settings, Instant deadline) {
    CheckOutcome opened = connection_.open(deadline);
    if (opened.result != Health::ok || !settings.runs_with_tls()) return opened;
    auto const own = settings.own_configuration();
    if (!own || loaded_libssl() == nullptr) {
        tls_problem_ = own ? "TLS needs libssl; install OpenSSL" : own.error();
    } else {
        tls_ = std::make_unique<Tls>();
        if (!tls_->prepare(*own, !server_.where.starts_with("127.0.0.1:"))) tls_problem_ = Tls::problem();
    }
    while (tls_problem_.empty()) {
        int const result = LIBSSL(SSL_connect)(tls_->session);
        if (result == 1) return connection_.say(tls_->take_records(), deadline);
        Connection::Heard const heard = exchange_records(result, deadline);
        if (heard == Connection::Heard::late) return {Health::failed, server_.where + ": the TLS handshake timed out"};
        if (heard != Connection::Heard::more && tls_problem_.empty())
            tls_problem_ = "the server ends the TLS handshake; check 'maxclients' and the server's log";
    }
    return {Health::failed, server_.where + ": " + tls_problem_};
}

// `result` is that of a call of OpenSSL which has not succeeded.
Connection::Heard Channel::exchange_records(int result, Instant deadline) {
    int const error = LIBSSL(SSL_get_error)(tls_->session, result);
    if (error == SSL_ERROR_ZERO_RETURN) return Connection::Heard::closed;
    if (error != SSL_ERROR_WANT_READ) {
        tls_problem_ = Tls::problem();
        return Connection::Heard::error;
    }
    (void)connection_.say(tls_->take_records(), deadline);
    std::string records;
    Connection::Heard const heard = connection_.hear(records, deadline);
    tls_->give_records(records);
    return heard;
}

CheckOutcome Channel::say(std::string_view text, Instant deadline) {
    if (!tls_problem_.empty()) return {Health::failed, tls_problem_};
    if (!tls_) return connection_.say(text, deadline);
    if (LIBSSL(SSL_write)(tls_->session, text.data(), static_cast<int>(text.size())) <= 0) return {Health::failed, Tls::problem()};
    CheckOutcome sent = connection_.say(tls_->take_records(), deadline);
    // With TLS 1.3, the refusal of a certificate arrives after the handshake.
    if (std::string ignored; sent.result != Health::ok) (void)hear(ignored, deadline);
    return sent;
}

Connection::Heard Channel::hear(std::string& answer, Instant deadline) {
    if (!tls_problem_.empty()) return Connection::Heard::error;
    if (!tls_) return connection_.hear(answer, deadline);
    std::array<char, 16384> buffer{};
    for (;;) {
        int const count = LIBSSL(SSL_read)(tls_->session, buffer.data(), static_cast<int>(buffer.size()));
        if (count > 0) {
            answer.append(buffer.data(), static_cast<std::size_t>(count));
            return Connection::Heard::more;
        }
        if (Connection::Heard const heard = exchange_records(count, deadline); heard != Connection::Heard::more) return heard;
    }
}

#undef LIBSSL

}  // namespace clusterd::redis
