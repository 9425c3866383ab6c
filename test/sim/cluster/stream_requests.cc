#include "test/sim/cluster/stream_requests.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

#include "core/streaming/batch.h"

namespace causeway::sim {

void StreamRequests::visit(absl::AnyInvocable<void(partitions::Client&)> action) {
    const Fleet::Gateway to = fleet.pick_gateway();
    if (to.gateway == nullptr) {
        return;
    }
    const TimeUs way = world.delay(100, !finishing && one_in(30) ? 400 * kMs : 2 * kMs);
    to.host->soon(way, [to, act = std::move(action)]() mutable {
        act(to.gateway->stream_client());
        to.gateway->flush();
    });
}

void StreamRequests::learn(const partitions::StreamPtr& stream) {
    if (!stream) {
        return;
    }
    const streaming::Settings& settings = stream->settings;
    const bool expires = settings.retention_bytes ||
                         settings.retention_ms != streaming::kDefaultRetentionMs ||
                         (short_of_room && gives_way(settings));
    history.streams[stream->id] = {stream->name, stream->id / kSlots, expires, settings.compacts};
    partitions::StreamPtr& known = known_[stream->name];
    if (!known || known->revision < stream->revision) {
        known = stream;
    }
}

partitions::StreamPtr StreamRequests::find(const std::string& name) const {
    const auto found = known_.find(name);
    return found == known_.end() ? nullptr : found->second;
}

void StreamRequests::ask_bounds(const StreamPart& part, const streaming::Command& command,
                                const Answered& then) {
    const auto done = [this, part, then, call = world.now()](const streaming::Answer& answer) {
        if (answer.fault == streaming::Fault::kNone) {
            history.reads.push_back(
                {part.key(), {call, world.now()}, answer.start, answer.end, true});
            end_of(part) = std::max(end_of(part), answer.end);
            then(answer);
        }
    };
    visit([part, command, done](partitions::Client& client) {
        client.calls.call(part.slot(), command, done);
    });
}

void StreamRequests::fetch(const StreamPart& part, streaming::Offset from, bool whole,
                           const Fetched& then) {
    partitions::FetchRequest request;
    request.fetch.partitions = {{part.id(), from}};
    if (!whole) {
        request.fetch.bytes_max = static_cast<std::uint32_t>(world.random.between(1, 2'000));
        request.wait_ms = one_in(2) ? 0 : 200;
    }
    const auto done = [this, part, from, then, call = world.now()](const auto& all) {
        const streaming::Fetched& fetched = all.front();
        if (fetched.fault == streaming::Fault::kNone ||
            fetched.fault == streaming::Fault::kOutOfRange) {
            note_fetched({part.key(), {call, world.now()}, fetched.start, fetched.end, false, from},
                         fetched);
            end_of(part) = std::max(end_of(part), fetched.end);
            then(fetched);
        }
    };
    visit([part, request, done](partitions::Client& client) mutable {
        request.slots = {part.slot()};
        client.fetches.fetch(request, done);
    });
}

void StreamRequests::note_fetched(StreamHistory::Read read, const streaming::Fetched& fetched) {
    read.next = fetched.next;
    bool ascends = true;
    const auto sound = streaming::read_records(fetched.batches, [&](const auto& record) {
        const bool produced = !record.headers.empty() && record.headers[0].name == kIdHeader;
        ascends = ascends && (read.ids.empty() || read.ids.rbegin()->first < record.offset);
        read.ids[record.offset] =
            id_of((produced ? record.headers[0].value : record.value).value_or(""));
        return true;
    });
    if (!sound || !ascends) {
        world.fail("stream batches: a fetch brings some that are damaged or overlap");
    }
    if (world.traced()) {
        world.note(absl::StrCat("app fetches ", history.streams[read.partition.first].name, "/",
                                read.partition.second, " from ", read.from, " to ", read.next,
                                " of ", read.start, " to ", read.end));
    }
    totals.fetched += read.ids.size();
    totals.out_of_range += fetched.fault == streaming::Fault::kOutOfRange ? 1 : 0;
    history.reads.push_back(std::move(read));
}

}  // namespace causeway::sim
