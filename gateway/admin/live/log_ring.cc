#include "gateway/admin/live/log_ring.h"

#include <utility>

#include "core/base/one_line.h"

namespace causeway::live {

void LogRing::add(std::uint64_t time_ms, std::size_t level, std::string_view text) {
    std::string line = first_words(text, kLineBytesMax);
    line.shrink_to_fit();
    const std::lock_guard lock(mutex_);
    if (lines_.size() == kLinesMax) {
        lines_.pop_front();
    }
    lines_.push_back({++last_, time_ms, level, std::move(line)});
}

std::vector<LogRing::Line> LogRing::after(std::uint64_t number) const {
    const std::lock_guard lock(mutex_);
    return {std::partition_point(lines_.begin(), lines_.end(),
                                 [number](const Line& line) { return line.number <= number; }),
            lines_.end()};
}

}  // namespace causeway::live
