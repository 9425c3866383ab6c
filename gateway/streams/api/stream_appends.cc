// Appending records by HTTP. Those of one request for one partition are one batch.
#include <algorithm>
#include <map>
#include <utility>

#include "core/message/usage.h"
#include "gateway/http/system.h"
#include "gateway/streams/api/record_json.h"
#include "gateway/streams/api/stream_request.h"

namespace causeway::api::stream_operations {
namespace {

// Of one loop. A batch waits for room in the core even when its sender has left.
constexpr std::size_t kAppendingBytesMax = std::size_t{64} << 20;
// A set hears of a new stream or partition behind all that already waits for it in the way.
constexpr MonoMs kDefinitionWaitMs = 120'000;
constexpr MonoMs kAppendAgainMs = 200;

using Batches = std::map<std::uint32_t, streaming::BatchBuilder>;  // by partition

struct Appending : std::enable_shared_from_this<Appending> {
    StreamRequestPtr request;
    MonoMs until = 0;
    std::vector<std::uint32_t> partition_of_record;
    std::map<std::uint32_t, std::string> unsettled;  // batches, by partition
    std::map<std::uint32_t, streaming::Answer> answers;

    Batches read_batches();
    void send();
    void await_definition();
    void settle(std::uint32_t partition, const streaming::Answer& outcome);
    void release(std::size_t bytes) const;
    void answer();
};

void Appending::release(std::size_t bytes) const {
    request->api.appending_bytes -= bytes;
    const auto own = request->api.appending_of.find(request->who.id);
    own->second -= bytes;
    if (own->second == 0) {
        request->api.appending_of.erase(own);
    }
}

void Appending::settle(std::uint32_t partition, const streaming::Answer& outcome) {
    release(unsettled.extract(partition).mapped().size());
    answers[partition] = outcome;
    if (unsettled.empty()) {
        answer();
    }
}

void Appending::send() {
    const auto self = shared_from_this();
    const auto all = after_all(unsettled.size(), [self] { self->await_definition(); });
    const streaming::Definition& stream = *request->stream;
    for (const auto& [index, batch] : unsettled) {
        request->client.calls.call(
            stream.slots[index], streaming::Append{{stream.id, index}, batch},
            [self, all, partition = index](const streaming::Answer& outcome) {
                if (outcome.fault != streaming::Fault::kNotFound) {
                    self->settle(partition, outcome);
                }
                all->arrive();
            });
    }
}

// What is unsettled was refused by a set that lacks the partition. The stream's home tells whether
// the stream is gone or its definition is still to come.
void Appending::await_definition() {
    if (unsettled.empty()) {
        return;
    }
    SetClient& sets = request->client.sets;
    const bool asks_home = sets.available(sets.home(request->name));
    request->client.catalog.find_fresh(
        request->name, [this, self = shared_from_this(), &sets, asks_home](
                           streaming::Fault fault, const partitions::StreamPtr& stream) {
            using streaming::Fault;
            const bool is_there = stream && stream->id == request->stream->id;
            if (is_there && sets.now() < until && !request->responder.gone()) {
                sets.after(kAppendAgainMs, [self] { self->send(); });
                return;
            }
            const bool is_gone = asks_home && !is_there && (stream || fault == Fault::kNotFound);
            while (!unsettled.empty()) {
                settle(unsettled.begin()->first,
                       {is_gone ? Fault::kNotFound : Fault::kUnavailable});
            }
        });
}

Batches Appending::read_batches() {
    const streaming::Settings& settings = request->stream->settings;
    const std::uint32_t in_turn = request->api.appends++ % settings.partitions;
    RecordReader reader(wall_now_ms());
    Batches batches;
    for (const JsonView& json : request->body().list("records", 1, kRecordsOfRequestMax)) {
        const std::string place = item_place("records", partition_of_record.size());
        const streaming::BatchRecord record = reader.read(json, place, request->problem);
        JsonFields fields(json, place, request->problem);
        if (settings.compacts && !record.key) {
            fields.refuse("key", "is required, because the stream is compacted");
        }
        const std::uint32_t unless_named =
            record.key ? streaming::partition_of_key(*record.key, settings.partitions) : in_turn;
        partition_of_record.push_back(
            fields.number("partition", 0, settings.partitions - 1).value_or(unless_named));
        batches[partition_of_record.back()].add(record);
    }
    return batches;
}

void Appending::answer() {
    const streaming::Fault first = answers.begin()->second.fault;
    const bool alike = std::ranges::all_of(
        answers, [first](const auto& one) { return one.second.fault == first; });
    if (alike && request->refuse_fault(first)) {
        return;
    }
    std::string json = R"({"results":[)";
    for (const std::uint32_t index : partition_of_record) {
        streaming::Answer& stored = answers[index];
        put_comma(json);
        put_number(R"({"partition":)", index, json);
        if (stored.fault == streaming::Fault::kNone) {
            put_number(R"(,"offset":)", stored.number++, json);
            json.push_back('}');
        } else {
            stream_error(stored.fault, request->name).put(",", json);
        }
    }
    json.append("]}");
    request->respond(json_answer(std::move(json), alike ? 201 : 207));
}

void append_to_stream(const StreamRequestPtr& request) {
    StreamsApi& api = request->api;
    const auto own = api.appending_of.find(request->who.id);
    if (fair_capacity({api.appending_bytes, kAppendingBytesMax},
                      own == api.appending_of.end() ? 0 : own->second) == 0) {
        request->refuse(
            {503, "unavailable", "nothing was done: too many records wait already; try again"});
        return;
    }
    const auto appending = std::make_shared<Appending>();
    appending->request = request;
    appending->until = request->client.sets.now() + kDefinitionWaitMs;
    Batches batches = appending->read_batches();
    if (request->refuse_problem()) {
        return;
    }
    const streaming::Definition& stream = *request->stream;
    auth::Traffic sent{appending->partition_of_record.size(), 0};
    for (const auto& [index, builder] : batches) {
        sent.bytes += builder.size();
        if (builder.size() > stream.settings.batch_bytes_max) {
            request->refuse_fault(streaming::Fault::kTooLarge);
            return;
        }
    }
    if (!request->pay(sent)) {
        return;
    }
    request->shrink();
    for (auto& [index, builder] : batches) {
        const std::string& batch = appending->unsettled[index] = builder.finish();
        api.appending_bytes += batch.size();
        api.appending_of[request->who.id] += batch.size();
    }
    appending->send();
}

}  // namespace

void append(const StreamRequestPtr& request) { request->find_stream(false, append_to_stream); }

}  // namespace causeway::api::stream_operations
