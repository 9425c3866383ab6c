// The newest lines of this node's log. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::live {

inline constexpr std::array<std::string_view, 4> kLogLevels = {"debug", "info", "warning", "error"};

class LogRing {
public:
    static constexpr std::size_t kLinesMax = 2048;
    static constexpr std::size_t kLineBytesMax = 1024;

    struct Line {
        std::uint64_t number = 0;  // from 1
        std::uint64_t time_ms = 0;
        std::size_t level = 0;  // in kLogLevels
        std::string text;
    };

    // Effect: keeps the text as one harmless line, in the place of the oldest if the ring is full.
    void add(std::uint64_t time_ms, std::size_t level, std::string_view text);
    [[nodiscard]] std::vector<Line> after(std::uint64_t number) const;

private:
    mutable std::mutex mutex_;
    std::deque<Line> lines_;
    std::uint64_t last_ = 0;
};

}  // namespace causeway::live
