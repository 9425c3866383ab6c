#include "gateway/streams/client/calls.h"

#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::partitions {
namespace {

Fault fault_of_call(mq::Fault fault) {
    switch (fault) {
        case mq::Fault::kNone:
            return Fault::kNone;
        case mq::Fault::kDiskFull:
            return Fault::kDiskFull;
        case mq::Fault::kUpgrading:
            return Fault::kUpgrading;
        case mq::Fault::kUnavailable:
        case mq::Fault::kMoved:
            return Fault::kUnavailable;
        default:
            return Fault::kUnknown;
    }
}

Fault fault_of_read(const RecordsFound* found) {
    if (found == nullptr) {
        return Fault::kUnavailable;
    }
    return found->records.empty() ? Fault::kUpgrading : Fault::kNone;
}

streaming::View stream_view_in(RecordsFound* found) {
    streaming::View view;
    view.fault = fault_of_read(found);
    if (view.fault != Fault::kNone) {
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

std::optional<Slot> slot_in(Where where) {
    const Slot* slot = std::get_if<Slot>(&where);
    return slot == nullptr ? std::nullopt : std::optional(*slot);
}

}  // namespace

GroupId Calls::set_of(Where where) const {
    const auto slot = slot_in(where);
    return slot ? submitter_.owner(*slot) : std::get<GroupId>(where);
}

void Calls::call(Where where, const streaming::Command& command, Done done) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    if (CAUSEWAY_BUG(kProduceAnsweredEarly) && takes_space(command)) {
        after(0, [early = std::exchange(done, [](const auto&) {})]() mutable { early({}); });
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
    calls_.call_foreign(
        set_of(where), std::move(command), waits_for_room,
        [told = std::move(done)](const mq::Answer& answer) mutable {
            told(fault_of_call(answer.fault), answer.messages);
        },
        slot_in(where));
}

void Calls::read(Where where, const streaming::Query& query, Seen seen) {
    calls_.read_key(
        set_of(where), record_key_of(query),
        [told = std::move(seen)](RecordsFound* found) mutable { told(stream_view_in(found)); },
        slot_in(where));
}

void Calls::read_encoded(Where where, std::string record_key, Bytes seen) {
    calls_.read_key(
        set_of(where), std::move(record_key),
        [told = std::move(seen)](const RecordsFound* found) mutable {
            const Fault fault = fault_of_read(found);
            told(fault, fault == Fault::kNone ? found->records.front().value : std::string_view());
        },
        slot_in(where));
}

}  // namespace causeway::partitions
