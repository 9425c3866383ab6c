// A thread for work that waits for the disk. It begins with its first task. Any thread.
#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "core/replica/apply_thread.h"

namespace causeway::node {

class WorkerThread {
public:
    explicit WorkerThread(std::string name) : thread_name_(std::move(name)) {}

    // Queues a task. The tasks of one caller run in order.
    void run(replica::ApplyThread::Task task) {
        std::call_once(thread_started_, [this] { thread_.start(thread_name_); });
        thread_.run_there(std::move(task));
    }
    // Finishes the queued tasks and ends the thread. Later tasks never run.
    void stop() {
        std::call_once(thread_started_, [] {});
        thread_.stop();
    }

private:
    std::string thread_name_;
    std::once_flag thread_started_;
    replica::ApplyThread thread_;  // This apply thread has no sets, and only runs tasks.
};

}  // namespace causeway::node
