// Chooses the questions of each round, and judges their answers. docs/reference/standby-checks.md states the rules. Pure.
#pragma once

#include "clusterd/features/standby/duty/clients/question_pace.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"

namespace clusterd::clients {

class Inquirer {
public:
    // Completes the planned services with what is known of them, and adds the questions that are due.
    void plan(Inquiry& inquiry, Notes const& notes, std::string const& peer, Instant now);
    // `inquiry` has only the services that are healthy on this node. Call it after judge_ports(), whose findings it does not
    // repeat.
    void judge(Verdicts& verdicts, Inquiry const& inquiry, Instant now, std::int64_t unix_time);
    // Repeats the questions whose answers have become worse, as far as no ban threatens.
    void hurry();
    // Up to eight of the group's web pages that were good when the owner last asked for them.
    std::vector<Question> good_pages(std::string const& group) const;
    // Whether there are ports or questions that have had no turn yet.
    bool is_learning() const { return is_learning_; }

    // The standby also repeats http checks, and their refusals count too. Call these before its visit and after the round.
    void withhold_refused_checks(std::vector<Port>& ports, Instant now);
    void count_refused_checks(std::vector<Port> const& ports, Instant now);

private:
    struct Asked {
        Question last = {};  // Its answer is forgotten when the service stops.
        Pace pace = {};
        bool is_worse = false;
    };
    struct Known {
        Service service = {};
        std::vector<Listener> steady = {};  // These were there in two rounds, or have been identified.
        std::map<std::string, Asked> asked = {};
        std::map<std::string, Pace> identified = {};
    };
    struct RefusedCheck {
        int status = 0;
        Pace pace = {};
    };

    static std::vector<Question> questions_at(Known const& known, Listener const& listener, Notes const& notes,
                                              std::string const& peer);
    static bool wants_identifying(Known const& known, Question const& port, Notes const& notes, Instant now);
    void plan_port(Known& known, Listener const& listener, Inquiry& inquiry, Notes const& notes, std::string const& peer,
                   Instant now);
    static void forget_refusals_from_afar(Known& known, Instant due);
    void take_service(Service const& service, Notes const& notes, Instant now);
    void take_dialect(Notes& notes, Question const& question, Instant now);
    void take_answer(Verdicts& verdicts, Question const& question, Instant now);
    void judge_service(Verdicts& verdicts, Known& known, Instant now, std::int64_t unix_time);

    std::map<std::string, Known> known_;                              // By resource.
    std::map<std::pair<std::string, Asker>, RefusalBudget> budgets_;  // By resource, as each jail counts for itself.
    std::map<std::string, RefusedCheck> refused_checks_;
    bool is_learning_ = false, has_peer_ = false;
};

}  // namespace clusterd::clients
