// The input is a request without its length. What is read must be written and read again as the
// same, and a batch that passes the check must give its records.
#include <cstdint>

#include "core/base/check.h"
#include "core/streaming/batch.h"
#include "test/core/kafka/frames.h"

namespace causeway::kafka {
namespace {

constexpr std::size_t kLengthAt = 8;
constexpr std::size_t kCrcAt = 17;

void try_batch(std::string_view batch) {
    const auto checked = streaming::check_batch(batch, false, 1U << 16);
    const bool mended = checked && !checked->mended.empty();
    std::uint32_t count = 0;
    const auto read = streaming::read_records(
        mended ? std::string_view{checked->mended} : batch,
        [&](const streaming::BatchRecord& record) {
            CW_CHECK(!checked || record.offset == checked->head.base + count);
            ++count;
            return true;
        });
    CW_CHECK(!checked || (read && count == checked->head.count));
    if (mended) {
        const auto again = streaming::check_batch(checked->mended, false);
        CW_CHECK(again && again->mended.empty());
    }
}

// Chance does not find a CRC, so each batch is also tried with the right one.
void try_batches(const ProduceRequest& request) {
    for (const auto& topic : request.topics) {
        for (const auto& partition : topic.partitions) {
            try_batch(partition.records);
            if (std::string batch(partition.records); batch.size() >= streaming::kBatchHeadBytes) {
                batch.replace(kLengthAt, 4,
                              body_of({}, static_cast<std::int32_t>(batch.size() - kLengthAt - 4)));
                batch.replace(kCrcAt, 4,
                              body_of({}, streaming::crc32c(partition.records.substr(kCrcAt + 4))));
                try_batch(batch);
            }
        }
    }
}

template <typename Request>
void try_as(const RequestHeader& header, std::string_view body) {
    if (header.key != Request::kApi.key || !Request::kApi.has(header.version)) {
        return;
    }
    const Encoding encoding = encoding_of(Request::kApi, header.version);
    Request request;
    Reader reader(body, encoding);
    reader.tags();
    reader(request);
    if (!reader.ok()) {
        return;
    }
    CW_CHECK(reader.items() <= body.size());
    const std::string written = body_of(encoding, request);
    Request again;
    Reader second(written, encoding);
    second(again);
    CW_CHECK(second.ok() && second.rest().empty() && body_of(encoding, again) == written);
    if constexpr (std::is_same_v<Request, ProduceRequest>) {
        try_batches(request);
    }
}

template <typename... Request>
void try_as_any(std::string_view input) {
    RequestHeader header;
    Reader reader(input, {});
    reader(header);
    (try_as<Request>(header, reader.rest()), ...);
}

void try_request(std::string_view input) {
    try_as_any<ApiVersionsRequest, SaslHandshakeRequest, SaslAuthenticateRequest, MetadataRequest,
               InitProducerIdRequest, ProduceRequest, FetchRequest, ListOffsetsRequest,
               FindCoordinatorRequest, JoinGroupRequest, SyncGroupRequest, HeartbeatRequest,
               LeaveGroupRequest, OffsetCommitRequest, OffsetFetchRequest, OffsetDeleteRequest,
               DescribeGroupsRequest, ListGroupsRequest, DeleteGroupsRequest, CreateTopicsRequest,
               CreatePartitionsRequest, DeleteTopicsRequest, DeleteRecordsRequest,
               DescribeConfigsRequest, AlterConfigsRequest, IncrementalAlterConfigsRequest>(input);
}

}  // namespace
}  // namespace causeway::kafka

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer names it.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    causeway::kafka::try_request({reinterpret_cast<const char*>(data), size});
    return 0;
}
