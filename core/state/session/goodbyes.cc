#include "core/state/session/goodbyes.h"

#include <utility>
#include <vector>

#include "core/message/command.h"
#include "core/state/session/session_table.h"

namespace causeway::state {

void Goodbyes::load() {
    for (const WorkItem& item : work_.quiet()) {
        if (item.kind == WorkItem::Kind::kLeave) {
            for (ByteReader in(item.text); !in.at_end() && !in.failed();) {
                epochs_.insert(in.varint());
            }
        }
    }
}

void Goodbyes::prefetch(ByteReader commands, SessionTable& table) const {
    std::vector<std::uint64_t> epochs;
    for (std::string_view command; !epochs_.empty() && next_frame(commands, command);) {
        ByteReader in(command);
        if (CommandHeader header; decode_header(in, header) && header.kind == CommandKind::kClose) {
            epochs_.prefetch(epochs.emplace_back(in.varint()));
        }
    }
    // Each loop follows one pointer, so that its fetches overlap.
    std::vector<const Session*> sessions;
    for (const std::uint64_t epoch : epochs) {
        if (const Session* session = table.of_epoch(epoch)) {
            __builtin_prefetch(&session->stream);
            __builtin_prefetch(&session->subscriptions);
            sessions.push_back(session);
        }
    }
    std::erase_if(sessions, [](const Session* one) { return one->subscriptions.empty(); });
    for (const Session* session : sessions) {
        __builtin_prefetch(&*session->subscriptions.begin());
    }
    for (const Session* session : sessions) {
        __builtin_prefetch(session->subscriptions.begin()->filter.data());
    }
}

bool Goodbyes::defers(std::uint64_t epoch) {
    if (!context_.since(kLevelOfGoodbyes) || (epochs_.empty() && ++in_entry_ <= kAtOnceMax)) {
        return false;
    }
    epochs_.insert(epoch);
    ByteWriter(noted_).varint(epoch);
    return true;
}

void Goodbyes::end_entry() {
    in_entry_ = 0;
    if (!noted_.empty()) {
        WorkItem leave;
        leave.kind = WorkItem::Kind::kLeave;
        leave.text = std::exchange(noted_, {});
        work_.add(std::move(leave));
    } else if (epochs_.empty() && epochs_.capacity() != 0) {
        epochs_ = {};
    }
}

}  // namespace causeway::state
