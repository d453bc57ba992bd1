#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/machine/accounts/account_files.hpp"
#include "clusterd/features/data/machine/accounts/applying.hpp"
#include "clusterd/features/data/machine/accounts/record_files.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/run_child.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <poll.h>
#include <sys/stat.h>
#include <algorithm>
#include <functional>
#include <utility>

namespace clusterd::accounts {
namespace {

using procedures::AccountsOrder;
using procedures::Stop;
using Weight = AccountProblem::Weight;

constexpr int watch_interval_ms = 250;
constexpr Duration full_look_interval = std::chrono::seconds(10);  // For sudoers, and for commands that have failed.
constexpr std::size_t most_account_problems = 6, most_named_commands = 5;

// Empty after a success.
std::string failure_of_tool(Texts words) {
    if (!os::is_system_service()) return "clusterd does not run as clusterd.service";
    std::string const program = machine::program_path(words[0]);
    if (program.empty()) return words[0] + " is not installed";
    auto const ran = os::run_child({.argv = std::move(words), .program = program, .own_process_group = true},
                                   {.timeout = std::chrono::seconds(60), .max_output = 1024});
    if (!ran) return ran.error();
    if (ran->success()) return {};
    auto const lines = split_lines(trim(ran->output));
    return lines.empty() ? program + " has failed" : std::string(trim_end(lines.back(), ". "));
}

// The worst problems come first.
std::vector<AccountProblem> summary_of(std::map<Key, AccountProblem> const& problems) {
    std::vector<AccountProblem> all;
    for (auto const& entry : problems) all.push_back(entry.second);
    std::ranges::stable_sort(all, std::greater(), &AccountProblem::weight);
    if (all.size() <= most_account_problems) return all;
    all[most_account_problems - 1].message += fmt::format(" There are {} more such problems.", all.size() - most_account_problems);
    all.resize(most_account_problems);
    return all;
}

class Keeper {
public:
    explicit Keeper(AccountsOrder const& first) : file_(first.state_directory) { file_.load(record_, memory_); }

    void take(AccountsOrder order) {
        if (!order.record.empty()) peers_.push_back(std::move(order.record));
        order_ = std::move(order);
        reads_storage_ = true;
        due_ = long_ago;
    }

    bool has_work() const { return boot_now() >= due_ || read_stamps() != stamps_; }

    procedures::AccountsReport work() {
        report_ = {.id = order_.id};
        stamps_ = read_stamps();
        due_ = boot_now() + full_look_interval;
        attempt([this] {
            look();
            merge_others();
            apply();
        });
        attempt([this] { file_.store(record_, memory_); });
        if (record_ != reported_ || !has_reported_) report_.record = record_text(reported_ = record_);
        has_reported_ = true;
        attempt([this] { store_on_filesystems(); });
        return std::move(report_);
    }

private:
    void attempt(std::function<void()> const& step) try { step(); } catch (Stop const& stop) {
        AccountSelection const& first = order_.selections.at(0);
        AccountProblem const problem{Weight::differs, first.group, first.resource,
                                     fmt::format("The accounts on {} may not follow: {}.", order_.node, stop.message),
                                     "Fix that cause. clusterd tries again by itself."};
        if (std::ranges::count(report_.problems, problem) == 0) report_.problems.push_back(problem);
    }

    void look() {
        look_ = look_at_accounts();
        stamps_ = look_.stamps;
        look_.selections = order_.selections;
        look_.now_ms =
            std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
        if (is_restored(memory_, look_))
            report_.events.push_back(fmt::format(
                "the account files on {} were replaced without the account tools, so no removal or other change was recorded",
                order_.node));
        Record record = record_;
        Memory memory = memory_;
        record_changes(record, memory, look_);
        if (record_text(record).size() > longest_record || record_text(memory.seen).size() > longest_record)
            throw Stop{.message = "there are too many accounts for a record of 2 MiB"};
        record_ = std::move(record);
        memory_ = std::move(memory);
    }

    Texts own_mounts() const {
        Texts mounts;
        for (AccountSelection const& selection : order_.selections)
            if (selection.is_owned && !selection.mounts.empty()) mounts.push_back(selection.mounts.front());
        return mounts;
    }

    void merge_others() {
        Record const before = record_;
        for (std::string const& text : std::exchange(peers_, {}))
            attempt([&] { merge(record_, procedures::value_or_stop(parse_record(text))); });
        if (std::exchange(reads_storage_, false))
            for (std::string const& mount : own_mounts()) attempt([&] { merge(record_, stored_[mount] = record_on(mount)); });
        if (record_ != before) look();
    }

    // The record there may be newer if the filesystem has been mounted since it was read.
    void store_on_filesystems() {
        for (std::string const& mount : own_mounts()) {
            if (stored_[mount] == record_) continue;
            Record both = record_on(mount);
            merge(both, record_);
            store_record_on(mount, both);
            reads_storage_ = reads_storage_ || both != record_;
            stored_[mount] = record_;
        }
    }

    void apply() {
        Application plan = plan_application(record_, memory_, look_, order_.node, order_.peer);
        Texts done;
        Keys failed;
        for (AccountCommand const& command : plan.commands) {
            if (failed.contains(command.account) && command.words[0] != "gpasswd") continue;
            std::string const failure = failure_of_tool(command.words);
            if (failure.empty()) done.push_back(fmt::format("{}", fmt::join(command.words, " ")));
            if (failure.empty() || !failed.insert(command.account).second) continue;
            AccountSelection const& selection = *plan.covered.at(command.account);
            plan.problems[command.account] = {
                Weight::differs, selection.group, selection.resource,
                fmt::format("The account {} could not be changed on {}: {}.", command.account.name, order_.node, failure),
                "Fix that cause. clusterd tries again by itself."};
        }
        std::ranges::copy(summary_of(plan.problems), std::back_inserter(report_.problems));
        if (done.empty()) return;
        for (std::string const& command : done) fmt::print(stderr, "accounts: {}\n", command);
        Names changed;
        for (AccountCommand const& command : plan.commands)
            if (!failed.contains(command.account)) changed.insert(command.account.name);
        if (!changed.empty())
            report_.events.push_back(
                changed.size() > most_named_commands
                    ? fmt::format("{} accounts were changed to match the record", changed.size())
                    : fmt::format("these accounts were changed to match the record: {}", fmt::join(changed, ", ")));
        look();
        due_ = long_ago;  // An administrator's change may have come in between.
        if (!failed.empty() || std::exchange(last_done_, done) == done) due_ = boot_now() + full_look_interval;
    }

    AccountsFile file_;
    AccountsOrder order_;
    Record record_, reported_;
    Memory memory_;
    Look look_;
    Texts peers_;                           // Records that wait to be merged.
    std::map<std::string, Record> stored_;  // By mount point.
    Texts last_done_;
    bool reads_storage_ = false, has_reported_ = false;
    Stamps stamps_;
    Instant due_ = long_ago;
    procedures::AccountsReport report_;
};

}  // namespace

void run_accounts_job(JobChannel& channel) {
    ::umask(022);
    auto const first = procedures::unpack<AccountsOrder>(channel.receive());
    Keeper keeper(first);
    keeper.take(first);
    for (pollfd input{channel.fd(), POLLIN, 0};; ::poll(&input, 1, watch_interval_ms)) {
        while (auto const line = channel.try_receive()) keeper.take(procedures::unpack<AccountsOrder>(*line));
        if (keeper.has_work()) channel.send(procedures::pack(keeper.work()));
    }
}

}  // namespace clusterd::accounts
