// See print_queue.hpp.
#include "resources/shares/print_queue.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/attributes.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/shares/print_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration look_takes = std::chrono::seconds(10);
constexpr Duration look_again = std::chrono::milliseconds(300);  // for jobs that are still printed
constexpr Duration stall_time = std::chrono::seconds(2);         // without progress, until a stop gives up waiting
constexpr Duration leave_time = std::chrono::seconds(3);         // of a stop's deadline, for what comes after the waiting

class PrintQueue final : public Driver {
public:
    PrintQueue(ResourceSpec const& resource, DriverContext context)
        : resource_(resource),
          name_(resource.name),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          watch_(context_.guard, context_.events, context_.changed) {
        queue_ = attributes_.text("queue", name_);
        model_ = attributes_.text("model", "everywhere");
        socket_ = attributes_.text("cups-socket", usual_cups_socket);
        settings_.env = {"LC_ALL=C", "CUPS_SERVER=" + socket_};
        wait_ = attributes_.duration("wait", std::chrono::seconds(20));
        is_server_checked_ = resource.attributes.contains("server-checked");
        every_ = attributes_.duration("check-every", std::chrono::seconds(5));
    }

    // A queue that neither takes nor prints jobs is offline: it keeps what was left in it.
    DriverOutcome probe(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        auto const seen = look(shot, deadline);
        if (!seen) return {ResourceState::unknown, say(seen.error()), true};
        if (!seen->server || !seen->there || (!seen->enabled && !seen->accepting)) return {ResourceState::offline, {}, true};
        return watch(judged(seen));
    }

    DriverOutcome start(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        auto const before = look(shot, deadline);
        auto const pause = before ? pause_of(*before) : std::nullopt;
        bool const is_new = !before || !before->there;  // Otherwise the settings that the XML does not name stay.
        std::vector<std::string> add{"lpadmin", "-p", queue_, "-v", attributes_.text("device")};
        if (is_new || !attributes_.text("info").empty()) add.insert(add.end(), {"-D", attributes_.text("info", queue_)});
        if (std::string const ppd = attributes_.text("ppd"); !ppd.empty())
            add.insert(add.end(), {"-P", ppd});
        else if (model_ != "everywhere" || !knows_printer(shot, deadline))
            add.insert(add.end(), {"-m", model_});
        if (std::string const where = attributes_.text("location"); !where.empty()) add.insert(add.end(), {"-L", where});
        add.insert(add.end(), {"-o", std::string("printer-is-shared=") + (attributes_.yes("shared", true) ? "true" : "false")});
        // A printer that is off keeps its jobs waiting, and the queue as it is: CUPS would disable it.
        if (is_new) add.insert(add.end(), {"-o", "printer-error-policy=retry-job"});
        using Commands = std::vector<std::vector<std::string>>;
        // cupsaccept erases the reason, and only lpadmin makes CUPS save it again.
        for (auto const& argv : pause ? Commands{{"cupsaccept", queue_}, {"cupsdisable", "-r", *pause, queue_}, add}
                                      : Commands{add, {"cupsenable", queue_}, {"cupsaccept", queue_}}) {
            OneShotResult const result = shot.run(name_, "start", argv, settings_, before_deadline(deadline));
            if (!result.succeeded()) return cannot_start(shot, argv.front(), result, deadline);
        }
        if (model_ != "raw" && attributes_.text("ppd").empty()) {
            // lpadmin says that all is well, also where it could not ask the printer what it can do.
            OneShotResult const can =
                shot.run(name_, "start", {"lpoptions", "-p", queue_, "-l"}, settings_, before_deadline(deadline));
            if (!can.succeeded() || can.output.find("Unable to get PPD") != std::string::npos)
                return {ResourceState::failed,
                        say(fmt::format("CUPS could not create the queue with model {}. Check that the printer at {} is powered on "
                                        "and supports IPP Everywhere, or set the attribute 'ppd' or model=\"raw\"",
                                        model_, attributes_.text("device"))),
                        true};
        }
        DriverOutcome const outcome = judged(look(shot, deadline));
        if (outcome.state == ResourceState::online) return watch(outcome);
        return outcome.state == ResourceState::unknown ? DriverOutcome{ResourceState::failed, outcome.message, true} : outcome;
    }

    // No new jobs; those that are there are printed, as long as the printer takes them and there is time. The queue stays with its
    // settings and jobs, which may move with CUPS, and prints nothing.
    DriverOutcome stop(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        auto const seen = look(shot, deadline);
        if (!seen && is_server_checked_) return gone({});  // A scheduler that hangs takes no jobs.
        if (!seen) return {ResourceState::unknown, say(seen.error()), true};
        if (!seen->server || !seen->there) return gone({});
        if (OneShotResult const result = reject(shot, pause_of(*seen, is_online_), deadline); !result.succeeded())
            return not_ended(what_happened("cupsreject", result));
        Instant const until = std::min(boot_now() + (seen->enabled ? wait_ : Duration{0}), before_deadline(deadline) - leave_time);
        for (Instant progress = boot_now();
             boot_now() < std::min(until, progress + stall_time) && left_in_it(shot, deadline) != 0;) {
            std::this_thread::sleep_for(look_again);  // CUPS tells nobody when a job is done
            if (makes_progress(shot, deadline)) progress = boot_now();
        }
        auto const after = look(shot, deadline);  // The backend may have paused it meanwhile.
        return disabled(shot, pause_of(after && seen->enabled ? *after : *seen, is_online_), deadline);
    }

    DriverOutcome kill(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        auto const seen = look(shot, deadline);
        if (seen ? !seen->server || !seen->there : is_server_checked_.load()) return gone({});
        auto const pause = seen ? pause_of(*seen, is_online_) : std::nullopt;
        reject(shot, pause, deadline);
        return disabled(shot, pause, deadline);
    }

    void adjust(ResourceSpec const& resource) override { is_server_checked_ = resource.attributes.contains("server-checked"); }

    std::string obstacle(Instant) override { return server_obstacle(); }

private:
    std::string server_obstacle() const {
        return cups_is_listening(socket_) ? "" : "CUPS isn't running on this node; run: systemctl start cups";
    }
    std::string say(std::string const& what) const {
        return fmt::format("print queue {}{}: {}", name_, queue_ == name_ ? "" : " (" + queue_ + ")", what);
    }
    static std::string what_happened(std::string const& program, OneShotResult const& r) {
        if (r.end == OneShotResult::End::not_run) return fmt::format("{} can't be run: {}", program, r.error);
        if (r.end != OneShotResult::End::exited) return fmt::format("{} did not finish in time", program);
        std::string said = r.output.substr(0, r.output.find_last_not_of(" \n") + 1);
        if (std::size_t const line = said.rfind('\n'); line != std::string::npos) said.erase(0, line + 1);
        return said.empty() ? fmt::format("{} {}", program, exit_in_words(r.wait_status)) : said;
    }

    Result<QueueSeen> look(OneShot& shot, Instant deadline) const {
        auto seen = look_once(shot, deadline);
        // A queue that is deleted while lpstat runs appears to be enabled without accepting jobs.
        if (!seen || !seen->server || (seen->there && (seen->accepting || !seen->enabled))) return seen;
        return look_once(shot,
                         deadline);  // a cupsd that is just ending cuts lpstat off, which then says that there is no such queue
    }

    Result<QueueSeen> look_once(OneShot& shot, Instant deadline) const {
        OneShotResult const result = shot.run(name_, "status", {"lpstat", "-r", "-l", "-p", queue_, "-a", queue_, "-v", queue_}, settings_,
                                              std::min(boot_now() + look_takes, before_deadline(deadline)));
        if (result.end != OneShotResult::End::exited || WEXITSTATUS(result.wait_status) == 127)
            return Error{what_happened("lpstat", result)};  // 1: no such queue
        return read_lpstat(result.output, queue_);
    }

    // The printer need not be on for a queue that has already asked it.
    bool knows_printer(OneShot& shot, Instant deadline) const {
        std::string const options =
            " " + shot.run(name_, "start", {"lpoptions", "-p", queue_}, settings_, before_deadline(deadline)).output;
        return options.find(" device-uri=" + attributes_.text("device") + " ") != std::string::npos &&
               options.find("IPP Everywhere") != std::string::npos;
    }

    // A backend that cannot connect says so only in the language of the job, so the kernel is asked.
    bool makes_progress(OneShot& shot, Instant deadline) const {
        if (!may_be_connected(net::sockets_seen_by("self"), attributes_.text("device"))) return false;
        return is_making_progress(shot.run(name_, "status", {"lpstat", "-l", "-p", queue_}, settings_,
                                           std::min(boot_now() + look_takes, before_deadline(deadline)))
                                      .output);
    }

    std::optional<int> left_in_it(OneShot& shot, Instant deadline) const {
        OneShotResult const result = shot.run(name_, "status", {"lpstat", "-o", queue_}, settings_,
                                              std::min(boot_now() + look_takes, before_deadline(deadline)));
        if (!result.succeeded()) return std::nullopt;
        return count_jobs(result.output, queue_);
    }

    // Is it as it is to be while it is online?
    DriverOutcome judged(Result<QueueSeen> const& seen) const {
        if (!seen) return {ResourceState::unknown, say(seen.error()), true};
        std::string const why = seen->reason.empty() ? "" : " (" + seen->reason + ")";
        if (!seen->server)
            return {ResourceState::failed, say("CUPS isn't running on this node; run: systemctl start cups"), true,
                    server_obstacle()};
        if (!seen->there) return {ResourceState::failed, say("the queue was deleted from CUPS outside the cluster"), true};
        if (!seen->enabled) return {ResourceState::online, "the printer is paused" + why + ", and its jobs wait; to resume, run: cupsenable " + queue_};
        if (!seen->accepting) return {ResourceState::online, "the printer rejects jobs" + why + "; to resume, run: cupsaccept " + queue_};
        return {ResourceState::online, differences_from_xml(*seen), true};
    }

    std::string differences_from_xml(QueueSeen const& seen) const {
        std::vector<std::string> changed;
        if (!seen.device.empty() && !is_same_device(seen.device, attributes_.text("device")))
            changed.push_back(fmt::format("device=\"{}\"", seen.device));
        for (auto const& [name, value] : {std::pair{"info", seen.description}, {"location", seen.location}})
            if (std::string const own = attributes_.text(name); !own.empty() && trim(own) != value)
                changed.push_back(fmt::format("{}=\"{}\"", name, value));
        if (changed.empty()) return {};
        return fmt::format("the queue was changed in CUPS, and the next start or move undoes that; to keep the change, write {} "
                           "with: clusterctl edit",
                           fmt::join(changed, " "));
    }

    DriverOutcome cannot_start(OneShot& shot, std::string const& program, OneShotResult const& result, Instant deadline) const {
        bool const missing = result.end == OneShotResult::End::not_run && lasting_start_error(result.error);
        if (missing)
            return {ResourceState::failed, say(fmt::format("{} isn't installed on this node; install the package cups", program)),
                    false};
        auto const seen = look(shot, deadline);
        if (seen && !seen->server)
            return {ResourceState::failed, say("CUPS isn't running on this node; run: systemctl start cups"), true};
        return {ResourceState::failed, say(what_happened(program, result)), true};
    }

    OneShotResult reject(OneShot& shot, std::optional<std::string> const& pause, Instant deadline) const {
        return shot.run(name_, "stop", {"cupsreject", "-r", reason_of_stop(pause), queue_}, settings_, before_deadline(deadline));
    }

    DriverOutcome disabled(OneShot& shot, std::optional<std::string> const& pause, Instant deadline) {
        is_online_ = false;
        shot.run(name_, "stop", {"lpadmin", "-p", queue_, "-o", "printer-is-shared=false"}, settings_,
                 before_deadline(deadline));  // or CUPS would announce it
        shot.run(name_, "stop", {"cupsdisable", "-r", reason_of_stop(pause), queue_}, settings_, before_deadline(deadline));
        auto const seen = look(shot, deadline);
        if (!seen) return not_ended(seen.error());
        if (seen->there && (seen->enabled || seen->accepting))
            return not_ended("the queue still " + std::string(seen->enabled ? "prints" : "accepts jobs"));
        auto const jobs = left_in_it(shot, deadline);
        return gone(jobs.value_or(0) > 0 ? fmt::format("{} job{} stay{} in the queue; unless CUPS is protected and moves too, {} "
                                                       "printed when the group returns to this node; see lpstat -o {}",
                                                       *jobs, *jobs == 1 ? "" : "s", *jobs == 1 ? "s" : "",
                                                       *jobs == 1 ? "it is" : "they are", queue_)
                                         : "");
    }

    DriverOutcome not_ended(std::string const& why) const { return {ResourceState::failed, say(why), true}; }
    DriverOutcome gone(std::string const& remark) {
        is_online_ = false;
        if (auto const left = end_processes(context_.guard, name_, [this](std::string const& what) { return say(what); });
            left.state != ResourceState::offline)
            return left;
        return {ResourceState::offline, remark.empty() ? "" : say(remark), true};
    }

    // A printer's state is no fault of the node, so it only changes the message.
    DriverOutcome watch(DriverOutcome first) {
        is_online_ = true;
        watch_.begin({{every_, [this, told = first.message](OneShot& shot) mutable -> DriverOutcome {
                           DriverOutcome outcome = judged(look(shot, boot_now() + look_takes));
                           if (outcome.state == ResourceState::unknown && is_server_checked_) return {ResourceState::online, told};
                           if (outcome.state == ResourceState::online && std::exchange(told, outcome.message) != outcome.message)
                               context_.changed(outcome);
                           return outcome;
                       }}});
        return first;
    }

    ResourceSpec const resource_;
    std::string const name_;
    DriverContext const context_;
    Attributes const attributes_;
    std::string queue_, model_, socket_;
    CommandSettings settings_;
    Duration wait_{}, every_{};
    bool is_online_ = false;
    std::atomic<bool> is_server_checked_{false};  // A hang is left to cupsd's own check (config/server_checks.hpp).
    StatusWatch watch_;
};

}  // namespace

bool cups_is_listening(std::string const& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    int const fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool const refused = fd >= 0 && connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 &&
                         (errno == ENOENT || errno == ECONNREFUSED);
    if (fd >= 0) close(fd);
    return !refused;
}

DriverPtr make_print_queue_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<PrintQueue>(resource, std::move(context));
}

}  // namespace clusterd
