#include "gateway/streams/kafka/lookup.h"

#include <map>

#include <absl/strings/str_cat.h>

namespace causeway::broker {
namespace {

using kafka::Error;

constexpr std::size_t kPlacesUnderWayMax = 32;
constexpr const char* kUsageAdvice =
    "; or its owner has reached its share or quota: see causeway usage";

struct Walk {
    CallPtr call{};
    std::size_t count = 0;
    absl::AnyInvocable<void(std::size_t, Next)> work{};
    Next done{};
    std::size_t begun = 0;
    std::size_t ended = 0;
    bool stepping = false;
};

void walk_on(const std::shared_ptr<Walk>& walk) {
    if (std::exchange(walk->stepping, true)) {
        return;
    }
    const std::size_t most = walk->call->streams().sets.reads_crowded() ? 1 : kPlacesUnderWayMax;
    while (!walk->call->gone() && walk->begun < walk->count && walk->begun - walk->ended < most) {
        walk->work(walk->begun++, [walk] {
            ++walk->ended;
            walk_on(walk);
        });
    }
    walk->stepping = false;
    if (!walk->call->gone() && walk->ended == walk->count) {
        walk->done();
    }
}

}  // namespace

Refusal refusal_of(Fault fault) {
    switch (fault) {
        case Fault::kNone:
            return {};
        case Fault::kNotFound:
            return {Error::kUnknownTopicOrPartition, "there is no such stream or partition"};
        case Fault::kExists:
            return {Error::kTopicAlreadyExists, "the stream exists already"};
        case Fault::kConflict:
            return {Error::kRequestTimedOut, "others are changing the stream; try again"};
        case Fault::kInvalid:
            return {Error::kInvalidRequest};
        case Fault::kTooMany:
            return {Error::kPolicyViolation,
                    absl::StrCat("a hub has at most ", streaming::kStreamsMax, " streams and ",
                                 streaming::kAllPartitionsMax, " partitions; delete a stream",
                                 kUsageAdvice)};
        case Fault::kFull:
            return {Error::kKafkaStorageError,
                    absl::StrCat(
                        "the streams of this partition's set are at their limit of bytes; shorten "
                        "their retention or raise the limit",
                        kUsageAdvice)};
        case Fault::kTooLarge:
            return {Error::kMessageTooLarge,
                    "the batch is larger than the stream's max.message.bytes"};
        case Fault::kOutOfRange:
            return {Error::kOffsetOutOfRange};
        case Fault::kOutOfSequence:
            return {Error::kOutOfOrderSequenceNumber};
        case Fault::kUnknownProducer:
            return {Error::kUnknownProducerId};
        case Fault::kOldProducerEpoch:
            return {Error::kInvalidProducerEpoch};
        case Fault::kDiskFull:
            return {Error::kKafkaStorageError, "the hub's disk is nearly full; free some space"};
        case Fault::kUpgrading:
            return {Error::kNotLeaderOrFollower, "streams work once every node is upgraded"};
        case Fault::kUnavailable:
        case Fault::kUnknown:
            break;
    }
    return {Error::kNotLeaderOrFollower, "a set has no leader; try again"};
}

Refusal admin_refusal_of(Fault fault) {
    Refusal refusal = refusal_of(fault);
    if (refusal.error == Error::kNotLeaderOrFollower) {
        refusal.error = Error::kRequestTimedOut;
    }
    return refusal;
}

Refusal refusal_of_right(std::string_view verb) {
    return {Error::kTopicAuthorizationFailed,
            "the token may not " + std::string(verb) + " this stream"};
}

Error Found::error_of(std::int32_t index) const {
    if (!stream) {
        return denied ? Error::kTopicAuthorizationFailed : refusal_of(fault).error;
    }
    const bool has = index >= 0 && static_cast<std::size_t>(index) < stream->slots.size();
    return has ? Error::kNone : Error::kUnknownTopicOrPartition;
}

void for_each_place(const CallPtr& call, std::size_t count,
                    absl::AnyInvocable<void(std::size_t place, Next next)> work, Next done) {
    walk_on(std::make_shared<Walk>(Walk{call, count, std::move(work), std::move(done)}));
}

void find_streams(const CallPtr& call, Lookup lookup,
                  absl::AnyInvocable<void(std::vector<Found>)> done) {
    // A repeated name is looked up once, or each repeat would hold a definition of its own.
    const auto by_name = std::make_shared<std::map<std::string, Found>>();
    for (const std::string& name : lookup.names) {
        by_name->try_emplace(name);
    }
    auto find = [call, by_name, at = by_name->begin(), right = lookup.right, fresh = lookup.fresh](
                    std::size_t /*place*/, Next next) mutable {
        const std::string& name = at->first;
        Found& found = (at++)->second;
        found.denied = right ? !call->may(*right, name) : !call->may_see(name);
        auto known = [by_name, &found, then = std::move(next)](
                         Fault fault, const partitions::StreamPtr& stream) mutable {
            found.stream = stream;
            found.fault = fault;
            then();
        };
        if (found.denied || !streaming::is_stream_name(name)) {
            known(Fault::kNotFound, nullptr);
        } else if (fresh) {
            call->streams().catalog.find_fresh(name, std::move(known));
        } else {
            call->streams().catalog.find(name, std::move(known));
        }
    };
    auto gather = [by_name, names = std::move(lookup.names), then = std::move(done)]() mutable {
        std::vector<Found> all;
        all.reserve(names.size());
        for (const std::string& name : names) {
            all.push_back(by_name->at(name));
        }
        then(std::move(all));
    };
    for_each_place(call, by_name->size(), std::move(find), std::move(gather));
}

}  // namespace causeway::broker
