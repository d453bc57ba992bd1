// What `protect` makes of the engines' answers, and which unit it takes for a container's.
#include "clusterd/features/protect/machine/containers/inspection.hpp"
#include "clusterd/features/protect/machine/containers/podman_command.hpp"
#include "clusterd/features/protect/machine/containers/starters.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <gtest/gtest.h>

namespace clusterd::applications {
namespace {

using procedures::Texts;

Texts spaced(std::string_view text) {
    return machine::words_between(text, " ");
}

constexpr char docker_inspection[] =
    R"([{"Id": "0123456789abcdef", "Name": "/shop_db_1", "Image": "sha256:1", "State": {"Running": true},
  "Config": {"Image": "db:1", "Labels": {}},
  "HostConfig": {"NetworkMode": "back", "AutoRemove": true, "RestartPolicy": {"Name": "on-failure", "MaximumRetryCount": 3},
                 "PortBindings": {"53/udp": [{"HostPort": "53"}], "80/tcp": [{"HostIp": "", "HostPort": "8080"}]}},
  "Mounts": [{"Type": "volume", "Name": "f00d", "Source": "/var/lib/docker/volumes/f00d/_data", "Destination": "/data", "RW": true}],
  "NetworkSettings": {"Networks": {"back": {"Aliases": ["db", "0123456789ab"]}, "front": {"Aliases": ["store"]}}}}])";

TEST(ContainerCopy, KeepsAnonymousVolumesAndNetworksAndNeverRestartsItself) {
    Container container = containers_in("docker", docker_inspection).at(0);
    write_creation(container, "db:1", {});
    procedures::ContainerDefinition const& definition = container.definition;
    EXPECT_EQ(definition.container.former_restart, "on-failure:3");
    EXPECT_TRUE(definition.must_be_replaced);
    EXPECT_EQ(container.listeners, (decltype(container.listeners){{"0.0.0.0", 8080}}));
    for (char const* const part : {R"("Binds":["f00d:/data:rw"])", R"("RestartPolicy":{"Name":"no")", R"("AutoRemove":false)",
                                   R"("back":{"Aliases":["db"])", R"("org.clusterd.origin":"0123456789abcdef")"})
        EXPECT_NE(definition.request.find(part), std::string::npos) << part << " in " << definition.request;
    EXPECT_EQ(definition.connections, std::vector<Texts>{spaced("--alias=store -- front shop_db_1")});
}

TEST(ContainerCopy, APodmanCommandLosesWhatTiesItToItsStarter) {
    auto const command = read_podman_command(
        spaced("/usr/bin/podman container run --cidfile=/run/a.cid --cgroups=no-conmon --rm -ditp80:80 --name a -v ./b:/b -e KEY "
               "--restart always --init --mount type=tmpfs,dst=/t --mount type=bind,src=c,dst=/c --user 7 image serve --rm"));
    ASSERT_TRUE(command);
    EXPECT_EQ(command->options, spaced("-i -t -p=80:80 --init --mount=type=tmpfs,dst=/t --user=7"));
    EXPECT_EQ(command->program, spaced("serve --rm"));
    EXPECT_TRUE(command->needs_its_starter);
    EXPECT_FALSE(read_podman_command(spaced("podman run -d --name a image"))->needs_its_starter);
}

TEST(ContainerCopy, WhatTheOtherNodeCannotHaveIsRefused) {
    for (char const* const text : {"", "podman kube play a.yml", "podman run --secret key image", "podman run --userns=auto image",
                                   "podman run -v a:/a:O image", "podman run --"})
        EXPECT_FALSE(read_podman_command(spaced(text))) << text;
    EXPECT_FALSE(volume_in(R"([{"Name": "v", "Driver": "local", "Options": {"type": "nfs", "device": ":/v"}}])"));
    EXPECT_FALSE(network_in(R"([{"Name": "n", "Driver": "overlay"}])"));
}

TEST(ContainerCopy, OnlyPossibleStateOutsideTheVolumesIsNamed) {
    std::string const listing =
        "C /app\nA /app/shop.db\nA /app/__pycache__\nA /app/__pycache__/a.pyc\nC /tmp\nA /tmp/a\nA /srv\nA /srv/in\n";
    EXPECT_EQ(own_files_in(listing, {{.target = "/srv/in"}}), Texts{"/app/shop.db"});
}

TEST(ContainerStarter, IsKnownByNameOrByItsOnlyImage) {
    std::vector<Container> all = containers_in("docker", docker_inspection);
    auto const is_started_by = [&all](std::string_view command) {
        return starts({.unit = "a.service", .creates_containers = true, .words = spaced(command)}, all.front(), all);
    };
    EXPECT_TRUE(is_started_by("/usr/bin/docker run --name shop_db_1 other"));
    EXPECT_TRUE(is_started_by("/usr/bin/docker start -a shop_db_1"));
    EXPECT_FALSE(is_started_by("/usr/bin/docker run --name web --link shop_db_1 db:1"));
    EXPECT_TRUE(is_started_by("/usr/bin/docker run db:1"));
    all.push_back(all.front());
    EXPECT_FALSE(is_started_by("/usr/bin/docker run db:1"));
}

}  // namespace
}  // namespace clusterd::applications
