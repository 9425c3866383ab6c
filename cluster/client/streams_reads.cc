// The Records port of Streams: when the questions of RecordReads are put to a leader.
#include <utility>

#include "cluster/client/streams.h"

namespace causeway::node {

void Streams::read_for(GroupId set, Slot slot, const RecordQuery& query, Take take) {
    const Stream& stream = stream_of(set);
    stir();
    const std::uint64_t question = reads_.add(set, slot, query, std::move(take), now_);
    if (question != 0 && stream.open) {
        ask(stream, question);
    }
}

void Streams::ask(const Stream& stream, std::uint64_t question) {
    wire::ReadRecords frame = reads_.frame_of(question);
    frame.loop = options_.loop;
    frame.attachment = stream.attachment;
    send_(FromLoop{stream.leader, std::move(frame)});
}

// What was changed while it was away was told to nobody here.
void Streams::ask_all(const Stream& stream) {
    reads_.take_all_changed(stream.set);
    for (const std::uint64_t question : reads_.of(stream.set)) {
        ask(stream, question);
    }
}

void Streams::take(wire::RecordsRead& answer) {
    const Stream* stream = find(answer.set, answer.attachment);
    const std::uint64_t question = answer.question;
    if (stream != nullptr && stream->open && !stream->split_ahead() &&
        reads_.take(std::move(answer))) {
        ask(*stream, question);
    }
}

}  // namespace causeway::node
