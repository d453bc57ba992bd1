// See database_login.hpp.
#include "agents/database_login.hpp"

#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

namespace clusterd {

DatabaseLogin::DatabaseLogin(HealthSpec const& health, int default_port) {
    Attributes const attributes(health.attributes);
    address = attributes.text("address");
    port = attributes.number("port", default_port);
    server = endpoint(address, port);
    user = attributes.text("user");
    password_file = attributes.text("password-file");
    database = attributes.text("database");
    query = attributes.text("query", "SELECT 1");
}

Result<std::string> DatabaseLogin::read_password() const {
    if (password_file.empty()) return std::string();
    auto const secret = read_secret_file(password_file);
    if (!secret) return secret.failure();
    return secret->substr(0, secret->find_first_of("\r\n"));
}

CheckOutcome DatabaseLogin::outcome(Health result, std::string const& text) const {
    return {result, server.where + ": " + text};
}

}  // namespace clusterd
