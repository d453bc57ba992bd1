// A thread for I/O that may hang, beside the worker's loop: jobs run on it one at a time in order; what they report is posted to
// the loop. Used by quorum/ and store/.
//
// It promises: run() never blocks; nothing is posted once the IoThread is gone; its destructor waits a short while for the job
// under way and then leaves the thread behind. So a job must own (shared_ptr) everything it touches.
#pragma once

#include "clusterd/platform/loop/breather.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <string>
#include <system_error>
#include <time.h>

namespace clusterd {

// What computes for long must not do so with the rights of what must not be late.
inline void as_any_thread() {
    sched_param const none{};
    pthread_setschedparam(pthread_self(), SCHED_OTHER, &none);
}

class IoThread {
public:
    using Work = std::function<void()>;

    // What a job may keep: where it reports to. Safe to use after the IoThread is gone.
    class Back {
    public:
        void post(Work work) {
            std::lock_guard const lock(mutex_);
            if (loop_) loop_->post([self = self_.lock(), work = std::move(work)] { if (!self->closed()) work(); });
        }
        bool closed() const {
            std::lock_guard const lock(mutex_);
            return loop_ == nullptr;
        }

    private:
        friend class IoThread;
        mutable std::mutex mutex_;
        Loop* loop_ = nullptr;  // null: nobody is there any more
        std::weak_ptr<Back> self_;
    };

    // `prompt`: of the loop's own real-time priority, if it has one, also where it is made long after the worker's start.
    IoThread(char const* name, Loop& loop, Duration grace = std::chrono::milliseconds(200), bool prompt = false) : inner_(std::make_shared<Inner>()), grace_(grace) {
        inner_->prompt = prompt && (sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) == SCHED_RR;
        inner_->back = std::make_shared<Back>();
        inner_->back->loop_ = &loop;
        inner_->back->self_ = inner_->back;
        start(name);
    }
    IoThread(IoThread const&) = delete;
    IoThread& operator=(IoThread const&) = delete;
    ~IoThread() {
        {
            std::lock_guard const lock(inner_->back->mutex_);
            inner_->back->loop_ = nullptr;
        }
        std::unique_lock lock(inner_->mutex);
        inner_->stop = true;
        inner_->wake.notify_all();
        bool const ended = grace_ > Duration{0} && inner_->wake.wait_for(lock, grace_, [this] { return inner_->ended; });  // what it owns may take its time to end, too
        lock.unlock();
        if (ended) pthread_join(thread_, nullptr);
        else pthread_detach(thread_);  // hung in the kernel; it ends with its I/O or with the process
    }

    // Nothing is posted any more, and the destructor doesn't wait for the job under way.
    void let_go() {
        std::lock_guard const lock(inner_->back->mutex_);
        inner_->back->loop_ = nullptr;
        grace_ = Duration{0};
    }

    void run(Work job) {
        std::lock_guard const lock(inner_->mutex);
        inner_->jobs.push_back(std::move(job));
        inner_->wake.notify_all();
    }
    std::shared_ptr<Back> back() const { return inner_->back; }
    // Since when the job under way runs; none: idle. A hang is seen by this.
    std::optional<Instant> busy_since() const {
        std::lock_guard const lock(inner_->mutex);
        return inner_->busy_since;
    }

private:
    struct Inner {
        mutable std::mutex mutex;
        std::condition_variable wake;
        std::deque<Work> jobs;
        bool stop = false, ended = false, prompt = false;
        std::optional<Instant> busy_since;
        std::shared_ptr<Back> back;
    };

    // A small stack (the worker's memory is locked) and no signals: they are the loop's.
    void start(char const* name) {
        pthread_attr_t attributes;
        pthread_attr_init(&attributes);
        pthread_attr_setstacksize(&attributes, 512u << 10);
        sigset_t all, before;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        auto* const arg = new std::shared_ptr<Inner>(inner_);
        int const err = pthread_create(&thread_, &attributes, &IoThread::main, arg);
        pthread_sigmask(SIG_SETMASK, &before, nullptr);
        pthread_attr_destroy(&attributes);
        if (err != 0) {
            delete arg;
            throw std::system_error(err, std::generic_category(), std::string("the thread ") + name + " can't be started");
        }
        pthread_setname_np(thread_, name);
    }

    static void* main(void* arg) {
        std::unique_ptr<std::shared_ptr<Inner>> const holder(static_cast<std::shared_ptr<Inner>*>(arg));
        Inner& in = **holder;
        sched_param const priority{.sched_priority = 10};
        if (in.prompt) (void)sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority);
        std::unique_lock lock(in.mutex);
        for (Breather breather;;) {
            in.wake.wait(lock, [&in] { return in.stop || !in.jobs.empty(); });
            if (in.stop) break;
            Work job = std::move(in.jobs.front());
            in.jobs.pop_front();
            in.busy_since = boot_now();
            lock.unlock();
            job();
            job = nullptr;  // what it owns ends here, not under the lock
            breather.between_work();
            lock.lock();
            in.busy_since.reset();
        }
        std::deque<Work> const unrun = std::move(in.jobs);
        in.jobs.clear();
        in.ended = true;
        in.wake.notify_all();
        lock.unlock();
        return nullptr;
    }

    std::shared_ptr<Inner> inner_;
    Duration grace_;
    pthread_t thread_{};
};

}  // namespace clusterd
