// The shell scripts that bring clusterd's own package to a machine that has no clusterd yet.
#pragma once

namespace clusterd::machine {

// Sets $format to deb, rpm or none. A machine can have the programs of both families. It passes through any login shell, so it is
// one line without single quotes, backslashes and exclamation marks.
inline constexpr char const* package_format_script =
    R"sh(format=none; command -v dnf >/dev/null && format=rpm; )sh"
    R"sh(grep -Eqs "^ID(_LIKE)?=.*(rhel|fedora|centos)" /etc/os-release || { command -v apt-get >/dev/null && format=deb; })sh";

// Packs the installed files into clusterd.deb in the empty directory $1. /etc/default/clusterd may have this node's name, so it is
// left out if it was edited. A minimal system omits the manuals.
inline constexpr char const* deb_repacking_script = R"script(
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

}  // namespace clusterd::machine
