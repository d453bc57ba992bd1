// The user's choices, from the command line and from the questions on a terminal, and their validation. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "config/text/values.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd::tool::setup {

// An empty text means that the user has not chosen yet.
struct Answers {
    std::string peer, address, port, group, name, timing;
    std::vector<std::string> services;
    std::vector<std::string> links;               // Each is LOCAL,PEER.
    std::vector<std::string> private_links = {};  // Each is the address of one end.

    std::string quorum_disk, witness, etcd, fence_agent, gateway;
    std::string etcd_ca_file, etcd_certificate_file, etcd_key_file, etcd_header_file;
    std::vector<std::string> fence_parameters;    // Each is [NODE:]NAME=VALUE.
    std::vector<std::string> fence_secret_files;  // Each is [NODE:]NAME=FILE.
    std::vector<std::string> fence_secrets;       // Each is [NODE:]NAME=SECRET, as typed or as read from one of those files.
    std::string fence_timeout;
    std::string shares_data;
    std::string finish_connections = {};
    std::string overwrite;
    bool open_ports = false;

    std::string from = {};  // The old manager of a cut-over.
    bool undo = false, accept_differences = false;

    bool yes = false, dry_run = false, join = false, skip_test = false, keep_key = false;
    bool no_files = false;

    std::string database = {}, primary = {}, root_password_file = {}, root_password = {};

    std::vector<std::string> protect = {}, with = {}, without = {};
    std::string storage = {}, replicate = {};

    std::string package = {};

    bool no_service = false;  // The user has chosen `--service none`.
    bool no_protect = false;

    ThirdVote vote() const;
    std::vector<std::string> units() const;  // The services, with the suffix .service.
};

// The address of --address. The length is 0 if the user gave no prefix length.
Result<IpPrefix> parse_virtual_address(std::string const& text);

// [USER@]HOST, with only the characters that are safe in every ssh configuration.
std::optional<Error> check_host(std::string const& text);
std::string host_without_user(std::string const& text);

// As with check_host(), each error continues a sentence that begins with the text.
std::optional<Error> check_service(std::string const& text);
std::optional<Error> check_absolute_path(std::string const& text);
std::optional<Error> check_etcd(std::string const& text);
std::optional<Error> check_fence_agent(std::string const& text);
std::optional<Error> check_gateway(std::string const& text);
std::optional<Error> check_port(std::string const& text);
std::optional<Error> check_timing(std::string const& text);

// A port number, or 0 for "none".
Result<int> parse_service_port(std::string const& text);

// A profile's name, "vm", or the length of a permit. The result's profile is empty unless <timing> has a profile of that name.
Result<Timing> parse_timing_choice(std::string const& text);

struct FenceParameter {
    std::string node;  // It is empty if the parameter applies to both nodes.
    std::string name, value;
};
// The error never repeats the value.
Result<FenceParameter> parse_fence_parameter(std::string const& text);

// The URLs of --etcd, separated by spaces. A URL without a path gets the cluster's name as its path.
Result<std::string> etcd_urls(std::string const& text, std::string const& cluster);

// Follows the answer to the question for the third vote: a kind or its number, and then its place, as in "witness gamma". A fence
// agent may be followed by its parameters. Returns the kind. Without a place, or after an error, `answers` is unchanged.
Result<ThirdVote> take_vote_choice(std::string const& line, Answers& answers);

// Two database servers that are not replicated would have different data. Unless the user says that the data is shared,
// such a service therefore becomes `database`.
void recognise_database(Answers& answers);

// Follows what the options mean together: `--service none` names no service, and an application's --database is replicated.
void interpret_options(Answers& answers);

// Services together with a database or with --protect are one application, so they all become `protect`.
void recognise_application(Answers& answers);

// The first error in the choices that have been made. The message names the option.
std::optional<Error> check_answers(Answers const& answers);

// The first choice that is missing although setup cannot propose an answer.
std::optional<Error> check_complete(Answers const& answers);

}  // namespace clusterd::tool::setup
