#include "clusterd/features/standby/job/clients/trial_questions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/clients/asking.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"
#include "clusterd/wire/config_hash.hpp"

#include <fmt/format.h>

#include <ctime>

namespace clusterd::clients {
namespace {

// The question for the root zone needs other machines.
std::vector<Question> questions_for_trial(std::vector<Note> const& notes, std::string const& resource) {
    auto questions = usual_questions(notes, resource);
    std::erase_if(questions, [&notes](Question const& each) {
        return each.answer.grade < Grade::refused || each.name == "." || each.dialect == "none" ||
               each.dialect != noted(notes, dialect_key(each));
    });
    for (Question each : std::vector(questions)) {
        each.asker = Asker::outsider;
        each.answer = noted_answer(noted(notes, answer_key(each)));
        if (each.answer.grade > Grade::refused) questions.push_back(std::move(each));
    }
    return questions;
}

bool has_newly_expired(Question const& question, std::vector<Note> const& notes) {
    std::int64_t const until = question.credentials.valid_until;
    return until != 0 && until <= std::time(nullptr) && !noted(notes, "unexpired, " + tls_properties_key(question)).empty();
}

}  // namespace

std::vector<WorseAnswer> worse_answers(std::vector<Note> const& notes, std::string const& /*group*/, std::string const& resource,
                                       Instant deadline) {
    std::vector<Question> const usual = questions_for_trial(notes, resource);
    std::vector<Question> asked = usual;
    std::vector<Question*> all;
    for (Question& question : asked) {
        question.answer = {};
        all.push_back(&question);
    }
    ask_all(all, deadline);
    std::vector<WorseAnswer> worse;
    for (std::size_t index = 0; index < asked.size(); ++index) {
        Question const& now = asked[index];
        Grade const grade = now.answer.grade;
        if (grade == Grade::not_asked) continue;
        bool const is_own_fault =
            grade == Grade::unreachable || grade == Grade::refused || grade == Grade::missing || now.dialect.ends_with("dns");
        if (rank_of(grade) < rank_of(usual[index].answer.grade))
            worse.push_back({fmt::format("{} gets {} instead of {}", request_text(now), now.answer.text, usual[index].answer.text),
                             !is_own_fault});
        else if (std::string const loss = tls_regression_text(now.credentials, noted(notes, tls_properties_key(now)));
                 !loss.empty())
            worse.push_back({request_text(now) + " " + loss, false});
        else if (has_newly_expired(now, notes))
            worse.push_back({request_text(now) + " gets a certificate that has expired", false});
    }
    return worse;
}

std::string questions_stamp(std::vector<Note> const& notes, std::string const& group) {
    std::string all;
    for (Note const& note : notes)
        if (note.key.starts_with("group of: ") && note.value == group)
            for (Question const& question : questions_for_trial(notes, note.key.substr(note.key.rfind(' ') + 1)))
                all += fmt::format("{} {}\n", answer_key(question), rank_of(question.answer.grade));
    return hex_text(hash_config(all));
}

}  // namespace clusterd::clients
