#include "clusterd/features/setup/command/remote/helper.hpp"

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/features/setup/command/remote/helper_actions.hpp"
#include "clusterd/features/setup/command/remote/messages.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <syslog.h>
#include <unistd.h>
#include <csignal>

namespace clusterd::tool::setup {
namespace {

class Helper {
public:
    using End = HelperOutcome::End;

    explicit Helper(std::function<void(std::string const&)> report) : report_(std::move(report)) {
        offer_helper_actions(performer_);
    }

    HelperResponse respond(HelperRequest const& request) {
        if (end_ == End::never_contacted) {
            end_ = End::unchanged;
            report_("Connected. Setup continues on the other machine. Leave this command running until it ends.");
        }
        if (::geteuid() != 0) return {.error = "the login is not root. Use root@HOST, or USER@HOST with a user who may use sudo"};
        std::string text = CLUSTERD_VERSION;
        auto const failure = request.call ? failure_from([&] { text = perform(*request.call); }) : std::nullopt;
        if (failure) return {.error = failure->message, .refused = failure->code == exit_refused};
        return {.text = text};
    }

    // The helper's lock would block the command that settles the journal.
    bool must_notice_silence() const { return end_ == End::unfinished; }

    HelperOutcome finish() {
        if (!performer_.would_undo_alone()) return {end_, performer_.left()};
        ::syslog(LOG_WARNING, "clusterctl setup was interrupted or is out of reach. Its changes on this machine are being undone.");
        report_("Undoing the changes");
        // A second Ctrl-C must not leave half of the changes in place.
        for (int const signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
        performer_.abandon();
        for (std::string const& failure : performer_.left()) ::syslog(LOG_ERR, "A change could not be undone: %s", failure.c_str());
        return {end_, performer_.left()};
    }

private:
    std::string perform(ActionCall const& call) {
        if (call.action.name == MarkJournal::name) {
            JournalHead const head = unpack<MarkJournal>(call.action.body).head;
            committed_ = head.phase == JournalPhase::committed || (committed_ && head.id.empty());
        }
        return performer_.perform(call);
    }

    void store(std::string const& name, std::string const& text) {
        files_.store(name, text);
        if (!text.empty() && end_ != End::unfinished) report_("Making the changes");
        end_ = !text.empty() ? End::unfinished : committed_ ? End::kept : End::undone;
    }

    std::function<void(std::string const&)> report_;
    End end_ = End::never_contacted;
    bool committed_ = false;
    JournalStorage const files_ = journal_files(journal_directory(usual_state_directory));
    Performer performer_{{files_.load, [this](std::string const& name, std::string const& text) { store(name, text); }}};
};

}  // namespace

HelperOutcome serve_setup(Channel& channel, std::function<void(std::string const&)> const& report) {
    catch_interrupts({SIGHUP});
    std::signal(SIGPIPE, SIG_IGN);
    Helper helper(report);
    channel.send(helper_greeting);
    Instant last_contact = boot_now();
    while (!interrupted && !channel.has_ended()) {
        auto const line = channel.receive(std::chrono::seconds(1));
        if (!line && helper.must_notice_silence() && boot_now() - last_contact > helper_silence_limit) break;
        if (!line) continue;
        // An empty line only shows that setup is still there.
        if (!line->empty()) {
            auto const request = parse_request_line(*line);
            HelperResponse response = request ? helper.respond(*request) : HelperResponse{.error = request.error()};
            response.id = request ? request->id : 0;
            if (!channel.send(response_line(response))) break;
        }
        last_contact = boot_now();
    }
    channel.finish_sending();
    return helper.finish();
}

}  // namespace clusterd::tool::setup
