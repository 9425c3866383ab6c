// Fetch. The batches that a set has read reach the socket without another copy.
#include <algorithm>
#include <functional>

#include "core/streaming/batch.h"
#include "gateway/streams/kafka/apis.h"
#include "gateway/streams/kafka/connection.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

using kafka::Error;

constexpr std::int32_t kFetchWaitMsMax = 60'000;
constexpr MonoMs kCrowdedPauseMs = 100;

struct Delivery {
    struct Place {
        std::size_t topic = 0;
        std::size_t partition = 0;
        Slot slot{};
        streaming::Fetch::From from{};
    };
    CallPtr call{};
    std::int32_t bytes_max = 0;  // the client's
    kafka::FetchResponse response{};
    std::vector<Place> places{};  // of the partitions that sets are asked for
    bool reads_committed = false;
};

// A consumer that reads committed records knows the markers of transactions. For it a pending leap
// is made at once, and a marker leads it there, so that it never finds itself behind the end.
void lead_to_end(streaming::Fetched& fetched, streaming::Offset from) {
    const bool is_through = from >= fetched.end;
    fetched.end = std::max(fetched.end, fetched.leaps_to);
    const auto head = streaming::head_of(fetched.batches);
    // A fetch also brings nothing when other partitions have used up its bytes.
    if (from < fetched.end && (head ? head->count == 0 : is_through)) {
        fetched.batches = streaming::commit_marker(fetched.end - 1);
    }
}

std::uint32_t fetch_bound(std::int32_t bytes) {
    return std::min(static_cast<std::uint32_t>(std::max(bytes, 1)), streaming::kFetchBytesMax);
}

void deliver(Delivery delivery, std::vector<streaming::Fetched> fetched) {
    Broker& broker = delivery.call->broker();
    for (std::size_t i = 0; delivery.reads_committed && i < fetched.size(); ++i) {
        if (fetched[i].fault == Fault::kNone) {
            lead_to_end(fetched[i], delivery.places[i].from.offset);
        }
    }
    std::size_t bytes = 0;
    for (streaming::Fetched& one : fetched) {
        // Every set gives its first batch, but only the response's first may pass the limit.
        if (bytes != 0 && std::cmp_greater(bytes + one.batches.size(), delivery.bytes_max)) {
            one.batches.clear();
        }
        bytes += one.batches.size();
    }
    const bool fits = bytes <= kOwnBytesMax || delivery.call->ask_room(bytes);
    for (std::size_t i = 0; i < fetched.size(); ++i) {
        const Delivery::Place& place = delivery.places[i];
        auto& topic = delivery.response.topics[place.topic];
        auto& partition = topic.partitions[place.partition];
        const Fault fault = fetched[i].fault;
        if (fault == Fault::kNone) {
            partition.start_offset = static_cast<std::int64_t>(fetched[i].start);
            partition.end_offset = static_cast<std::int64_t>(fetched[i].end);
            if (fits && !fetched[i].batches.empty()) {
                partition.records = SharedBytes::take(std::move(fetched[i].batches));
            }
        } else if (fault != Fault::kUnavailable ||
                   !broker.streams.sets.available(broker.streams.sets.set_of(place.slot))) {
            // A set that is only late gives no error, at which clients would pause or rebalance.
            partition.error = refusal_of(fault).error;
        }
        if (fault == Fault::kNotFound) {
            broker.streams.catalog.forget(topic.name);
        }
    }
    if (fits) {
        broker.counters.fetched_bytes += bytes;
        delivery.call->answer(delivery.response);
    } else {
        broker.streams.sets.after(
            kCrowdedPauseMs, [empty = std::move(delivery)] { empty.call->answer(empty.response); });
    }
}

Delivery plan_delivery(const CallPtr& call, const kafka::FetchRequest& request,
                       const std::vector<Found>& found) {
    Delivery delivery{call, request.bytes_max};
    delivery.reads_committed = request.reads_committed;
    for (std::size_t t = 0; t < found.size(); ++t) {
        auto& topic = delivery.response.topics.emplace_back();
        topic.name = request.topics[t].name;
        for (const auto& wanted : request.topics[t].partitions) {
            Error error = found[t].error_of(wanted.index);
            if (error == Error::kNone && wanted.offset < 0) {
                error = Error::kOffsetOutOfRange;
            }
            if (error == Error::kNone) {
                const auto index = static_cast<std::uint32_t>(wanted.index);
                const streaming::Fetch::From from{{found[t].stream->id, index},
                                                  static_cast<streaming::Offset>(wanted.offset),
                                                  fetch_bound(wanted.bytes_max)};
                delivery.places.push_back(
                    {t, topic.partitions.size(), found[t].stream->slots[index], from});
            }
            topic.partitions.push_back({wanted.index, error});
        }
    }
    return delivery;
}

void poll_partitions(const CallPtr& call, const kafka::FetchRequest& request,
                     const std::vector<Found>& found) {
    Delivery delivery = plan_delivery(call, request, found);
    std::vector<Delivery::Place>& places = delivery.places;
    if (places.empty()) {
        call->answer(delivery.response);
        return;
    }
    Broker& broker = call->broker();
    partitions::FetchRequest poll;
    std::uint32_t& bytes_max = poll.fetch.bytes_max;
    bytes_max = fetch_bound(request.bytes_max);
    if (bytes_max > kOwnBytesMax && !call->ask_room(bytes_max)) {
        bytes_max = kOwnBytesMax;
    }
    // A client that expects room for all its partitions does not take turns among them itself.
    if (std::int64_t{bytes_max} < request.bytes_max) {
        const std::uint64_t scattered = broker.counters.requests * 0x9E37'79B9'7F4A'7C15U >> 32;
        std::rotate(places.begin(),
                    places.begin() + static_cast<std::ptrdiff_t>(scattered % places.size()),
                    places.end());
    }
    poll.bytes_min = std::min(fetch_bound(request.bytes_min), bytes_max);
    poll.wait_ms = static_cast<MonoMs>(
        request.bytes_min > 0 ? std::clamp(request.wait_ms, 0, kFetchWaitMsMax) : 0);
    for (const Delivery::Place& place : places) {
        poll.fetch.partitions.push_back(place.from);
        poll.slots.push_back(place.slot);
    }
    partitions::Fetches& fetches = broker.streams.fetches;
    const std::uint64_t number = fetches.fetch(
        std::move(poll),
        [kept = std::move(delivery)](std::vector<streaming::Fetched> fetched) mutable {
            deliver(std::move(kept), std::move(fetched));
        });
    call->on_gone([&fetches, number] { fetches.cancel(number); });
}

}  // namespace

void serve(const CallPtr& call, kafka::FetchRequest request) {
    if (request.session_epoch != 0 && request.session_epoch != -1) {
        call->answer(kafka::FetchResponse{Error::kFetchSessionIdNotFound});
        return;
    }
    Lookup lookup{names_of(request.topics), Right::kRead};
    find_streams(call, std::move(lookup),
                 std::bind_front(poll_partitions, call, std::move(request)));
}

}  // namespace causeway::broker
