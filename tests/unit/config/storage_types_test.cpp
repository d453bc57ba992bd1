// The rules for volumes, the further filesystem types, containers and virtual machines.
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

std::string const permitted_volumes = "<lvm name='v' volume-group='my-vg' protection='permit'/>";
std::string const reserved_disk = "<disk name='d' device='/dev/sdc' protection='reservation'/>";

std::string mount_of(std::string const& type, std::string const& device, std::string const& more = "") {
    return "<filesystem name='f' mount='/srv/f' type='" + type + "' device='" + device + "' " + more + "/>";
}

TEST(StorageTypes, EachNeedsAProtectionOrTheAcceptedPermit) {
    for (std::string const element : {"<lvm name='r' volume-group='vg' ", "<vm name='r' domain='mail' ",
                                      "<luks name='r' device='/dev/sdc' mapping='m' key-file='/etc/k' ",
                                      "<filesystem name='r' device='/dev/sdc' mount='/srv' type='ext3' "}) {
        expect_error(group(element + "/>"), "only the expiry of the permit");
        expect_no_problem(group(element + "protection='permit'/>"));
        expect_no_problem(group(reserved_disk + element + "depends='d'/>"));
    }
    expect_error(group(reserved_disk + mount_of("nfs", "nas:/data", "depends='d'")), "only the expiry of the permit");
    expect_no_problem(group(mount_of("nfs4", "[fd00::1]:/data", "protection='permit'")));
    expect_no_problem(group(mount_of("bind", "/var/data")));
}

TEST(StorageTypes, ThePermitIsNotEnoughForWhatTheGuardCannotStop) {
    expect_error(group("<zfs name='z' pool='tank' protection='permit'/>"), "a ZFS pool keeps writing");
    expect_no_problem(group(reserved_disk + "<zfs name='z' pool='tank' depends='d'/>"));
    expect_error(group(mount_of("btrfs", "/dev/sdc", "protection='permit'")), "btrfs cannot be shut down");
    expect_no_problem(group(permitted_volumes + mount_of("btrfs", "/dev/mapper/my--vg-tree", "depends='v'")));
}

TEST(StorageTypes, StackedStorageMustBeInOrderAndInOneGroup) {
    expect_error(group(permitted_volumes + mount_of("xfs", "/dev/my-vg/data", "protection='permit'")), "add depends=\"v\"");
    expect_no_problem(group(mount_of("ext4", "/dev/sdc", "protection='permit'") +
                            "<filesystem name='b' device='/srv/f/www' mount='/var/www' type='bind'/>"));  // It follows by itself.
    std::string const other = "<lvm name='w' volume-group='my-vg' logical-volume='b' protection='permit'/>";
    EXPECT_THAT(told(checked(cluster("<group name='g'>" + permitted_volumes + "</group><group name='h'>" + other + "</group>"))),
                testing::HasSubstr("put both resources in the same group"));
    expect_no_problem(group("<lvm name='v' volume-group='my-vg' logical-volume='a' protection='permit'/>" + other));
}

TEST(StorageTypes, BadValuesAreExplained) {
    expect_error(group(mount_of("cifs", "nas:/data", "protection='permit'")), "write //SERVER/SHARE");
    expect_error(group(mount_of("nfs", "/dev/sdc", "protection='permit'")), "write SERVER:/PATH");
    expect_error(group(mount_of("ext4", "sdc", "protection='permit'")), "isn't an absolute path");
    expect_error(group(mount_of("nfs", "nas:/data", "protection='permit' options='hard,bg'")), "remove bg");
    expect_error(group("<lvm name='v' volume-group='--all' protection='permit'/>"), "is not a valid name");
    expect_error(group("<vm name='m' domain='m' uri='qemu+ssh://beta/system' protection='permit'/>"), "only qemu:///system");
    expect_error(group("<container name='c' engine='docker'/>"), "exactly one of");
    expect_error(group("<container name='c' engine='docker' image='a' options='--restart=always'/>"), "remove --restart");
    expect_no_problem(group("<container name='c' engine='podman' image='a:1' options='-v /a:/b' command='run -d'/>"));
}

}  // namespace
}  // namespace clusterd::test
