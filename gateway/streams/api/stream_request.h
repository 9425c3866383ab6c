// A request for a stream or a consumer group on its way to the answer, and the operations that
// serve it. Inside this module; its loop.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "gateway/http/request.h"
#include "gateway/streams/api/streams_api.h"

namespace causeway::api {

// Precondition: `fault` is not kNone.
[[nodiscard]] Error stream_error(streaming::Fault fault, std::string_view stream);

// The position in a partition that a request names.
struct StreamPlace {
    enum class Kind : std::uint8_t { kStart, kEnd, kOffset, kTime };
    Kind kind{};
    std::uint64_t number = 0;

    // Reads the field `key`, which is "start", "end" or an offset, or else the field "since".
    static StreamPlace read(JsonFields& fields, std::string_view key);
};

class StreamRequest;
using StreamRequestPtr = std::shared_ptr<StreamRequest>;
using StreamOperation = void (*)(const StreamRequestPtr& request);

class StreamRequest : public Request, public std::enable_shared_from_this<StreamRequest> {
public:
    using Located = absl::AnyInvocable<void(const std::vector<streaming::Offset>& offsets)>;

    StreamRequest(StreamsApi& of, Call from)
        : Request(of.authorizer, std::move(from)), api(of), client(of.client) {}

    // The partition that the field "partition" names, or else all partitions of `stream`.
    std::vector<std::uint32_t> chosen_partitions(JsonFields& fields) const;

    // find_stream() and locate() call `then`, or answer the request. find_stream() sets `stream`.
    void find_stream(bool fresh, StreamOperation then);
    void locate(const std::vector<std::uint32_t>& indexes, StreamPlace place, Located then);

    // The error of forbidden(), for a missing right on a stream or a group.
    Error lacks(std::string_view right_to, std::string_view object);
    // Effect: refuses the request unless `fault` is kNone. True: it did.
    bool refuse_fault(streaming::Fault fault);

    StreamsApi& api;
    partitions::Client& client;
    std::string name;  // of the stream
    std::string group;
    partitions::StreamPtr stream;

private:
    void seek(const std::vector<std::uint32_t>& indexes, std::uint64_t time_ms, Located then);
};

// Each operation below is called only for a caller with the right of its route in streams_api.cc.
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
