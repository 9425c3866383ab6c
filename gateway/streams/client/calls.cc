#include "gateway/streams/client/calls.h"

#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::partitions {
namespace {

streaming::View stream_view_in(RecordsFound* found) {
    streaming::View view;
    if (const auto answer = answer_in(found); !answer) {
        view.fault = fault_of(answer.error());
        return view;
    }
    if (!decode(found->records.front().value, view) ||
        view.fetched.size() + 1 != found->records.size()) {
        view = {};
        view.fault = Fault::kUnavailable;
    }
    for (std::size_t i = 0; i < view.fetched.size(); ++i) {
        view.fetched[i].batches = std::move(found->records[i + 1].value);
    }
    return view;
}

}  // namespace

Fault fault_of(CallError error) {
    switch (error) {
        case CallError::kDiskFull:
            return Fault::kDiskFull;
        case CallError::kUpgrading:
            return Fault::kUpgrading;
        case CallError::kUnavailable:
        case CallError::kMoved:
            return Fault::kUnavailable;
        case CallError::kUnknown:
            break;
    }
    return Fault::kUnknown;
}

void Calls::call(Where where, const streaming::Command& command, Done done) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    if (CAUSEWAY_BUG(kProduceAnsweredEarly) && takes_space(command)) {
        sets.after(0, [early = std::exchange(done, [](const auto&) {})]() mutable { early({}); });
    }
    call_encoded(where, std::move(bytes), takes_space(command),
                 [told = std::move(done)](Fault fault, std::string_view detail) mutable {
                     streaming::Answer answer{fault};
                     if (fault == Fault::kNone && !decode(detail, answer)) {
                         answer = {Fault::kUnknown};
                     }
                     told(answer);
                 });
}

void Calls::call_encoded(Where where, std::string command, bool waits_for_room, Bytes done) {
    auto take = [told = std::move(done)](const CallResult& result) mutable {
        const auto answer = result.answer();
        told(answer ? Fault::kNone : fault_of(answer.error()), result.detail);
    };
    sets.call(where, std::move(command), std::move(take), {waits_for_room});
}

void Calls::read(Where where, const streaming::Query& query, Seen seen) {
    sets.read(
        where, {record_key_of(query), false, {}, 1},
        [told = std::move(seen)](RecordsFound* found) mutable { told(stream_view_in(found)); });
}

}  // namespace causeway::partitions
