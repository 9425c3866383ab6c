// Produce and InitProducerId.
#include <algorithm>

#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"
#include "core/streaming/batch.h"
#include "gateway/streams/kafka/apis.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

using kafka::Error;
using streaming::BatchError;

constexpr std::size_t kDefaultBatchBytesMax = 1'048'588;
constexpr kafka::Version kProduceOfFormat2 = 3;
constexpr kafka::Version kProduceOfStorageError = 4;
constexpr kafka::Version kProduceOfZstd = 7;
// What a command costs the loop beside its bytes.
constexpr std::size_t kAppendCostBytes = 1'024;
constexpr MonoMs kQuotaLookMs = 1'000;     // A Produce that waits sees a changed quota so soon.
constexpr MonoMs kThrottleMaxMs = 10'000;  // and a client that pauses as it is told

Refusal refusal_of_batch(BatchError error) {
    switch (error) {
        case BatchError::kCorrupt:
            return {Error::kCorruptMessage,
                    "the batch's length, CRC or compressed bytes are wrong"};
        case BatchError::kOldFormat:
            return {Error::kInvalidRecord,
                    "only batches of format 2 are taken; set the client to Kafka 2.1"};
        case BatchError::kUnknownCompression:
            return {Error::kUnsupportedCompressionType, "use gzip, snappy, lz4 or zstd"};
        case BatchError::kTooLarge:
            return {Error::kMessageTooLarge,
                    absl::StrCat("the batch inflates to more than ", streaming::kInflatedBytesMax,
                                 " bytes; send smaller ones")};
        case BatchError::kTransactional:
            return {Error::kTransactionalIdAuthorizationFailed,
                    "there are no transactions; leave transactional.id unset"};
        case BatchError::kKeyMissing:
            return {Error::kInvalidRecord, "the stream is compacted, so every record needs a key"};
        case BatchError::kInvalid:
            break;
    }
    return {Error::kInvalidRecord,
            "a partition takes exactly one batch, whose records must match its count and offsets"};
}

// One Produce. Its batches are checked and submitted in their order, over several turns if need be.
class Production : public std::enable_shared_from_this<Production> {
public:
    Production(CallPtr call, kafka::ProduceRequest request, std::vector<Found> found)
        : call_(std::move(call)), request_(std::move(request)), found_(std::move(found)) {
        for (const auto& topic : request_.topics) {
            response_.topics.push_back({topic.name, std::vector<Outcome>(topic.partitions.size())});
        }
    }

    // Effect: goes on when the rates of the owner's quota allow it. Nothing is charged before then,
    // so a client that gives up and sends again pays once. Those that have waited longest are let
    // through a little earlier, so that the owner's connections take turns.
    void begin(MonoMs began_at) {
        SetClient& sets = call_->streams().sets;
        const MonoMs wait_ms = call_->pay(0, 0);
        if (const MonoMs lead_ms = (sets.now() - began_at) / 16; wait_ms > lead_ms) {
            sets.after(std::min(wait_ms - lead_ms, kQuotaLookMs),
                       [self = shared_from_this(), began_at] { self->begin(began_at); });
            return;
        }
        go_on();
    }

private:
    using Batch = kafka::ProduceRequest::Partition;
    using Outcome = kafka::ProduceResponse::Partition;

    void go_on() {
        if (call_->gone()) {
            return;
        }
        Turns& turns = call_->broker().turns;
        for (; topic_ < request_.topics.size(); ++topic_, partition_ = 0) {
            for (; partition_ < request_.topics[topic_].partitions.size(); ++partition_) {
                if (turns.exhausted()) {
                    turns.defer([self = shared_from_this()] { self->go_on(); });
                    return;
                }
                submit(request_.topics[topic_].partitions[partition_],
                       response_.topics[topic_].partitions[partition_]);
            }
        }
        count_down();
        call_->let_next_begin();
    }

    // What can be said without reading the batch.
    [[nodiscard]] Refusal screen(const Batch& batch) const {
        const Found& found = found_[topic_];
        if (call_->version() < kProduceOfFormat2) {
            return {Error::kUnsupportedVersion};
        }
        if (request_.transactional_id && !request_.transactional_id->empty()) {
            return refusal_of_batch(BatchError::kTransactional);
        }
        if (const Error error = found.error_of(batch.index); error != Error::kNone) {
            return {error};
        }
        if (request_.acks < -1 || request_.acks > 1) {
            return {Error::kInvalidRequiredAcks};
        }
        const std::size_t of_stream = found.stream->settings.batch_bytes_max;
        const std::size_t of_node =
            std::max(call_->broker().options.packet_bytes_max, kDefaultBatchBytesMax);
        if (batch.records.size() > std::min(of_stream, of_node)) {
            return {Error::kMessageTooLarge,
                    absl::StrCat("the batch has ", batch.records.size(), " bytes, but ",
                                 of_stream <= of_node ? "the stream's max.message.bytes"
                                                      : "the hub's limits.packet_bytes_max",
                                 " allows ", std::min(of_stream, of_node))};
        }
        return {};
    }

    [[nodiscard]] tl::expected<streaming::CheckedBatch, Refusal> check(const Batch& batch) const {
        if (Refusal refusal = screen(batch); refusal.error != Error::kNone) {
            return tl::make_unexpected(std::move(refusal));
        }
        auto checked =
            streaming::check_batch(batch.records, found_[topic_].stream->settings.compacts);
        // How far a bad batch was inflated is not known.
        call_->broker().turns.spend(
            checked ? std::max(checked->inflated_bytes, batch.records.size()) + kAppendCostBytes
                    : Turns::kBytesPerTurn);
        if (!checked) {
            return tl::make_unexpected(refusal_of_batch(checked.error()));
        }
        if (checked->head.compression == streaming::Compression::kZstd &&
            call_->version() < kProduceOfZstd) {
            return tl::make_unexpected(Refusal{Error::kUnsupportedCompressionType});
        }
        return std::move(*checked);
    }

    void submit(const Batch& batch, Outcome& outcome) {
        outcome.index = batch.index;
        const std::string& name = request_.topics[topic_].name;
        const auto claimed = streaming::head_of(batch.records);
        const bool is_first = claimed && claimed->producer >= 0 &&
                              streaming::is_stream_name(name) && !call_->gone() &&
                              call_->unsettled().add(name, batch.index, *claimed);
        const auto checked = check(batch);
        if (!checked) {
            refuse(topic_, outcome, checked.error());
            return;
        }
        const streaming::Definition& stream = *found_[topic_].stream;
        const auto index = static_cast<std::uint32_t>(batch.index);
        partitions::Calls& calls = call_->streams().calls;
        response_.throttle_ms = static_cast<std::int32_t>(
            std::min(call_->pay(checked->head.count, batch.records.size()), kThrottleMaxMs));
        ++missing_;
        calls.call(
            stream.slots[index],
            streaming::Append{
                {stream.id, index},
                checked->mended.empty() ? batch.records : std::string_view{checked->mended},
                is_first},
            [self = shared_from_this(), topic = topic_, &outcome, head = checked->head](
                const streaming::Answer& answer) { self->take(topic, head, answer, outcome); });
    }

    void take(std::size_t topic, const streaming::BatchHead& head, const streaming::Answer& answer,
              Outcome& outcome) {
        if (answer.fault == Fault::kUnknown) {
            call_->abandon("it is not known whether a batch was stored");
            return;
        }
        if (answer.fault == Fault::kNone) {
            outcome.base_offset = static_cast<std::int64_t>(answer.number);
            call_->broker().counters.produced_records += head.count;
            call_->broker().counters.produced_bytes += head.size;
            if (head.producer >= 0 && !call_->gone()) {
                call_->unsettled().stored(request_.topics[topic].name, outcome.index, head);
            }
        } else {
            refuse(topic, outcome, refusal_of(answer.fault));
        }
        // By the start, a producer that was forgotten tells retention from a loss.
        if (answer.fault == Fault::kNone || answer.fault == Fault::kUnknownProducer) {
            outcome.start_offset = static_cast<std::int64_t>(answer.start);
        } else if (answer.fault == Fault::kNotFound) {
            call_->streams().catalog.forget(request_.topics[topic].name);
        }
        count_down();
    }

    void refuse(std::size_t topic, Outcome& outcome, const Refusal& refusal) {
        ++call_->broker().counters.refused_batches;
        const bool unheard_of =
            refusal.error == Error::kKafkaStorageError && call_->version() < kProduceOfStorageError;
        outcome.error = unheard_of ? Error::kNotLeaderOrFollower : refusal.error;
        outcome.message = refusal.message;
        if (request_.acks == 0 && refused_.empty()) {
            refused_ = absl::StrCat(
                "its batch for ",
                first_words(request_.topics[topic].name, streaming::kNameBytesMax),
                " got the error ", static_cast<int>(refusal.error), ", and acks=0 has no response");
        }
    }

    void count_down() {
        if (--missing_ != 0) {
            return;
        }
        if (request_.acks != 0) {
            call_->answer(response_);
        } else if (refused_.empty()) {
            call_->answer_nothing();
        } else {
            call_->abandon(refused_);
        }
    }

    CallPtr call_;
    kafka::ProduceRequest request_;
    std::vector<Found> found_;
    kafka::ProduceResponse response_;
    // The next batch.
    std::size_t topic_ = 0;
    std::size_t partition_ = 0;
    std::size_t missing_ = 1;  // answers, and one until all batches are submitted
    std::string refused_;      // why the connection of a client without acks ends
};

}  // namespace

void serve(const CallPtr& call, kafka::ProduceRequest request) {
    Lookup lookup{names_of(request.topics), Right::kWrite};
    find_streams(call, std::move(lookup),
                 [call, kept = std::move(request)](std::vector<Found> found) mutable {
                     std::make_shared<Production>(call, std::move(kept), std::move(found))
                         ->begin(call->streams().sets.now());
                 });
}

void serve(const CallPtr& call, const kafka::InitProducerIdRequest& request) {
    using Response = kafka::InitProducerIdResponse;
    if (request.transactional_id && !request.transactional_id->empty()) {
        call->answer(Response{Error::kTransactionalIdAuthorizationFailed});
        return;
    }
    partitions::Calls& calls = call->streams().calls;
    const std::vector<GroupId>& sets = calls.sets.all();
    const auto led =
        std::ranges::find_if(sets, [&](GroupId set) { return calls.sets.available(set); });
    // An id that nobody hears of does no harm, so an unknown outcome may be tried again too.
    calls.call(
        led == sets.end() ? sets.front() : *led, streaming::NewProducer{},
        [call](const streaming::Answer& answer) {
            call->answer(answer.fault == Fault::kNone
                             ? Response{Error::kNone, static_cast<std::int64_t>(answer.number), 0}
                             : Response{Error::kCoordinatorLoadInProgress});
        });
}

}  // namespace causeway::broker
