// Two machines on one network, and a plan for them, which the tests of setup vary.
#pragma once

#include "clusterd/features/setup/command/plan_output.hpp"
#include "config/parse.hpp"
#include "config/profiles/shipped.hpp"

#include <gmock/gmock.h>

namespace clusterd::tool::setup {

inline PairFacts sample_machines() {
    UnitFacts const nginx{.name = "nginx.service", .real_name = "nginx.service", .installed = true, .ports = {{"", 443}, {"", 80}}};
    MachineFacts alpha{.name = "alpha", .boot_id = "1", .has_systemd = true, .units = {nginx}};
    MachineFacts beta{.name = "beta", .boot_id = "2", .has_systemd = true, .units = {nginx}};
    alpha.addresses = {{"eth0", "10.0.0.11", 24, 1500}};
    beta.addresses = {{"eth0", "10.0.0.12", 24, 1500}};
    return {alpha, beta};
}

inline Profiles sample_profiles() {
    return {shipped_profiles().at("apache.xml"), shipped_profiles().at("bind.xml"), shipped_profiles().at("nginx.xml")};
}

inline Plan sample_plan(PairFacts const& facts = sample_machines(), std::string const& address = "10.0.0.100") {
    Plan plan{.cluster = "shop", .group = "web", .nodes = {facts[0].name, facts[1].name}, .units = {"nginx.service"}, .port = 80};
    plan.profiles = sample_profiles();
    plan.vote = ThirdVote::disk;
    plan.vote_target = "/dev/disk/by-id/quorum";
    EXPECT_TRUE(place_address(address, facts, plan));
    plan.links = *candidate_links({}, facts, plan);
    return plan;
}

// The plan's configuration must be valid, and must cause no warning.
inline Spec parsed_plan(Plan const& plan) {
    ParseResult const result = parse_config(configuration_of(plan), "cluster.xml");
    for (Problem const& problem : result.problems) ADD_FAILURE() << problem.message << "\n" << configuration_of(plan);
    return result.spec.value_or(Spec{});
}

template <class Value>
std::string error_text(Result<Value> const& result) {
    return result ? "no error" : result.error();
}

inline std::string error_text(std::optional<Error> const& error) {
    return error ? error->message : "no error";
}

}  // namespace clusterd::tool::setup
