// Which of the paths of an application status reports as state.
#include "clusterd/features/protect/machine/state.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/wire/application_state.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class StateLeftBehind : public testing::Test {
protected:
    Texts names() const {
        std::string const xml = R"(<cluster name="site">
  <node name="alpha"><link address="10.0.0.11"/></node>
  <node name="beta"><link address="10.0.0.12"/></node>
  <quorum disk="/dev/disk/by-id/scsi-1"/>
  <group name="shop"><service name="server" unit="shop.service"/>)" +
                                elements + "</group></cluster>";
        Texts found;
        for (LeftBehind const& each : state_among(facts, parse_config(xml, "").spec.value(), "shop")) found.push_back(each.name);
        return found;
    }

    void write(std::string const& directory) {
        facts.paths[directory] = {.clue = Clue::written, .written_file = directory + "/file"};
    }

    std::string elements;
    Facts facts;
};

TEST(StateReports, AnOptionalSettingReachesTheWorkerAsAdvice) {
    procedures::StateReport const report{.states = {{.name = "setting:sync", .is_advice = true}}};
    EXPECT_TRUE(procedures::unpack<procedures::StateReport>(procedures::pack(report)).states.at(0).is_advice);
}

TEST_F(StateLeftBehind, LogsCachesAndTemporaryFilesAreNone) {
    for (char const* const directory : {"/var/log/shop", "/var/cache/shop", "/run/shop", "/var/tmp/shop", "/srv/shop"})
        write(directory);
    EXPECT_THAT(names(), ElementsAre("/srv/shop"));
}

TEST_F(StateLeftBehind, WhatFollowsTheGroupIsNone) {
    for (char const* const directory : {"/etc/shop", "/srv/shop", "/var/lib/shop"}) write(directory);
    elements = R"(<data name="data" path="/var/lib/shop" storage="copy"/><files name="files" path="/etc/shop"/>)";
    EXPECT_THAT(names(), ElementsAre("/srv/shop"));
}

TEST_F(StateLeftBehind, AnEmptyDirectoryNeedsASign) {
    PathFacts& found = facts.paths["/var/lib/not-installed"] = {.clue = Clue::used, .is_writable = true, .users = {105}};
    EXPECT_THAT(names(), IsEmpty());
    found.is_mentioned = true;
    EXPECT_THAT(names(), ElementsAre("/var/lib/not-installed"));
    facts.is_stateless = true;
    EXPECT_THAT(names(), IsEmpty());
    found.is_declared = true;
    EXPECT_THAT(names(), ElementsAre("/var/lib/not-installed"));
}

TEST_F(StateLeftBehind, ALocalDatabaseCountsIfItIsUsed) {
    facts.servers = {
        {"mariadb.service", "mariadb", true}, {"redis.service", "redis", false}, {"postgres.service", "postgres", true, "db"}};
    EXPECT_THAT(names(), ElementsAre("mariadb.service"));
}

TEST(HostNames, MarkStateThatTheOtherNodeWouldNotFind) {
    for (char const* const name : {"rabbit@alpha", "rabbit@alpha.example.org", "alpha", "node-alpha"})
        EXPECT_TRUE(is_named_after_host(name, "alpha")) << name;
    for (char const* const name : {"rabbit@localhost", "alphabet", "rabbit@alpha2"})
        EXPECT_FALSE(is_named_after_host(name, "alpha")) << name;
    EXPECT_FALSE(is_named_after_host("db", "db"));
    EXPECT_TRUE(fixes_host_name("VirtualHost \"alpha.example.org\"\n", "alpha"));
    EXPECT_FALSE(fixes_host_name("# NODENAME=rabbit@alpha\nsort = alphabet\n", "alpha"));
}

TEST(Places, ANameCanMarkAFileAsScratch) {
    for (char const* const path :
         {"/opt/a/logs/today", "/opt/a/a.log", "/opt/a/a.log.1", "/var/lib/a/LOCK", "/home/a/.cache/x", "/srv/a.pid"})
        EXPECT_TRUE(is_scratch(path)) << path;
    for (char const* const path : {"/var/lib/blog/catalog", "/srv/logbook.db", "/var/lib/a/a.db-wal"})
        EXPECT_FALSE(is_scratch(path)) << path;
}

TEST(Places, SomeSettingsAreTheMachines) {
    for (char const* const path :
         {"/etc/nsswitch.conf", "/etc/krb5.keytab", "/etc/security/limits.conf", "/etc/ssl/private/ssl-cert-snakeoil.key"})
        EXPECT_EQ(zone_of(path), Zone::machine) << path;
    for (char const* const path :
         {"/etc/hostapd/hostapd.conf", "/etc/ssl/private/shop.key", "/etc/pam.d/shop", "/etc/systemd/system/a.service.d/b.conf"})
        EXPECT_EQ(zone_of(path), Zone::settings) << path;
}

TEST(Places, AConfigurationNamesLocalPorts) {
    EXPECT_THAT(
        local_ports_in("# localhost:1\nproxy_pass http://127.0.0.1:8080/;\nurl=redis://localhost:6379 10.0.0.1:80 localhost:99999"),
        ElementsAre(6379, 8080));
}

TEST(Places, AScriptNamesItsCommands) {
    EXPECT_THAT(commands_in("#!/usr/bin/env python3\nimport os\n"), ElementsAre("python3"));
    EXPECT_THAT(commands_in("#!/bin/sh -e\n# make it\nA=b curl x | jq .\nif sqlite3 y; then exec php z; fi\n"),
                ElementsAre("/bin/sh", "curl", "fi", "jq", "php", "sqlite3"));
}

}  // namespace
}  // namespace clusterd::applications
