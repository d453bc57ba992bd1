// Who has logged in, and what that user may do.
#pragma once

#include <cstdint>
#include <string>

namespace clusterd::console {

// Each role includes the roles before it. The API calls the first two `look` and `operate` too.
enum class Role : std::uint8_t { look, operate, apply };
enum class LoginMethod : std::uint8_t { token, certificate, password };

struct Identity {
    std::string user;
    Role role = Role::look;
    LoginMethod method = LoginMethod::token;
    // After a token login, the privileged process requires this secret with every call. After a password login, it is the password
    // that came with the present request, if any. A session never keeps the password.
    std::string credential = {};
    std::string address = {};  // Where that password came from.
};

inline char const* api_role(Role role) {
    return role == Role::look ? "look" : "operate";
}

}  // namespace clusterd::console
