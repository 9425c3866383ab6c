// ListOffsets and DeleteRecords, each of which is one command for each partition.
#include <map>
#include <set>

#include "core/kafka/admin_fields.h"
#include "gateway/streams/kafka/apis.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

using kafka::Error;

struct Target {
    Slot slot{};
    streaming::PartitionId partition{};
    bool reads_committed = false;  // It ends behind a pending leap, as in fetch.cc.
};
using Ended = absl::AnyInvocable<void(Fault fault)>;

void ask_partition(const CallPtr& call, const Target& target,
                   const kafka::ListOffsetsRequest::Partition& wanted,
                   kafka::ListOffsetsResponse::Partition& out, Ended ended) {
    using Request = kafka::ListOffsetsRequest;
    if (wanted.timestamp >= 0) {
        call->streams().fetches.seek(
            target.slot, target.partition, static_cast<std::uint64_t>(wanted.timestamp),
            [&out, then = std::move(ended)](Fault fault, streaming::Offset offset,
                                            std::int64_t timestamp) mutable {
                if (fault == Fault::kNone && timestamp >= 0) {
                    out.offset = static_cast<std::int64_t>(offset);
                    out.timestamp = timestamp;
                }
                then(fault);
            });
    } else if (wanted.timestamp >= Request::kEarliest) {
        call->streams().calls.call(
            target.slot, streaming::Locate{target.partition},
            [&out, latest = wanted.timestamp == Request::kLatest, leaps = target.reads_committed,
             then = std::move(ended)](const streaming::Answer& answer) mutable {
                if (answer.fault == Fault::kNone) {
                    const streaming::Offset end = std::max(answer.end, leaps ? answer.number : 0);
                    out.offset = static_cast<std::int64_t>(latest ? end : answer.start);
                }
                then(answer.fault);
            });
    } else {
        out.error = Error::kUnsupportedVersion;
        ended(Fault::kNone);
    }
}

void ask_partition(const CallPtr& call, const Target& target,
                   const kafka::DeleteRecordsRequest::Partition& wanted,
                   kafka::DeleteRecordsResponse::Partition& out, Ended ended) {
    if (wanted.before < -1) {
        ended(Fault::kOutOfRange);
        return;
    }
    streaming::Truncate command{target.partition};
    if (wanted.before >= 0) {
        command.before = static_cast<streaming::Offset>(wanted.before);
    }
    call->streams().calls.call(
        target.slot, command,
        [call, &out, then = std::move(ended)](const streaming::Answer& answer) mutable {
            if (answer.fault == Fault::kUnknown) {
                call->abandon();
            } else if (answer.fault == Fault::kNone) {
                out.start_offset = static_cast<std::int64_t>(answer.start);
            }
            then(answer.fault);
        });
}

// Effect: asks each partition that `screen` has no error for, and answers.
template <typename Response, typename Request>
void ask_partitions(const CallPtr& call, Request request, const std::vector<Found>& found,
                    Error (*screen)(const Found& topic, std::int32_t index)) {
    struct Place {
        std::size_t topic = 0;
        std::size_t partition = 0;
        Target target{};
    };
    const auto response = std::make_shared<Response>();
    std::vector<Place> places;
    std::map<streaming::PartitionId, std::size_t> mentions;
    for (std::size_t t = 0; t < found.size(); ++t) {
        auto& topic = response->topics.emplace_back();
        topic.name = request.topics[t].name;
        for (const auto& wanted : request.topics[t].partitions) {
            auto& out = topic.partitions.emplace_back();
            out.index = wanted.index;
            out.error = screen(found[t], wanted.index);
            if (out.error == Error::kNone) {
                const streaming::PartitionId id{found[t].stream->id,
                                                static_cast<std::uint32_t>(wanted.index)};
                const Slot slot = found[t].stream->slots[id.index];
                places.push_back({t, topic.partitions.size() - 1, {slot, id}});
                if constexpr (requires { request.reads_committed; }) {
                    places.back().target.reads_committed = request.reads_committed;
                }
                ++mentions[id];
            }
        }
    }
    auto ask = [call, response, places, mentions, kept = std::move(request)](std::size_t at,
                                                                             Next next) {
        const Place& place = places[at];
        auto& topic = response->topics[place.topic];
        auto& out = topic.partitions[place.partition];
        Ended ended = [call, response, &topic, &out, then = std::move(next)](Fault fault) mutable {
            if (fault != Fault::kNone) {
                out.error = refusal_of(fault).error;
            }
            if (fault == Fault::kNotFound) {
                call->streams().catalog.forget(topic.name);
            }
            then();
        };
        if (mentions.at(place.target.partition) > 1) {
            ended(Fault::kInvalid);
        } else {
            ask_partition(call, place.target, kept.topics[place.topic].partitions[place.partition],
                          out, std::move(ended));
        }
    };
    for_each_place(call, places.size(), std::move(ask),
                   [call, response] { call->answer(*response); });
}

Error screen_listing(const Found& topic, std::int32_t index) { return topic.error_of(index); }

Error screen_truncation(const Found& topic, std::int32_t index) {
    const Error error = topic.error_of(index);
    const bool only_compacts =
        error == Error::kNone && topic.stream->settings.compacts && !topic.stream->settings.deletes;
    return only_compacts ? Error::kPolicyViolation : error;
}

}  // namespace

void serve(const CallPtr& call, kafka::ListOffsetsRequest request) {
    Lookup lookup{names_of(request.topics)};
    find_streams(call, std::move(lookup),
                 [call, kept = std::move(request)](const std::vector<Found>& found) mutable {
                     ask_partitions<kafka::ListOffsetsResponse>(call, std::move(kept), found,
                                                                screen_listing);
                 });
}

void serve(const CallPtr& call, kafka::DeleteRecordsRequest request) {
    Lookup lookup{names_of(request.topics), Right::kAdminister, true};
    find_streams(call, std::move(lookup),
                 [call, kept = std::move(request)](const std::vector<Found>& found) mutable {
                     std::set<streaming::Id> noted;
                     for (const Found& topic : found) {
                         if (screen_truncation(topic, 0) == Error::kNone &&
                             noted.insert(topic.stream->id).second &&
                             !call->note_administered(topic.stream->name)) {
                             return;
                         }
                     }
                     ask_partitions<kafka::DeleteRecordsResponse>(call, std::move(kept), found,
                                                                  screen_truncation);
                 });
}

}  // namespace causeway::broker
