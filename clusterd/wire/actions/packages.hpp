// The actions by which `clusterctl protect` gives the other node a vendor's packages and repository, the packages' answers,
// and its mail. The job "data" performs them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

struct PackageOffer {
    std::string name = {}, version = {}, maintainer = {};
};

// What the node has of these packages, and what it can download. Changes nothing.
struct FindOffers {
    static constexpr char const* name = "find_offers";
    struct Reply {
        Texts installed = {};
        std::vector<PackageOffer> offers = {};
        Texts repositories = {};  // Those of the question that it has.
    };
    Texts packages = {};
    Texts repositories = {};  // Their addresses, and the paths of their files.
};

// Takes a repository's files from the archive of StoreImagePart. If the node cannot use the repository, it fails and keeps none.
struct AddRepository {
    static constexpr char const* name = "add_repository";
    using Reply = NoReply;
    std::string file = {};  // In sources.list.d.
};

// Gives debconf these answers, in the format of debconf-set-selections. It must enter no journal, because some are secret.
struct StoreAnswers {
    static constexpr char const* name = "store_answers";
    using Reply = NoReply;
    std::string answers = {};
};

// Takes the mail transfer agent's settings from the archive of StoreImagePart, and enables and starts the agent.
struct AdoptMailSettings {
    static constexpr char const* name = "adopt_mail_settings";
    using Reply = NoReply;
    bool keeps_reach = false;  // Otherwise it listens only on the loopback addresses.
};

// `sendmail` hands its mail to the server while this node lacks the queue. An empty server ends that.
struct ForwardMail {
    static constexpr char const* name = "forward_mail";
    using Reply = NoReply;
    std::string server = {}, source = {};
};

}  // namespace clusterd::procedures
