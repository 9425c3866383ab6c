// The frame around fields that are written in place. Internal to cluster/wire.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>

#include "cluster/wire/codec.h"
#include "core/base/encoding.h"

namespace causeway::wire {

// The constructor appends a frame's head, and the destructor fills in the size.
class OpenFrame {
public:
    OpenFrame(FrameType type, std::string& out) : out_(out), start_(out.size()) {
        ByteWriter writer(out);
        writer.u32(0);
        writer.u8(static_cast<std::uint8_t>(type));
    }
    ~OpenFrame() {
        const std::size_t size = out_.size() - start_ - sizeof(std::uint32_t);
        const auto size32 = static_cast<std::uint32_t>(size);
        std::memcpy(out_.data() + start_, &size32, sizeof(size32));
    }
    OpenFrame(const OpenFrame&) = delete;
    OpenFrame& operator=(const OpenFrame&) = delete;

private:
    std::string& out_;
    std::size_t start_;
};

}  // namespace causeway::wire
