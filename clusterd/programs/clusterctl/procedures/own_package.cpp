#include "clusterd/programs/clusterctl/procedures/own_package.hpp"

#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include <cstdlib>
#include <filesystem>

namespace clusterd::tool::setup {
namespace {

constexpr std::size_t largest_package = 512U << 20U;

// $1 is an empty directory. /etc/default/clusterd may have this node's name, so it is left out if it was edited. A minimal system
// omits the manuals.
constexpr char const* repacking_script = R"script(
    set -e; umask 022; cd "$1"; mkdir root root/DEBIAN
    dpkg --verify clusterd | grep -v '^missing .* /usr/share/\(doc\|man\|lintian\)/' | sed 's|^[^/]*||' >changed
    if file=$(grep -vx -m 1 /etc/default/clusterd changed); then echo "$file was changed or removed" >&2; exit 1; fi
    dpkg-query --listfiles clusterd | grep '^/' | grep -vxFf changed | while read -r path; do
      if [ -d "$path" ]; then mkdir -p "root$path"; elif [ -e "$path" ]; then cp -P --preserve=mode,timestamps "$path" "root$path"; fi
    done
    dpkg-query --status clusterd | awk '/^[^ ]/ { keep = !/^(Status|Conffiles|Config-Version):/ } keep' >root/DEBIAN/control
    dpkg-query --show --showformat='${Conffiles}\n' clusterd | awk 'NF == 2 { print $1 }' | grep -vxFf changed >root/DEBIAN/conffiles
    for name in $(dpkg-query --control-list clusterd | grep -vx 'md5sums\|conffiles'); do
      cp --preserve=mode "$(dpkg-query --control-path clusterd "$name")" "root/DEBIAN/$name"
    done
    dpkg-deb --root-owner-group -Zgzip -z1 --build root clusterd.deb
)script";

}  // namespace

Result<PackageFile> read_package_file(std::string const& path) {
    auto bytes = os::read_file(path, largest_package);
    if (!bytes) return Error{"cannot be used: " + bytes.error()};
    if (bytes->starts_with("!<arch>\ndebian-binary")) return PackageFile{"deb", std::move(*bytes)};
    if (bytes->starts_with("\xED\xAB\xEE\xDB")) return PackageFile{"rpm", std::move(*bytes)};
    return Error{"is neither a .deb nor an .rpm file"};
}

Result<PackageFile> repack_own_package() {
    auto const owners = machine::packages_of_files({own_program()});
    if (!owners || owners->empty()) return Error{"clusterd was not installed from a package"};
    if (machine::distribution_family() != layouts::Family::debian) return Error{"rpm keeps no copy of the file"};
    std::string directory = "/var/tmp/clusterd-package-XXXXXX";
    if (::mkdtemp(directory.data()) == nullptr) return Error{"/var/tmp cannot be written: " + errno_text()};
    ProgramResult const packed =
        run_program({"env", "LC_ALL=C", "sh", "-c", repacking_script, "sh", directory}, std::chrono::minutes(5));
    auto package = packed.failure.empty() ? read_package_file(directory + "/clusterd.deb") : Error{packed.failure};
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return package;
}

}  // namespace clusterd::tool::setup
