// Metadata: the brokers, and the streams that a client may see.
#include <algorithm>
#include <functional>

#include "gateway/streams/kafka/apis.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

using kafka::Error;

// Bits of Kafka's AclOperation.
constexpr std::int32_t kMayDescribe = 1 << 8 | 1 << 10;  // also its configs
constexpr std::int32_t kMayRead = 1 << 3;
constexpr std::int32_t kMayWrite = 1 << 4 | 1 << 5;                 // and create
constexpr std::int32_t kMayAdminister = 1 << 6 | 1 << 7 | 1 << 11;  // delete, alter, alter configs
constexpr std::int32_t kMayWriteIdempotently = 1 << 12;

struct Inquiry {
    CallPtr call{};
    bool with_cluster_operations = false;
    bool with_topic_operations = false;
    std::vector<std::string> names{};
    std::vector<Found> found{};
};
using InquiryPtr = std::shared_ptr<Inquiry>;

std::int32_t operations_on_stream(const Call& call, std::string_view name) {
    return (call.may_see(name) ? kMayDescribe : 0) | (call.may(Right::kRead, name) ? kMayRead : 0) |
           (call.may(Right::kWrite, name) ? kMayWrite : 0) |
           (call.may(Right::kAdminister, name) ? kMayAdminister : 0);
}

Error error_in_metadata(const Found& found, std::string_view name) {
    if (!streaming::is_stream_name(name)) {
        return Error::kInvalidTopic;
    }
    const Error error = found.error_of(0);
    const bool passes = error == Error::kNotLeaderOrFollower || found.fault == Fault::kExists;
    return passes ? Error::kLeaderNotAvailable : error;
}

void answer_inquiry(const Inquiry& inquiry) {
    Call& call = *inquiry.call;
    const Cluster& cluster = call.cluster();
    const partitions::Calls& calls = call.streams().calls;
    // Any broker administers, so each names itself as the controller.
    kafka::MetadataResponse response{cluster.brokers(), cluster.id(), cluster.self()};
    if (inquiry.with_cluster_operations) {
        response.operations = kMayDescribe | kMayWriteIdempotently;
    }
    for (std::size_t place = 0; place < inquiry.names.size(); ++place) {
        const Found& found = inquiry.found[place];
        auto& topic = response.topics.emplace_back();
        topic.name = inquiry.names[place];
        topic.error = error_in_metadata(found, topic.name);
        if (inquiry.with_topic_operations) {
            topic.operations = operations_on_stream(call, topic.name);
        }
        for (std::uint32_t index = 0; found.stream && index < found.stream->slots.size(); ++index) {
            topic.partitions.push_back({Error::kNone, static_cast<std::int32_t>(index),
                                        cluster.hint(calls.set_of(*found.stream, index))});
        }
    }
    call.answer(response);
}

void inquire_of_all(const InquiryPtr& inquiry) {
    inquiry->call->streams().catalog.list([inquiry](Fault fault, const auto& streams) {
        Call& call = *inquiry->call;
        // The response has no error of its own, and an empty list would say that all are deleted.
        if (call.gone() || (fault != Fault::kNone && fault != Fault::kUpgrading)) {
            call.abandon("no set could list the streams");
            return;
        }
        for (const partitions::StreamPtr& stream : streams) {
            if (call.may_see(stream->name)) {
                inquiry->names.push_back(stream->name);
                inquiry->found.push_back({stream});
            }
        }
        answer_inquiry(*inquiry);
    });
}

void create_if_missing(const InquiryPtr& inquiry, std::size_t place, Next next) {
    const std::string& name = inquiry->names[place];
    if (inquiry->found[place].fault != Fault::kNotFound || !streaming::is_stream_name(name) ||
        !inquiry->call->may(Right::kWrite, name)) {
        next();
        return;
    }
    Broker& broker = inquiry->call->broker();
    std::erase_if(broker.no_creation_until,
                  [now = broker.streams.sets.now()](const auto& one) { return one.second <= now; });
    if (broker.no_creation_until.contains(inquiry->call->owner())) {
        inquiry->found[place].fault = Fault::kTooMany;
        next();
        return;
    }
    if (!inquiry->call->note_administered(name)) {
        return;
    }
    inquiry->call->streams().catalog.create(
        name, {.holder = inquiry->call->owner()},
        [&broker, inquiry, place, owner = inquiry->call->owner(), then = std::move(next)](
            Fault fault, const auto& stream) mutable {
            constexpr MonoMs kPauseMs = 10'000;
            if (fault == Fault::kTooMany) {
                broker.no_creation_until[owner] = broker.streams.sets.now() + kPauseMs;
            }
            inquiry->found[place] = {stream, false, fault};
            then();
        });
}

}  // namespace

void serve(const CallPtr& call, const kafka::MetadataRequest& request) {
    const auto inquiry = std::make_shared<Inquiry>(
        Inquiry{call, request.with_cluster_operations, request.with_topic_operations});
    if (!request.topics || (request.topics->empty() && call->version() == 0)) {
        inquire_of_all(inquiry);
        return;
    }
    // A name that is repeated would multiply the response.
    std::vector<std::string>& names = inquiry->names = names_of(*request.topics);
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    find_streams(call, {names},
                 [inquiry, creates = request.allow_creation](std::vector<Found> found) {
                     inquiry->found = std::move(found);
                     for_each_place(inquiry->call, creates ? inquiry->names.size() : 0,
                                    std::bind_front(create_if_missing, inquiry),
                                    [inquiry] { answer_inquiry(*inquiry); });
                 });
}

}  // namespace causeway::broker
