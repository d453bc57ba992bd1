// Asks a trial instance what the clients' view asks the owner.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/features/standby/model/messages/client_survey.hpp"

namespace clusterd::clients {

struct WorseAnswer {
    std::string text;        // Such as "GET https://shop.test/ gets HTTP status 403 instead of HTTP status 200".
    bool may_need_back_end;  // A healthy service could answer so if it is cut off from other machines.
};

// It connects to the group's addresses, and may need four seconds more than `deadline` allows.
std::vector<WorseAnswer> worse_answers(std::vector<Note> const& notes, std::string const& group, std::string const& resource,
                                       Instant deadline);

// It changes when the questions or their usual answers do.
std::string questions_stamp(std::vector<Note> const& notes, std::string const& group);

}  // namespace clusterd::clients
