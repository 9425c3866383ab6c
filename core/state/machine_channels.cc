// How the command channels of gateway loops begin and end. Apply thread only.
#include <utility>
#include <vector>

#include "core/state/machine_parts.h"

namespace causeway::state {

ResultCode Machine::Parts::hello(const Hello& command, std::string& detail) {
    std::vector<StreamId> died;
    const StreamId next = context.meta.next_stream;
    const Stream& stream = streams.hello(command, died);
    ByteWriter(detail).varint(stream.id);
    if (stream.id == next) {
        context.out->opened.push_back(LiveStream{stream.id, stream.node, stream.boot, stream.loop});
    }
    for (const StreamId id : died) {
        gateway_down(id);
    }
    return ResultCode::kOk;
}

// INV-dead-gateway: from now on the stream's sessions count as detached; the work list gets them
// one by one.
void Machine::Parts::gateway_down(StreamId stream) {
    context.out->stream(stream).dead = true;
    context.out->closed.push_back(stream);
    WorkItem detach;
    detach.kind = WorkItem::Kind::kDetach;
    detach.id = context.since(kLevelOfStorms) ? 0 : stream;
    if (detach.id != 0 || !work.detaches_all()) {
        work.add(std::move(detach));
    }
}

}  // namespace causeway::state
