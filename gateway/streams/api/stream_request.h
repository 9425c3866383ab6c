// A request for a stream or a consumer group on its way to the answer, and the operations that
// serve it. Inside this module; its loop.
#pragma once

#include <cstdint>
#include <forward_list>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "gateway/http/json_fields.h"
#include "gateway/queues/api/queue_errors.h"
#include "gateway/streams/api/streams_api.h"

namespace causeway::api {

// `fault` is not kNone.
[[nodiscard]] QueueError stream_error(streaming::Fault fault, std::string_view stream);
[[nodiscard]] std::set<std::uint64_t> missing_sets(const std::vector<GroupId>& some,
                                                   const std::vector<GroupId>& more = {});

// Where in a partition a request wants to be.
struct StreamPlace {
    enum class Kind : std::uint8_t { kStart, kEnd, kOffset, kTime };
    Kind kind{};
    std::uint64_t number = 0;

    // From `key`, which is "start", "end" or an offset, or else from "since".
    static StreamPlace read(JsonFields& fields, std::string_view key);
};

class StreamRequest;
using StreamRequestPtr = std::shared_ptr<StreamRequest>;
using StreamOperation = void (*)(const StreamRequestPtr& request);

class StreamRequest : public std::enable_shared_from_this<StreamRequest> {
public:
    using Located = absl::AnyInvocable<void(const std::vector<streaming::Offset>& offsets)>;

    StreamRequest(StreamsApi& of, Call from) : api(of), client(of.client), call(std::move(from)) {}

    // Both refuse keys that the route lacks. The texts of the body live only until this or another
    // request is read or answered.
    JsonFields body();
    JsonFields query();
    // The one that "partition" names, or else all of `stream`.
    std::vector<std::uint32_t> chosen_partitions(JsonFields& fields) const;

    // Each of these two calls `then`, or answers the request. The first sets `stream`.
    void find_stream(bool fresh, StreamOperation then);
    void locate(const std::vector<std::uint32_t>& indexes, StreamPlace place, Located then);

    // Effect: counts and records that the caller was refused, and returns what to answer.
    QueueError forbidden(std::string why);
    QueueError lacks(std::string_view right_to, std::string_view object);
    void answer(io::HttpResponse response) { call.responder.respond(std::move(response)); }
    void refuse(const QueueError& error) { answer(error.response()); }
    // Each answers if something is wrong, and says whether.
    bool refuse_problem();
    bool refuse_fault(streaming::Fault fault);
    // Effect: lets go of the HTTP request, for thousands may wait.
    void shrink();

    StreamsApi& api;
    partitions::Client& client;
    Call call;
    std::string name;  // of the stream
    std::string group;
    partitions::StreamPtr stream;
    std::string problem;  // the first in body() and query()

private:
    void seek(const std::vector<std::uint32_t>& indexes, std::uint64_t time_ms, Located then);

    JsonView body_;
    JsonView query_;
    std::forward_list<std::string> query_texts_;
};

// Each is called for somebody who has the right of its route in streams_api.cc.
namespace stream_operations {

// stream_definitions.cc
void list(const StreamRequestPtr& request);
void describe(const StreamRequestPtr& request);
void define(const StreamRequestPtr& request);
void erase(const StreamRequestPtr& request);
void truncate(const StreamRequestPtr& request);
// stream_appends.cc
void append(const StreamRequestPtr& request);
// stream_reads.cc
void read(const StreamRequestPtr& request);
// stream_groups.cc
void list_groups(const StreamRequestPtr& request);
void describe_group(const StreamRequestPtr& request);
void reset_group(const StreamRequestPtr& request);
void erase_group(const StreamRequestPtr& request);

}  // namespace stream_operations
}  // namespace causeway::api
