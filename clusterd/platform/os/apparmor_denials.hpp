// Finds out from the kernel's log whether AppArmor may explain why a server failed.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

namespace clusterd::os {

// The value of KEY="VALUE" in an audit record, made printable. The kernel writes a value that has spaces or quotes in
// hexadecimal and without the quotes. Such a value gives an empty text, and so does one that is too long.
inline std::string quoted_audit_field(std::string_view record, std::string const& key) {
    constexpr std::size_t longest_value = 200;
    std::string const opening = " " + key + "=\"";
    std::size_t const place = record.find(opening);
    if (place == std::string_view::npos) return {};
    record.remove_prefix(place + opening.size());
    std::size_t const length = record.find('"');
    std::string value(record.substr(0, length <= longest_value ? length : 0));
    std::ranges::replace_if(value, [](char each) { return each < ' ' || each > '~'; }, '?');
    return value;
}

// A remark that continues a message. It is empty unless the record is the denial of a file, because many working servers are
// denied a capability at each start.
inline std::string remark_on_denial(std::string_view record) {
    if (quoted_audit_field(record, "apparmor") != "DENIED") return {};
    std::string const profile = quoted_audit_field(record, "profile");
    std::string const path = quoted_audit_field(record, "name");
    if (profile.empty() || path.empty()) return {};
    return "; meanwhile, AppArmor's profile " + profile + " denied access to " + path +
           ", which a rule in /etc/apparmor.d/local and 'systemctl reload apparmor' can allow";
}

// The remark on the machine's last such denial since then, if the journal has one. It blocks.
std::string remark_on_denial_since(std::chrono::system_clock::time_point since);

}  // namespace clusterd::os
