// Cuts a client's bytes into frames, each of which follows its length of four bytes. A frame gets
// its memory only when the owner has seen that length and opens it. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::broker {

class Frames {
public:
    void add(std::string_view bytes);

    // The length of the next frame. Nothing: it has not come, or a frame is open.
    [[nodiscard]] std::optional<std::size_t> announced() const;
    // Precondition: announced().
    void open();
    [[nodiscard]] bool whole() const { return size_ == frame_.size(); }
    [[nodiscard]] bool partial() const { return size_ && !whole(); }
    [[nodiscard]] std::size_t open_bytes() const { return size_.value_or(0); }
    [[nodiscard]] std::string_view frame() const { return frame_; }
    // Precondition: whole().
    std::string take();
    // The number of bytes that have come after the open frame.
    [[nodiscard]] std::size_t backlog_bytes() const { return backlog_.size() - taken_; }

private:
    std::optional<std::size_t> size_;  // of the open frame
    std::string frame_;
    std::string backlog_;
    std::size_t taken_ = 0;  // of `backlog_`
};

}  // namespace causeway::broker
