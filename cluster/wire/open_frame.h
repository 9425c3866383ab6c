// The frame around fields that are written in place. Internal to cluster/wire.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>

#include "cluster/wire/codec.h"
#include "core/base/encoding.h"

namespace causeway::wire {

// The constructor appends a frame's head, and the destructor fills in the size.
class ScopedFrameWriter {
public:
    ScopedFrameWriter(FrameType type, std::string& out) : buffer_(out), frame_offset_(out.size()) {
        ByteWriter writer(out);
        writer.u32(0);
        writer.u8(static_cast<std::uint8_t>(type));
    }
    ~ScopedFrameWriter() {
        const std::size_t size = buffer_.size() - frame_offset_ - sizeof(std::uint32_t);
        const auto size32 = static_cast<std::uint32_t>(size);
        std::memcpy(buffer_.data() + frame_offset_, &size32, sizeof(size32));
    }
    ScopedFrameWriter(const ScopedFrameWriter&) = delete;
    ScopedFrameWriter& operator=(const ScopedFrameWriter&) = delete;

private:
    std::string& buffer_;
    std::size_t frame_offset_;
};

}  // namespace causeway::wire
