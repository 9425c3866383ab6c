#include "gateway/streams/kafka/frames.h"

#include <cstdint>
#include <utility>

namespace causeway::broker {
namespace {

constexpr std::size_t kLengthBytes = 4;

}  // namespace

void Frames::add(std::string_view bytes) {
    const std::string_view missing = bytes.substr(0, open_bytes() - frame_.size());
    frame_.append(missing);
    backlog_.erase(0, std::exchange(taken_, 0));
    backlog_.append(bytes.substr(missing.size()));
}

std::optional<std::size_t> Frames::announced() const {
    if (size_ || backlog_bytes() < kLengthBytes) {
        return std::nullopt;
    }
    std::size_t size = 0;
    for (std::size_t i = 0; i < kLengthBytes; ++i) {
        size = size << 8 | static_cast<std::uint8_t>(backlog_[taken_ + i]);
    }
    return size;
}

void Frames::open() {
    size_ = announced();
    frame_.reserve(open_bytes());
    frame_.append(backlog_, taken_ + kLengthBytes, open_bytes());
    taken_ += kLengthBytes + frame_.size();
    if (backlog_bytes() == 0) {
        std::string().swap(backlog_);
        taken_ = 0;
    }
}

std::string Frames::take() {
    size_.reset();
    return std::exchange(frame_, {});
}

}  // namespace causeway::broker
