// See codec.h. The fields of each frame are in frame_fields.h.
#include "cluster/wire/codec.h"

#include <utility>

#include "cluster/wire/frame_fields.h"
#include "cluster/wire/open_frame.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"

namespace causeway::wire {
namespace {

void write_frame(const auto& frame, std::string& out) {
    const ScopedFrameWriter open(static_cast<FrameType>(kFrameKinds.number_of(frame)), out);
    flat::write(frame, out);
}

}  // namespace

void append(const RaftFrame& frame, std::string& out) { write_frame(frame, out); }
void append(const SnapshotChunk& frame, std::string& out) { write_frame(frame, out); }
void append(const SnapshotAck& frame, std::string& out) { write_frame(frame, out); }
void append(const OpenStream& frame, std::string& out) { write_frame(frame, out); }
void append(const AttachStream& frame, std::string& out) { write_frame(frame, out); }
void append(const Commands& frame, std::string& out) { write_frame(frame, out); }
void append(const StreamOpened& frame, std::string& out) { write_frame(frame, out); }
void append(const Welcome& frame, std::string& out) { write_frame(frame, out); }
void append(const StreamRefused& frame, std::string& out) { write_frame(frame, out); }
void append(const StreamNews& frame, std::string& out) { write_frame(frame, out); }
void append(const Ping& frame, std::string& out) { write_frame(frame, out); }
void append(const PeerItems& frame, std::string& out) { write_frame(frame, out); }
void append(const PeerItemsAck& frame, std::string& out) { write_frame(frame, out); }
void append(const Call& frame, std::string& out) { write_frame(frame, out); }
void append(const Reply& frame, std::string& out) { write_frame(frame, out); }
void append(const QueuesReady& frame, std::string& out) { write_frame(frame, out); }
void append(const ReadRecords& frame, std::string& out) { write_frame(frame, out); }
void append(const RecordsRead& frame, std::string& out) { write_frame(frame, out); }
void append(const RecordsChanged& frame, std::string& out) { write_frame(frame, out); }
void append(const FetchEntries& frame, std::string& out) { write_frame(frame, out); }
void append(const ParentEntries& frame, std::string& out) { write_frame(frame, out); }
void append(const SlowEntries& frame, std::string& out) { write_frame(frame, out); }
void append(const Frame& frame, std::string& out) {
    std::visit([&out](const auto& one) { append(one, out); }, frame);
}

bool append(const StreamNews& head, const StreamOutputs& outputs, std::string& out,
            std::size_t bytes_max) {
    flat::Count count;
    flat::Writer counter(count);
    fields(counter, head, outputs);
    if (sizeof(FrameType) + count.size > bytes_max) {
        return false;
    }
    // A string that grows step by step would copy the bodies again at each step.
    out.reserve(out.size() + kFrameHeadBytes + count.size);
    const ScopedFrameWriter open(FrameType::kStreamNews, out);
    flat::Append sink(out);
    flat::Writer writer(sink);
    fields(writer, head, outputs);
    return true;
}

bool is_known(std::uint8_t type) { return kFrameKinds.has(type); }

std::optional<Frame> decode(std::uint8_t type, const SharedBytes& body) {
    ByteReader in(body.view());
    flat::Reader<flat::Refuse::kOutOfRange> reader(in, &body);
    std::optional<Frame> frame;
    if (!kFrameKinds.make(type, frame, [&](auto& one) { fields(reader, one); }) || in.failed()) {
        frame.reset();
    }
    return frame;
}

}  // namespace causeway::wire
