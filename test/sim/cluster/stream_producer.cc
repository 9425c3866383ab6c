#include "test/sim/cluster/stream_producer.h"

#include <absl/strings/str_cat.h>

namespace causeway::sim {

StreamProducer::StreamProducer(StreamRequests& requests, ClusterChecker& logs, std::string stream)
    : requests_(requests), world_(requests.world), logs_(logs), stream_(std::move(stream)) {
    act();
}

void StreamProducer::act() {
    constexpr std::size_t kWindow = 5;
    if (stopped_ || (requests_.finishing && idle())) {
        return;
    }
    world_.after(world_.delay(20 * kMs, 700 * kMs), [this] { act(); });
    if (stamp_.producer < 0) {
        ask_for_id();
        return;
    }
    if (window_.empty() && requests_.fleet.rests()) {
        return;
    }
    if (window_.empty() && requests_.one_in(20)) {
        ++stamp_.epoch;
        stamp_.sequence = 0;
    }
    for (std::uint64_t n = world_.random.between(1, 3);
         n > 0 && window_.size() < kWindow && !requests_.finishing; --n) {
        add_batch();
    }
    send();
}

void StreamProducer::ask_for_id() {
    part_.stream = requests_.find(stream_);
    if (!part_.stream) {
        return;
    }
    part_.index = static_cast<std::uint32_t>(world_.random.below(part_.stream->slots.size()));
    requests_.visit([this](partitions::Client& client) {
        const auto& sets = client.sets.all();
        client.calls.call(sets[world_.random.below(sets.size())], streaming::NewProducer{},
                          [this](const streaming::Answer& answer) {
                              if (answer.fault == streaming::Fault::kNone && stamp_.producer < 0) {
                                  stamp_ = {static_cast<std::int64_t>(answer.number), 0, 0};
                              }
                          });
    });
}

void StreamProducer::add_batch() {
    Batch& batch = *window_.emplace_back(std::make_shared<Batch>());
    streaming::BatchBuilder builder;
    for (std::uint64_t n = world_.random.between(1, 4); n > 0; --n) {
        const std::uint64_t id = batch.ids.emplace_back(requests_.fleet.next_id++);
        StreamHistory::Write& write = requests_.history.writes[{stream_, id}];
        // Some keys never come again, and so must stay.
        const std::uint64_t key = requests_.one_in(8) ? id : world_.random.below(5);
        write = {{world_.now()},
                 std::to_string(stamp_.producer),
                 std::to_string(key),
                 requests_.one_in(5)};
        const std::string mark = payload_of(id);
        const streaming::Header header{StreamRequests::kIdHeader, mark};
        builder.add({0,
                     static_cast<std::int64_t>(world_.now() / kMs),
                     write.key,
                     write.tombstone ? std::nullopt : std::optional<std::string_view>("value"),
                     {&header, 1}});
    }
    batch.bytes = builder.finish(stamp_);
    stamp_.sequence += static_cast<std::int32_t>(batch.ids.size());
}

void StreamProducer::send() {
    std::vector<std::shared_ptr<Batch>> due;
    for (const auto& batch : window_) {
        if (!batch->acknowledged && batch->due <= world_.now()) {
            requests_.totals.sent_again += batch->due != 0 ? 1 : 0;
            batch->due = world_.now() + 700 * kMs;
            due.push_back(batch);
        }
    }
    if (due.empty()) {
        return;
    }
    requests_.visit([this, due, first = window_.front()](partitions::Client& client) {
        for (const auto& batch : due) {
            client.calls.call(part_.slot(), streaming::Append{part_.id(), batch->bytes},
                              [this, batch, first](const streaming::Answer& answer) {
                                  if (requests_.hears()) {
                                      take(*batch, batch == first, answer);
                                  }
                              });
        }
    });
}

void StreamProducer::take(Batch& batch, bool oldest, const streaming::Answer& answer) {
    using streaming::Fault;
    StreamHistory& history = requests_.history;
    if (world_.traced()) {
        world_.note(absl::StrCat("producer hears of id ", batch.ids[0], ": fault ",
                                 static_cast<int>(answer.fault), ", offset ", answer.number));
    }
    if (answer.fault != Fault::kNone) {
        const bool misjudged = answer.fault == Fault::kOutOfSequence ||
                               answer.fault == Fault::kUnknownProducer ||
                               answer.fault == Fault::kOldProducerEpoch;
        if (misjudged && oldest && !batch.acknowledged) {
            history.writes[{stream_, batch.ids[0]}].out_of_sequence = stopped_ = true;
        }
        requests_.totals.refused_full += answer.fault == Fault::kFull ? 1 : 0;
        batch.due = world_.now();
        return;
    }
    logs_.acknowledged(batch.ids[0]);
    streaming::Offset offset = answer.number;
    for (const std::uint64_t id : batch.ids) {
        history.placements.push_back({part_.key(), offset++, id, world_.now()});
        history.writes[{stream_, id}].span.done = world_.now();
    }
    requests_.end_of(part_) = std::max(requests_.end_of(part_), offset);
    requests_.totals.produced += std::exchange(batch.acknowledged, true) ? 0 : batch.ids.size();
    while (!window_.empty() && window_.front()->acknowledged) {
        window_.pop_front();
    }
}

}  // namespace causeway::sim
