// Gives the free memory of the heap back to the kernel, on a thread of its own.
//
// malloc has many arenas, and each would keep the most that its threads have ever needed. As floods
// and leaders move between threads, a node would grow to several times what it uses.
#pragma once

#include <chrono>
#include <thread>

namespace causeway::io {

class PeriodicTrim {
public:
    // Pages that are needed again must be faulted in anew, so the period is long.
    // Effect: also sets malloc's thresholds for the whole process, and they stay.
    explicit PeriodicTrim(std::chrono::milliseconds period = std::chrono::seconds(30));

private:
    std::jthread thread_;
};

}  // namespace causeway::io
