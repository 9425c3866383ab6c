// The APIs that are served, and the handlers of those about topics. A handler's request ends when
// the handler returns. The loop's thread only.
#pragma once

#include <span>

#include "core/kafka/admin_messages.h"
#include "gateway/streams/kafka/call.h"

namespace causeway::broker {

struct Served {
    kafka::Api api{};
    // Returns false for a malformed request. Null for the login's APIs, which Connection serves.
    bool (*begin)(const CallPtr& call) = nullptr;
};
[[nodiscard]] std::span<const Served> served_apis();

// metadata.cc
void serve(const CallPtr& call, const kafka::MetadataRequest& request);
// produce.cc
void serve(const CallPtr& call, const kafka::InitProducerIdRequest& request);
void serve(const CallPtr& call, kafka::ProduceRequest request);
// fetch.cc
void serve(const CallPtr& call, kafka::FetchRequest request);
// offsets.cc
void serve(const CallPtr& call, kafka::ListOffsetsRequest request);
void serve(const CallPtr& call, kafka::DeleteRecordsRequest request);
// topics.cc
void serve(const CallPtr& call, kafka::CreateTopicsRequest request);
void serve(const CallPtr& call, kafka::CreatePartitionsRequest request);
void serve(const CallPtr& call, const kafka::DeleteTopicsRequest& request);
void serve(const CallPtr& call, kafka::DescribeConfigsRequest request);
void serve(const CallPtr& call, kafka::AlterConfigsRequest request);
void serve(const CallPtr& call, kafka::IncrementalAlterConfigsRequest request);

}  // namespace causeway::broker
