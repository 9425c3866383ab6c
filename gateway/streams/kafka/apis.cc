#include "gateway/streams/kafka/apis.h"

#include <array>

#include "core/kafka/admin_fields.h"
#include "core/kafka/group_fields.h"
#include "gateway/streams/kafka/groups.h"

namespace causeway::broker {
namespace {

template <typename Request>
bool read_and_serve(const CallPtr& call) {
    Request request;
    if (!call->read(request)) {
        return false;
    }
    // NOLINTNEXTLINE(performance-move-const-arg): some handlers keep their request.
    serve(call, std::move(request));
    return true;
}

template <typename Request>
constexpr Served row() {
    return {Request::kApi, &read_and_serve<Request>};
}

constexpr std::array kServed{
    row<kafka::ProduceRequest>(),
    row<kafka::FetchRequest>(),
    row<kafka::ListOffsetsRequest>(),
    row<kafka::MetadataRequest>(),
    row<kafka::InitProducerIdRequest>(),
    row<kafka::FindCoordinatorRequest>(),
    row<kafka::JoinGroupRequest>(),
    row<kafka::SyncGroupRequest>(),
    row<kafka::HeartbeatRequest>(),
    row<kafka::LeaveGroupRequest>(),
    row<kafka::OffsetCommitRequest>(),
    row<kafka::OffsetFetchRequest>(),
    row<kafka::OffsetDeleteRequest>(),
    row<kafka::DescribeGroupsRequest>(),
    row<kafka::ListGroupsRequest>(),
    row<kafka::DeleteGroupsRequest>(),
    row<kafka::CreateTopicsRequest>(),
    row<kafka::CreatePartitionsRequest>(),
    row<kafka::DeleteTopicsRequest>(),
    row<kafka::DeleteRecordsRequest>(),
    row<kafka::DescribeConfigsRequest>(),
    row<kafka::AlterConfigsRequest>(),
    row<kafka::IncrementalAlterConfigsRequest>(),
    Served{kafka::ApiVersionsRequest::kApi},
    Served{kafka::SaslHandshakeRequest::kApi},
    Served{kafka::SaslAuthenticateRequest::kApi},
};

}  // namespace

std::span<const Served> served_apis() { return kServed; }

}  // namespace causeway::broker
