// Which packages and repositories the other node gets from the owner, and which image store a new Docker would use.
#include "clusterd/features/protect/command/package_supply.hpp"
#include "clusterd/features/protect/command/package_choices.hpp"
#include "clusterd/platform/machine/container_engine.hpp"

#include <gtest/gtest.h>

namespace clusterd::tool::protect {
namespace {

Names supplied_to(procedures::FindOffers::Reply const& peer, Names const& of_vendors = {}) {
    return packages_to_supply({"app"},
                              {{"app", {"app", "2", "Vendor", {"runtime", "libc6", "absent"}}},
                               {"runtime", {"runtime", "5", "Vendor", {"app"}}},
                               {"libc6", {"libc6", "1", "Debian"}}},
                              of_vendors, peer);
}

machine::VendorRepository repository_in(std::string_view text, std::string_view logins = {}) {
    machine::VendorRepository repository{"/etc/apt/sources.list.d/vendor.list"};
    machine::read_repository(repository, text, logins);
    return repository;
}

TEST(PackageSupply, AnUnknownPackageComesWithItsUnknownDependencies) {
    EXPECT_EQ(supplied_to({.installed = {"libc6"}}), (Names{"app", "runtime"}));
    EXPECT_EQ(supplied_to({.offers = {{"runtime", "5", "Vendor"}, {"libc6", "1.1", "Debian"}}}), Names{"app"});
}

TEST(PackageSupply, OnlyTheDistributionsPackageMayComeInAnotherVersion) {
    procedures::FindOffers::Reply peer{.installed = {"libc6", "runtime"}, .offers = {{"app", "3", "Vendor"}}};
    EXPECT_EQ(supplied_to(peer), Names{});
    EXPECT_EQ(supplied_to(peer, {"app"}), Names{"app"});
    peer.offers = {{"app", "1", "Debian"}};
    EXPECT_EQ(supplied_to(peer), Names{"app"});
}

TEST(PackageSupply, BothFormatsOfSourcesNameTheirKeys) {
    for (char const* const text :
         {"deb [arch=amd64 signed-by=/etc/apt/keyrings/v.asc] https://v.example/apt stable main # /etc/shadow",
          "Types: deb\nURIs: https://v.example/apt\nSuites: ./\nSigned-By: /etc/apt/keyrings/v.asc\n"}) {
        machine::VendorRepository const repository = repository_in(text);
        EXPECT_EQ(repository.obstacle, "");
        EXPECT_EQ(repository.addresses, Texts{"https://v.example/apt"});
        EXPECT_EQ(repository.companions, Texts{"/etc/apt/keyrings/v.asc"});
    }
}

TEST(PackageSupply, ARepositoryWithALoginOrWithoutAKeyStays) {
    std::string const start = "deb [signed-by=/etc/apt/keyrings/v.asc] ", plain = start + "https://v.example/apt ./\n";
    EXPECT_NE(repository_in(start + "https://ann:secret@v.example/apt ./").obstacle, "");
    EXPECT_NE(repository_in(plain + "# deb https://ann:secret@v.example/apt ./").obstacle, "");
    EXPECT_NE(repository_in(plain, "machine v.example/apt login ann password secret").obstacle, "");
    EXPECT_NE(repository_in(start + "file:/srv/packages ./").obstacle, "");
    EXPECT_NE(repository_in("deb [trusted=yes] https://v.example/apt ./").obstacle, "");
}

TEST(PackageSupply, TheOwnersAlternativeReplacesOnlyWhatAptWouldAdd) {
    std::map<std::string, machine::PackageVersion> const installed{
        {"mail", {.relations = {{"core"}, {"gawk", "mawk"}, {"mail-transport-agent"}}}},
        {"core", {.relations = {{"mail-mysql", "mail-sqlite"}}}},
        {"mail-sqlite", {}},
        {"mawk", {}},
        {"postfix", {.provides = {"mail-transport-agent"}}}};
    EXPECT_EQ(chosen_alternatives({"mail"}, installed, {"mail-mysql", "exim4"}, false), Names{"mail-sqlite"});
    EXPECT_EQ(chosen_alternatives({"mail", "mail-sqlite"}, installed, {"exim4"}, false), Names{});
    EXPECT_EQ(chosen_alternatives({"mail", "mail-sqlite"}, installed, {"exim4"}, true), Names{"postfix"});
}

TEST(PackageSupply, ANewDocker29UsesContainerdUnlessASettingChooses) {
    EXPECT_TRUE(machine::new_docker_uses_containerd({false, 29}, R"({"log-driver": "local"})"));
    EXPECT_FALSE(machine::new_docker_uses_containerd({false, 29}, R"({"features": {"containerd-snapshotter": false}})"));
    EXPECT_FALSE(machine::new_docker_uses_containerd({false, 29}, "dockerd --storage-driver=overlay2"));
    EXPECT_FALSE(machine::new_docker_uses_containerd({false, 28}, ""));
    EXPECT_TRUE(machine::new_docker_uses_containerd({true, 29}, ""));
}

}  // namespace
}  // namespace clusterd::tool::protect
