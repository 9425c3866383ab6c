// The parts of command.h that are needed only to build or parse entries, by cluster/node,
// core/replica and core/state. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "core/message/command.h"

namespace causeway {

// What begin_entry(), encode_gateway_down() and encode_step() write.
struct EntryHead {
    SetMs time = 0;
};
struct GatewayDown {
    StreamId stream = 0;
};
struct LeaderStep {
    bool quiet = false;
};

// False: the bytes are truncated, or are an entry of another version.
bool decode(ByteReader& in, EntryHead& out);
bool decode(ByteReader& in, GatewayDown& out);
bool decode(ByteReader& in, LeaderStep& out);

void encode_header(const CommandHeader& header, std::string& out);

// Effect: appends a frame around the command that write(out) appends, so that its payload is copied
// once, to where it stays. Returns the size of the whole frame.
template <typename Write>
std::size_t frame_in_place(std::string& out, Write write) {
    const std::size_t start = out.size();
    ByteWriter(out).u32(0);
    write(out);
    const auto size = static_cast<std::uint32_t>(out.size() - start - sizeof(std::uint32_t));
    std::memcpy(out.data() + start, &size, sizeof(size));
    return out.size() - start;
}

}  // namespace causeway
