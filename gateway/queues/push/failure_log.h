// Logs the failures of endpoints: each minute, one line each for at most 20 endpoints. Pure.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "core/base/time.h"

namespace causeway::push {

class FailureLog {
public:
    using Write = std::function<void(const std::string& line)>;

    explicit FailureLog(Write write) : write_(std::move(write)) {}

    // Returns whether the failure was logged. Only then should recovered() be called.
    bool failed(const std::string& subject, const std::string& why, MonoMs now);
    void recovered(const std::string& subject) { write_(subject + " works again"); }

private:
    Write write_;
    MonoMs minute_ends_ = 0;
    std::set<std::string> named_;  // in this minute
};

}  // namespace causeway::push
