// Reads a file's extended attributes, which include its ACLs. After a failure, the result is empty, and errno tells why.
#pragma once

#include "clusterd/wire/bytes.hpp"

#include <linux/limits.h>
#include <sys/xattr.h>
#include <cerrno>
#include <map>
#include <optional>
#include <vector>

namespace clusterd::os {

using ExtendedAttributes = std::map<std::string, std::string>;

struct AttributeReader {
    std::string path;
    bool follows_link;  // The path of a descriptor needs that. The name of an entry must never have it.
    bool (*is_wanted)(std::string_view name);

    // A filesystem that cannot store attributes has none.
    std::optional<std::vector<std::string>> names() const {
        auto const list = answer_of(follows_link ? ::listxattr : ::llistxattr);
        if (!list && errno != ENOTSUP) return std::nullopt;
        std::vector<std::string> found;
        for (std::size_t start = 0; list && start < list->size(); start += found.back().size() + 1)
            found.emplace_back(list->c_str() + start);
        std::erase_if(found, [this](std::string const& name) { return !is_wanted(name); });
        return found;
    }

    std::optional<std::string> value(char const* name) const { return answer_of(follows_link ? ::getxattr : ::lgetxattr, name); }

    // An attribute that is removed meanwhile is left out.
    std::optional<ExtendedAttributes> all() const {
        auto const listed = names();
        if (!listed) return std::nullopt;
        ExtendedAttributes attributes;
        for (std::string const& name : *listed) {
            auto const bytes = value(name.c_str());
            if (!bytes && errno != ENODATA) return std::nullopt;
            if (bytes) attributes[name] = *bytes;
        }
        return attributes;
    }

private:
    // Nearly every answer fits into the first buffer, and none is larger than the second.
    template <class Call, class... Name>
    std::optional<std::string> answer_of(Call call, Name... name) const {
        for (std::size_t const size : {1024U, unsigned{XATTR_SIZE_MAX}}) {
            std::string bytes(size, '\0');
            ssize_t const count = call(path.c_str(), name..., bytes.data(), size);
            if (count >= 0) return bytes.substr(0, static_cast<std::size_t>(count));
            if (errno != ERANGE) break;
        }
        return std::nullopt;
    }
};

inline bool is_acl(std::string_view attribute) {
    return attribute.starts_with("system.posix_acl_");
}

struct AclEntry {
    std::uint16_t tag, permissions;
    std::uint32_t id;
};

// The kernel's form is in linux/posix_acl_xattr.h. It begins with a version.
inline std::vector<AclEntry> acl_entries(std::string_view acl) {
    wire::Reader in(acl);
    in.u32();
    std::vector<AclEntry> entries;
    while (in.left() >= sizeof(AclEntry)) entries.push_back({in.u16(), in.u16(), in.u32()});
    return entries;
}

}  // namespace clusterd::os
