// Runs what may never return - a system call on a disk that doesn't answer - in a thread of its own, which is left behind where it hangs: no signal
// ends it, and whoever waits for it must be able to go on. Used by drivers of disks.
//
// At most one thread an object, whatever is asked: while one hangs, the next run waits for the same one.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <pthread.h>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace clusterd {

template <class T>
class Patience {
public:
    // Asked by the work before each further step: is anybody still waiting for what comes of it?
    using Wanted = std::function<bool()>;
    using Work = std::function<T(Wanted const&)>;

    explicit Patience(char const* thread_name) : name_(thread_name) {}

    // Nothing where it hangs until `deadline`, or was cancelled. From one thread at a time.
    // `same`: where an earlier run still hangs, what comes of that will do; else it has to end first.
    std::optional<T> run(Work work, Instant deadline, bool same) {
        for (;;) {
            std::shared_ptr<Job> job;
            bool mine = false;
            {
                std::lock_guard lock(mutex_);
                if (cancelled_) return {};
                bool late = false;  // what came after its run had given up is of then, not of now
                if (job_) {
                    std::lock_guard inner(job_->mutex);
                    late = job_->done;
                }
                if (!job_ || late) {
                    mine = true;
                    job_ = std::make_shared<Job>();
                    std::thread([job = job_, work = std::move(work), name = name_] {
                        pthread_setname_np(pthread_self(), name);
                        T value = work([&job] {
                            std::lock_guard inner(job->mutex);
                            return !job->cancelled && !job->given_up;
                        });
                        std::lock_guard inner(job->mutex);
                        job->value = std::move(value);
                        job->done = true;
                        job->changed.notify_all();
                    }).detach();
                }
                job = job_;
            }
            std::unique_lock lock(job->mutex);
            auto const over = [&] { return job->done || job->cancelled; };
            if (deadline == forever)
                job->changed.wait(lock, over);
            else
                job->changed.wait_for(lock, std::chrono::milliseconds(ms_left(deadline)), over);
            if (!job->done) {
                job->given_up = !same;
                return {};
            }
            if (!mine && !same) continue;
            std::optional<T> value = std::move(job->value);
            lock.unlock();
            std::lock_guard outer(mutex_);
            job_.reset();
            return value;
        }
    }

    // From any thread: a run that waits returns at once, as one that hangs; and so do later ones, until resume().
    void cancel() {
        std::lock_guard lock(mutex_);
        cancelled_ = true;
        if (!job_) return;
        std::lock_guard inner(job_->mutex);
        job_->cancelled = true;
        job_->changed.notify_all();
    }
    void resume() {
        std::lock_guard lock(mutex_);
        cancelled_ = false;
        if (!job_) return;
        std::lock_guard inner(job_->mutex);
        job_->cancelled = false;
    }

private:
    struct Job {
        std::mutex mutex;
        std::condition_variable changed;
        bool done = false, cancelled = false, given_up = false;
        std::optional<T> value;
    };
    char const* const name_;
    std::mutex mutex_;
    bool cancelled_ = false;    // mutex_
    std::shared_ptr<Job> job_;  // mutex_; shared with the thread
};

}  // namespace clusterd
