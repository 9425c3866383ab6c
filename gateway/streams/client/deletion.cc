#include "gateway/streams/client/deletion.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <absl/strings/str_cat.h>

#include "core/streaming/cursor.h"

namespace causeway::partitions {

std::string Deletion::text(std::string_view stream) const {
    const std::uint64_t records = counts.expired + counts.compacted;
    return absl::StrCat(counts.compacted != 0   ? "up to "
                        : fault != Fault::kNone ? "at least "
                                                : "",
                        records, records == 1 ? " record (" : " records (", counts.bytes,
                        " bytes) of the stream ", std::string(stream));
}

void count_deletion(Calls& calls, const streaming::Definition& stream,
                    const streaming::Settings& wanted,
                    absl::AnyInvocable<void(const Deletion&)> done) {
    using streaming::View;
    if (!keeps_less(stream.settings, wanted)) {
        done({});
        return;
    }
    const auto ask = [&calls, slots = stream.slots,
                      query = streaming::TrySettings{stream.id, wanted}](
                         GroupId set, SetClient::Tell<View> tell) {
        if (std::ranges::none_of(slots,
                                 [&](Slot slot) { return calls.sets.set_of(slot) == set; })) {
            calls.sets.after(0, [told = std::move(tell)]() mutable { told(View{}); });
            return;
        }
        // A read knows only the time of the set's last entry, so this logs one first.
        std::string ask_time;
        streaming::cursor::encode(CommandHeader{}, streaming::cursor::AskTime{}, ask_time);
        calls.call_encoded(
            set, std::move(ask_time), false,
            [&calls, set, query, told = std::move(tell)](Fault fault, std::string_view) mutable {
                if (fault == Fault::kNone) {
                    calls.read(set, query, std::move(told));
                } else {
                    told(View{.fault = Fault::kUnavailable});
                }
            });
    };
    calls.sets.ask_all<View>(ask, [told = std::move(done)](const Gathered<View>& all) mutable {
        Deletion counted;
        for (const View& view : all.parts) {
            counted.fault = view.fault == Fault::kNone ? counted.fault : Fault::kUnavailable;
            for (const streaming::PartitionStatus& partition : view.partitions) {
                counted.counts += partition.counts;
            }
        }
        told(counted);
    });
}

}  // namespace causeway::partitions
