#include "gateway/clients/partitions/calls.h"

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

}  // namespace

void Calls::call(GroupId set, const streaming::Command& command, Done done) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    if (CAUSEWAY_BUG(kProduceAnsweredEarly) && takes_space(command)) {
        after(0, [early = std::exchange(done, [](const auto&) {})]() mutable { early({}); });
    }
    call_encoded(set, std::move(bytes), takes_space(command),
                 [told = std::move(done)](Fault fault, std::string_view detail) mutable {
                     streaming::Answer answer{fault};
                     if (fault == Fault::kNone && !decode(detail, answer)) {
                         answer = {Fault::kUnknown};
                     }
                     told(answer);
                 });
}

void Calls::call_encoded(GroupId set, std::string command, bool waits_for_room, Bytes done) {
    calls_.call_foreign(set, std::move(command), waits_for_room,
                        [told = std::move(done)](const mq::Answer& answer) mutable {
                            told(fault_of_call(answer.fault), answer.messages);
                        });
}

void Calls::read(GroupId set, const streaming::Query& query, Seen seen) {
    calls_.read_key(
        set, record_key_of(query),
        [told = std::move(seen)](RecordsFound* found) mutable { told(stream_view_in(found)); });
}

void Calls::read_encoded(GroupId set, std::string record_key, Bytes seen) {
    calls_.read_key(
        set, std::move(record_key), [told = std::move(seen)](const RecordsFound* found) mutable {
            const Fault fault = fault_of_read(found);
            told(fault, fault == Fault::kNone ? found->records.front().value : std::string_view());
        });
}

}  // namespace causeway::partitions
