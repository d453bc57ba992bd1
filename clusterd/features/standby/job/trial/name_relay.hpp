// Gives the sandbox the answers of the machine's name servers. Only a question's name and type leave the sandbox.
//
// Each name server has a stand-in in a further network namespace, because the tried service may need port 53 itself. The
// stand-ins' sockets belong to the supervisor.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/trial_records.hpp"

#include <netinet/in.h>
#include <poll.h>
#include <map>

namespace clusterd::trial {

class NameRelay {
public:
    NameRelay();

    // Called in the sandbox. If the kernel has no veth interfaces, lookups fail there as they do without a network.
    void connect_sandbox() const;

    // These are called by the supervisor.
    std::vector<pollfd> descriptors() const;
    void relay();
    std::vector<std::string> servers() const;
    std::vector<LookedUpName> names() const;

private:
    struct Asked {
        sockaddr_in client{};
        std::string question;
    };
    struct Server {
        std::string address;
        UniqueFd inner = {}, outer = {};
        std::map<std::string, Asked> waiting = {};  // By the two bytes of the id.
    };

    void take_socket();
    void pass_question(Server& server);
    void pass_answer(Server& server);
    static void answer_with_failure(Server& server);
    void note(std::string const& question, std::string_view answer);

    std::vector<Server> servers_;
    UniqueFd sockets_in_, sockets_out_;
    std::map<std::string, LookedUpName> names_;
    std::size_t questions_ = 0;
};

}  // namespace clusterd::trial
