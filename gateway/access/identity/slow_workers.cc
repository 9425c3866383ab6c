#include "gateway/access/identity/slow_workers.h"

#include <algorithm>
#include <utility>

#include "core/io/thread_name.h"

namespace causeway::identity {

SlowWorkers::SlowWorkers(unsigned threads, std::size_t queue_max, const char* name)
    : queue_max_(queue_max) {
    for (unsigned i = 0; i < std::max(1U, threads); ++i) {
        threads_.emplace_back([this, name] {
            io::name_thread(name);
            run();
        });
    }
}

SlowWorkers::~SlowWorkers() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        jobs_.clear();
    }
    wake_.notify_all();
    for (std::thread& thread : threads_) {
        thread.join();
    }
}

bool SlowWorkers::submit(const std::string& address, io::Task work, io::Loop& loop, io::Task done) {
    {
        const std::lock_guard lock(mutex_);
        const auto own = jobs_.find(address);
        const std::size_t has = own == jobs_.end() ? 0 : own->second.size();
        if (waiting_ >= queue_max_ || has >= std::max<std::size_t>(1, queue_max_ / 2)) {
            return false;
        }
        if (has == 0) {
            turns_.push_back(address);
        }
        jobs_[address].push_back(Job{std::move(work), &loop, std::move(done)});
        ++waiting_;
    }
    wake_.notify_one();
    return true;
}

void SlowWorkers::run() {
    while (true) {
        Job job;
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return stopping_ || waiting_ != 0; });
            if (stopping_) {
                return;
            }
            const auto next = jobs_.find(turns_.front());
            job = std::move(next->second.front());
            next->second.pop_front();
            --waiting_;
            if (next->second.empty()) {
                jobs_.erase(next);
            } else {
                turns_.push_back(std::move(turns_.front()));
            }
            turns_.pop_front();
        }
        job.work();
        job.loop->post(std::move(job.done));
    }
}

}  // namespace causeway::identity
