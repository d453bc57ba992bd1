#include "clusterd/wire/database_audit.hpp"

#include "clusterd/wire/machine_facts.hpp"

namespace clusterd {
namespace {

// Any user of a database chooses these names, and they reach terminals, logs and mails.
std::string displayable_object(std::string_view text) {
    constexpr std::size_t longest = 240;
    std::string shown;
    for (std::size_t place = 0; place < text.size(); ++place) {
        auto const byte = static_cast<unsigned char>(text[place]);
        if (shown.size() >= longest + ((byte & 0xC0U) == 0x80 ? 3 : 0)) return shown + "...";
        bool const is_long_control = byte == 0xC2 && place + 1 < text.size() && static_cast<unsigned char>(text[place + 1]) < 0xA0;
        if (is_long_control) ++place;
        shown += is_long_control || byte < 0x20 || byte == 0x7F ? '?' : text[place];
    }
    return shown;
}

}  // namespace

void AuditFinding::add(std::string_view name, std::string_view detail) {
    ++count;
    checksum += static_cast<std::uint32_t>(std::stoul(machine::digest_of(name).substr(0, 8), nullptr, 16));
    if (objects.size() == most_objects) return;
    objects.push_back(displayable_object(name) + (detail.empty() ? "" : " (" + displayable_object(detail) + ")"));
}

}  // namespace clusterd
