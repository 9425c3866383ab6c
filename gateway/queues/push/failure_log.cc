#include "gateway/queues/push/failure_log.h"

namespace causeway::push {

bool FailureLog::failed(const std::string& subject, const std::string& why, MonoMs now) {
    constexpr MonoMs kMinuteMs = 60'000;
    constexpr std::size_t kLinesMax = 20;
    if (now >= minute_ends_) {
        minute_ends_ = now + kMinuteMs;
        named_.clear();
    }
    if (named_.size() == kLinesMax || !named_.insert(subject).second) {
        return false;
    }
    write_(subject + " failed: " + why);
    if (named_.size() == kLinesMax) {
        write_("no more endpoints are named in this minute; causeway_push_failing has them all");
    }
    return true;
}

}  // namespace causeway::push
