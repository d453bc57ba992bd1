#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/features/update/duty/evidence_checks.hpp"
#include "clusterd/features/update/duty/operation_driver.hpp"
#include "clusterd/features/update/model/plans.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/older_findings.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <list>
#include <tuple>
#include <utility>

namespace clusterd::ops {
namespace {

constexpr int most_open_operations = 64, kept_updates = 5, kept_others = 15;
// More are kept for a moment, so that their callers can read the outcome.
constexpr int most_recently_ended = 100;
constexpr std::int64_t recently_ms = 10'000;
constexpr Duration operation_pace = std::chrono::milliseconds(100), operation_pace_per_resource = std::chrono::microseconds(100);

// Progress alone is not worth a write to the disk.
using Milestone = std::tuple<State, State, std::uint32_t, std::int64_t, bool, std::string, std::string>;
Milestone milestone_of(Operation const& operation) {
    return {operation.state,        operation.ending, operation.step,  operation.epoch,
            operation.abort_wanted, operation.memo,   operation.paused};
}

struct OperationEntry {
    Operation record;
    std::string json = {};  // As it was last sent or received.
    std::int64_t json_revision = -1;
    std::optional<Milestone> stored = {};
    std::unique_ptr<OperationDriver> driver = {};  // It exists until the operation is over.
};

// root's command may contain a password.
std::string public_json(Operation operation) {
    if (!operation.order.command.empty()) operation.order.command = "(hidden)";
    operation.tried_versions.reset();
    return operation_json(operation);
}

std::string boot_id_of_machine() {
    auto const text = os::read_file("/proc/sys/kernel/random/boot_id", 100);
    return text ? text->substr(0, text->find('\n')) : "unknown";
}

class OperationsDuty final : public Duty {
public:
    OperationsDuty(DutyContext context, DutyPost& post)
        : context_(std::move(context)), post_(post), file_(context_.loop, context_.paths.state_dir, [this] { wake(); }) {
        for (Operation& stored : file_.load()) {
            OperationEntry& entry = keep(std::move(stored), true);
            entry.stored = milestone_of(entry.record);
        }
    }

    void follow() override {
        if (std::ranges::any_of(entries_, [](OperationEntry const& entry) { return entry.driver != nullptr; })) wake();
    }

    void peer_connected() override {
        peer_has_sent_ = false;
        post_.tell_peer(greeting_json(each_json()));
    }

    void from_peer(std::string_view payload) override {
        auto received = read_operations(payload);
        if (!received) return;
        peer_has_sent_ = true;
        for (Operation& theirs : *received)
            if (OperationEntry const* const ours = find(theirs.id); ours == nullptr || supersedes(theirs, ours->record))
                keep(std::move(theirs), false);
        if (!entries_.empty()) wake();
    }

    void before(Effect const& effect) override {
        if (auto const* const update = std::get_if<effect::CommandUpdate>(&effect))
            for (OperationEntry const& entry : entries_)
                if (entry.driver) entry.driver->command_updated(*update);
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "list" || verb == "show" || verb == "plan") return api::Access::look;
        if (verb == "restart" || verb == "drill" || verb == "cancel") return api::Access::operate;
        if (verb == "update" || verb == "resume" || verb == "abort" || verb == "hard-drill") return api::Access::all;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (!needs(request.verb)) return Duty::answer(request, reply);
        auto order = read_order(request.body);
        if (!order) return reply(order.failure());
        order->user = request.user;
        if (is_synced() && peer_decides(request.verb, *order))
            return post_.ask(other(context_.self), request, std::chrono::seconds(30), reply);
        bool const is_update = request.verb == "update" || request.verb == "plan";
        bool const begins = is_update ? open_update() == nullptr : request.verb == "restart" || request.verb.ends_with("drill");
        if (!begins) return conclude(request.verb, *order, {}, reply);
        Status const status = context_.status();
        View const view = view_of(status);
        auto const planned = plan_operation(is_update ? "update" : request.verb, *order, view);
        auto const arrivals = planned ? arrivals_of(view, *planned) : std::vector<Arrival>();
        checks_.run(view, arrivals, order->force.value_or(false),
                    [this, verb = request.verb, asked = *order, reply](Evidence const& evidence) {
                        conclude(verb, asked, evidence, reply);
                    });
    }

private:
    void conclude(std::string const& verb, Order const& order, Evidence const& evidence, DutyReply const& reply) {
        Result<std::string> result = respond(verb, order, evidence);
        if (!result && verb == "update") context_.recorder.record(Severity::warning, operation_event, result.error());
        if (needs(verb) != api::Access::look) {
            publish(false);  // The peer must have the record before the reply.
            wake();
        }
        reply(std::move(result));
    }

    std::string const& own_name() const { return name_of(context_.node.spec(), context_.self); }
    bool is_synced() const { return peer_has_sent_ && post_.has_peer(); }

    // The worker's parent is the guard, which a reload keeps.
    View view_of(Status const& status) const {
        return {context_.loop.now(),
                status,
                context_.node.spec(),
                context_.readiness,
                [this] { return context_.recorder.history().failovers(); },
                boot_,
                fmt::format("{}/{}", boot_, getppid()),
                is_synced()};
    }

    OperationEntry* find(std::string const& id) {
        auto const found = std::ranges::find_if(entries_, [&id](OperationEntry const& entry) { return entry.record.id == id; });
        return found == entries_.end() ? nullptr : &*found;
    }

    OperationEntry* open_update() {
        for (OperationEntry& entry : entries_)
            if (entry.record.kind == Kind::update && !entry.record.is_over()) return &entry;
        return nullptr;
    }

    OperationEntry& keep(Operation operation, bool inherited) {
        OperationEntry* const known = find(operation.id);
        OperationEntry& entry = known != nullptr ? *known : entries_.emplace_back();
        entry.driver.reset();
        entry.record = std::move(operation);
        entry.json = operation_json(entry.record);
        entry.json_revision = entry.record.revision;
        if (!entry.record.is_over())
            entry.driver = std::make_unique<OperationDriver>(entry.record, inherited, context_, post_, [this] { wake(); });
        entries_.sort([](OperationEntry const& a, OperationEntry const& b) { return a.record.started_ms < b.record.started_ms; });
        return entry;
    }

    // The first node begins every update, so that two timers cannot begin two.
    bool peer_decides(std::string const& verb, Order const& order) {
        if (verb == "update" || verb == "resume") return context_.self != NodeIndex::a;
        OperationEntry const* const entry = verb == "abort" ? open_update() : verb == "cancel" ? find(order.id) : nullptr;
        return entry != nullptr && entry->record.state == State::running && entry->record.holder != own_name();
    }

    Result<std::string> respond(std::string const& verb, Order const& order, Evidence const& evidence) {
        if (verb == "list") {
            std::vector<std::string> all;
            for (OperationEntry const& entry : entries_) all.push_back(public_json(entry.record));
            return operations_json(all);
        }
        if (verb == "resume" || verb == "abort") {
            OperationEntry* const update = open_update();
            if (update == nullptr) return Error{"no update is running or stopped. 'clusterctl operations' lists the earlier ones"};
            return steer(verb, update->record, order);
        }
        if (verb != "show" && verb != "cancel") return begin(verb, order, evidence);
        OperationEntry* const entry = find(order.id);
        if (entry == nullptr) return Error{"there is no operation '" + order.id + "'. 'clusterctl operations' lists them"};
        if (verb == "show" || entry->record.is_over()) return public_json(entry->record);
        if (entry->record.kind == Kind::update) return Error{"to end an update, run 'clusterctl update --abort'"};
        return steer(verb, entry->record, order);
    }

    Result<std::string> steer(std::string const& verb, Operation& operation, Order const& order) {
        Status const status = context_.status();
        View const view = view_of(status);
        if (verb != "resume") {
            add_progress(operation, view.now, "aborted by " + order.user);
            request_abort(operation, view);
        } else if (operation.state == State::stopped) {
            if (!is_synced()) return Error{"the update cannot be resumed until " + view.peer().name + " is back"};
            operation.order.trial = operation.order.trial && order.trial;
            if (order.force) operation.order.force = order.force;
            add_progress(operation, view.now, "resumed by " + order.user);
            resume_update(operation, view);
            record_event(Severity::info, operation, "was resumed by " + order.user);
        }
        return public_json(operation);
    }

    // Whoever repeats the order of the running update follows that update. A command is not compared, because it is secret.
    static Result<std::string> join_update(Operation const& update, Order order) {
        if (update.state == State::stopped)
            return Error{"an earlier update has stopped: " + as_sentence(update.message) + " " + update.next};
        order.user = update.order.user;
        order.reason = update.order.reason;
        if (order != update.order || !order.command.empty())
            return Error{"another update is running. To follow it: clusterctl operations " + update.id};
        return public_json(update);
    }

    Result<std::string> begin(std::string const& verb, Order const& order, Evidence const& evidence) {
        bool const is_update = verb == "update" || verb == "plan";
        if (OperationEntry const* const update = is_update ? open_update() : nullptr) return join_update(update->record, order);
        Status const status = context_.status();
        auto planned = plan_operation(is_update ? "update" : verb, order, view_of(status));
        if (!planned) return planned.failure();
        int open = 0;
        for (OperationEntry const& entry : entries_) {
            if (conflict(entry.record, *planned))
                return Error{
                    fmt::format("the {} has not ended. See 'clusterctl operations {}'", title_of(entry.record), entry.record.id)};
            if (entry.driver && ++open == most_open_operations)
                return Error{"too many operations are running. Wait until some have ended"};
        }
        if (Reason const refusal = evidence.refusal())
            return Error{fmt::format("the {} is refused: {}", title_of(*planned), text_of(refusal))};
        for (Reason const& warning : evidence.warnings()) {
            if (planned->kind != Kind::drill) add_progress(*planned, context_.loop.now(), text_of(warning));
            if (is_update) planned->notes.push_back(text_of(warning));
        }
        if (verb == "plan") return public_json(*planned);
        planned->id = random_id();
        Operation& begun = keep(std::move(*planned), false).record;
        ++begun.revision;
        record_event(Severity::info, begun, "was begun by " + order.user + (order.reason.empty() ? "" : " (" + order.reason + ")"));
        return public_json(begun);
    }

    void record_event(Severity severity, Operation const& operation, std::string const& what) {
        context_.recorder.record(severity, operation_event,
                                 fmt::format("{} (operation {}) {}", title_of(operation), operation.id, what));
    }

    void wake() {
        timer_ = context_.loop.at(context_.loop.now().mono, [this] { work(); });
    }

    bool needs_attention(OperationEntry const& entry) const {
        Operation const& operation = entry.record;
        return entry.driver && (operation.paused == own_name() || operation.state == State::running);
    }

    void work() {
        auto const is_active = [this](OperationEntry const& entry) { return needs_attention(entry); };
        if (std::ranges::none_of(entries_, is_active)) return publish(false);
        Status const status = context_.status();
        Duration pace = operation_pace;
        for (GroupStatus const& group : status.groups) pace += operation_pace_per_resource * std::ssize(group.resources);
        timer_ = context_.loop.at(context_.loop.now().mono + pace, [this] { work(); });
        bool must_store = false;
        for (OperationEntry& entry : entries_)
            if (needs_attention(entry)) must_store = advance(entry, view_of(status)) || must_store;
        publish(must_store);
        for (OperationEntry const& entry : entries_)
            if (entry.driver) entry.driver->perform_task(file_);
    }

    bool advance(OperationEntry& entry, View const& view) {
        Operation const& operation = entry.record;
        State const previous = operation.state;
        bool const must_store = entry.driver->advance(view);
        if (operation.state != previous && operation.state != State::running) {
            bool const harmless = (operation.state == State::done && operation.next.empty()) || operation.state == State::refused ||
                                  operation.state == State::aborted;
            record_event(harmless ? Severity::info : Severity::warning, operation,
                         fmt::format("{}: {}", word_for(operation.state), operation.message));
        }
        if (operation.is_over()) entry.driver.reset();
        return must_store;
    }

    void publish(bool must_store) {
        for (OperationEntry& entry : entries_) {
            if (std::exchange(entry.stored, milestone_of(entry.record)) != milestone_of(entry.record)) must_store = true;
            if (std::exchange(entry.json_revision, entry.record.revision) == entry.record.revision) continue;
            entry.json = operation_json(entry.record);
            post_.tell_peer(operations_json({entry.json}));
        }
        forget_old();
        if (must_store) file_.save(operations_json(each_json()));
        post_.report(findings());
    }

    void forget_old() {
        int updates = 0, others = 0;
        for (auto entry = entries_.end(); entry != entries_.begin();) {
            Operation const& operation = (--entry)->record;
            if (!operation.is_over()) continue;
            int const kept = context_.loop.now().wall_ms - operation.ended_ms < recently_ms ? most_recently_ended : kept_others;
            if (operation.kind == Kind::update ? ++updates > kept_updates : ++others > kept) entry = entries_.erase(entry);
        }
    }

    std::vector<std::string> each_json() const {
        std::vector<std::string> all;
        for (OperationEntry const& entry : entries_) all.push_back(entry.json);
        return all;
    }

    std::vector<Finding> findings() {
        OperationEntry const* const entry = open_update();
        if (entry == nullptr) return {};
        Operation const& update = entry->record;
        if (update.state == State::stopped)
            return {{.cause = Cause::update_stopped,
                     .message = "The update has stopped: " + as_sentence(update.message),
                     .next = update.next,
                     .steps = steps_in_sentences(update.next)}};
        return {advised({Cause::updating, "The nodes are being updated, one after the other."},
                        "To follow it: " + ctl_step("operations " + update.id))};
    }

    DutyContext const context_;
    DutyPost& post_;
    std::string const boot_ = boot_id_of_machine();
    OperationFile file_;
    EvidenceChecks checks_{context_, post_};
    std::list<OperationEntry> entries_;  // The oldest is first.
    bool peer_has_sent_ = false;
    Loop::HandlePtr timer_;
};

}  // namespace

std::unique_ptr<Duty> make_operations_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<OperationsDuty>(context, post);
}

}  // namespace clusterd::ops
