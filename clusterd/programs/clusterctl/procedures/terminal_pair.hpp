// A procedure's clock, screen, signals and commands in clusterctl.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/text/dialog.hpp"

namespace clusterd::tool {

class TerminalPair : public procedures::MachinePair {
public:
    // From here on, Ctrl-C, SIGTERM and a closed terminal are interruptions.
    TerminalPair(Options const& given, bool yes);

    void give(Command command) override;
    Instant now() const override;
    void sleep(Duration time) override;
    void say(std::string const& text) override { dialog.say(text); }
    void warn(std::string const& text) override { dialog.say(text, "Warning: ", Tone::warn); }
    void allow_settling(std::string const& command) override;
    void ignore_interruptions(bool ignore) override;
    void show_progress(std::string const& json) override;

    void list(procedures::Texts const& changes) const;
    // On a terminal, throws Stop unless the user agrees.
    void confirm() const;

    Options options;  // Commands wait, and print no results of their own.
    setup::Dialog const dialog;
};

void throw_if_interrupted();

}  // namespace clusterd::tool
