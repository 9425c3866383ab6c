// Opens and closes the command channels of gateway loops. Apply thread only.
#include <utility>
#include <vector>

#include "core/state/machine_parts.h"

namespace causeway::state {

ResultCode Machine::Parts::open_command_channel(const Hello& command, std::string& detail) {
    std::vector<StreamId> died;
    const StreamId next = context.meta.next_stream;
    const Stream& stream = command_channels.hello(command, died);
    ByteWriter(detail).varint(stream.id);
    if (stream.id == next) {
        context.out->opened.push_back(LiveStream{stream.id, stream.node, stream.boot, stream.loop});
    }
    for (const StreamId id : died) {
        on_gateway_down(id);
    }
    return ResultCode::kOk;
}

// The channel's sessions count as detached at once (INV-dead-gateway), and the work list follows.
void Machine::Parts::on_gateway_down(StreamId stream) {
    context.out->stream(stream).dead = true;
    context.out->closed.push_back(stream);
    WorkItem detach;
    detach.kind = WorkItem::Kind::kDetach;
    detach.id = context.below_level_12() ? stream : 0;
    if (detach.id != 0 || !work_list.detaches_all()) {
        work_list.add(std::move(detach));
    }
}

}  // namespace causeway::state
