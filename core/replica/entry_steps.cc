#include "core/replica/entry_steps.h"

#include "core/queue/sends.h"

namespace causeway::replica {
namespace {

// A command header of kind 0 without stream and number, of which apply makes nothing.
constexpr std::string_view kMarksHeader{"\0\0\0\0", 4};

std::string_view marks_in(std::string_view entry) {
    ByteReader in(entry);
    in.raw(kEntryHeaderBytes);
    std::string_view first;
    return next_frame(in, first) && first.starts_with(kMarksHeader)
               ? first.substr(kMarksHeader.size())
               : std::string_view();
}

}  // namespace

void add_marks_of_sends(std::string_view fields, std::vector<trace::Mark>& marks) {
    // Searching is much cheaper than decoding, and no text has these bytes.
    if (fields.find(kMarkPrefix) == std::string_view::npos) {
        return;
    }
    ByteReader in(fields);
    if (mq::Command command; decode(in, command)) {
        mq::for_each_sent(command, [&](std::string_view, const mq::Message& message, std::size_t) {
            if (is_marked(message.body)) {
                marks.push_back(trace::read_mark(message.body));
            }
        });
    }
}

void EntrySteps::close(std::string& entry) {
    if (!open_.empty()) {
        std::string frame;
        append_frame(open_.insert(0, kMarksHeader), frame);
        entry.insert(kEntryHeaderBytes, frame);
        open_.clear();
    }
}

void EntrySteps::record(trace::StepKind kind, Index index, std::string_view marks) const {
    for (; recorder_ != nullptr && marks.size() >= kMarkBytes; marks.remove_prefix(kMarkBytes)) {
        trace::Step step = trace::make_step(trace::read_mark(marks), kind);
        step.set = set_.value();
        step.index = index.value();
        recorder_->record(std::move(step));
    }
}

void EntrySteps::proposed(Index index, std::string_view entry) const {
    record(trace::StepKind::kProposed, index, marks_in(entry));
}

void EntrySteps::appending(std::uint64_t seq, const raft::Entry& entry) {
    if (recorder_ == nullptr || entry.kind != raft::EntryKind::kCommand) {
        return;
    }
    if (const std::string_view marks = marks_in(entry.payload.view()); !marks.empty()) {
        unsynced_.push_back({seq, entry.index, std::string(marks)});
    }
}

void EntrySteps::durable(std::uint64_t seq) {
    auto next = unsynced_.begin();
    for (; next != unsynced_.end() && next->seq <= seq; ++next) {
        record(trace::StepKind::kDurable, next->index, next->marks);
    }
    unsynced_.erase(unsynced_.begin(), next);
}

void EntrySteps::refused(const trace::Mark& mark, std::string_view why) const {
    if (recorder_ != nullptr) {
        recorder_->record(
            trace::make_step(mark, trace::StepKind::kApplied, {}, why, trace::Outcome::kFailed));
    }
}

}  // namespace causeway::replica
