// See nonlocal_bind.hpp. All these files are in memory, so nothing blocks.
#include "clusterd/features/update/duty/nonlocal_bind.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace clusterd {
namespace {

std::string nonlocal_bind_path(std::string const& family) {
    return "/proc/sys/net/" + family + "/ip_nonlocal_bind";
}

void set_nonlocal_bind(std::string const& family, std::string_view value) {
    UniqueFd const file(::open(nonlocal_bind_path(family).c_str(), O_WRONLY | O_CLOEXEC));
    if (file) (void)os::write_all(file.get(), value);
}

}  // namespace

NonlocalBind::NonlocalBind(std::string run_dir) : marker_prefix_(std::move(run_dir) + "/nonlocal-bind-") {
    restore();
}

void NonlocalBind::allow() {
    if (std::exchange(is_allowed_, true)) return;
    for (char const* const family : {"ipv4", "ipv6"}) {
        auto const value = os::read_file(nonlocal_bind_path(family), 16);
        if (!value || !value->starts_with('0')) continue;
        UniqueFd const marker(::open((marker_prefix_ + family).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        if (marker) set_nonlocal_bind(family, "1");
    }
}

void NonlocalBind::restore() {
    if (!std::exchange(is_allowed_, false)) return;
    for (char const* const family : {"ipv4", "ipv6"}) {
        std::string const marker = marker_prefix_ + family;
        if (::access(marker.c_str(), F_OK) != 0) continue;
        set_nonlocal_bind(family, "0");
        ::unlink(marker.c_str());
    }
}

}  // namespace clusterd
