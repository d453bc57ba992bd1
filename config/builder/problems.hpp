// Collects what is wrong with a file. Inside config/ only.
#pragma once

#include "config/parse.hpp"

namespace clusterd {

class ProblemList {
public:
    explicit ProblemList(Standing standing = Standing::proposed) : standing_(standing) {}
    void error(int line, std::string message) { add({line, false, std::move(message)}); }
    void warning(int line, std::string message) { add({line, true, std::move(message)}); }
    // A rule that configurations may be older than: what counts already goes on.
    void newer_rule(int line, std::string message) { add({line, standing_ == Standing::counts, std::move(message)}); }
    // Nobody reads the warnings about a configuration that is active already, and a worker may be in a hurry to parse it.
    bool wants_advice() const { return standing_ == Standing::proposed && !full(); }
    bool is_about_stored_text() const { return standing_ == Standing::counts; }
    bool any_error() const { return errors_ > 0; }
    // No more will be told in full: searching for names that are near would be work for nothing.
    bool full() const { return problems_.size() >= config_max_problems; }
    // By line, the order of finding within one; at the end how many more there are.
    std::vector<Problem> take();

private:
    void add(Problem problem);
    Standing const standing_;
    std::vector<Problem> problems_;
    std::size_t errors_ = 0, dropped_ = 0;
};

// A value from the file as a message may show it: in quotes, printable, shortened.
// This is an object because a call of a function named `quoted` would find std::quoted by argument-dependent lookup.
inline constexpr struct Quoted {
    std::string operator()(std::string_view value) const;
} quoted;

}  // namespace clusterd
