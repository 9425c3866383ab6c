// The fields of the messages of admin_messages.h. codec.h explains the words. Pure; any thread.
#pragma once

#include "core/kafka/admin_messages.h"
#include "core/kafka/fields.h"

namespace causeway::kafka {

void fields(auto& a, flat::Is<Config> auto& v) { a(v.name, v.value); }
void fields(auto& a, flat::Is<TopicResult> auto& v) { a(v.name, v.error, v.message); }
void fields(auto& a, flat::Is<TopicResults> auto& v) { a(throttle_time(), v.topics); }

void fields(auto& a, flat::Is<CreateTopicsRequest::Assignment> auto& v) { a(v.index, v.brokers); }
void fields(auto& a, flat::Is<CreateTopicsRequest::Wanted> auto& v) {
    a(v.name, v.partitions, v.replication_factor, v.assignments, v.configs);
}
void fields(auto& a, flat::Is<CreateTopicsRequest> auto& v) {
    a(v.topics, timeout(), v.validate_only);
}

void fields(auto& a, flat::Is<CreatePartitionsRequest::Wanted> auto& v) {
    a(v.name, v.partitions, v.assignments);
}
void fields(auto& a, flat::Is<CreatePartitionsRequest> auto& v) {
    a(v.topics, timeout(), v.validate_only);
}

void fields(auto& a, flat::Is<DeleteTopicsRequest> auto& v) { a(v.topics, timeout()); }
void fields(auto& a, flat::Is<DeleteTopicsResponse::Deleted> auto& v) { a(v.name, v.error); }
void fields(auto& a, flat::Is<DeleteTopicsResponse> auto& v) { a(throttle_time(), v.topics); }

void fields(auto& a, flat::Is<DeleteRecordsRequest::Partition> auto& v) { a(v.index, v.before); }
void fields(auto& a, flat::Is<DeleteRecordsRequest> auto& v) { a(v.topics, timeout()); }
void fields(auto& a, flat::Is<DeleteRecordsResponse::Partition> auto& v) {
    a(v.index, v.start_offset, v.error);
}
void fields(auto& a, flat::Is<DeleteRecordsResponse> auto& v) { a(throttle_time(), v.topics); }

void fields(auto& a, flat::Is<ResourceResult> auto& v) { a(v.error, v.message, v.type, v.name); }

void fields(auto& a, flat::Is<DescribeConfigsRequest::Resource> auto& v) {
    a(v.type, v.name, v.keys);
}
void fields(auto& a, flat::Is<DescribeConfigsRequest> auto& v) {
    a(v.resources, v.with_synonyms);
    a.since(3, Unused{false});  // whether documentation is wanted
}
void fields(auto& a, flat::Is<DescribeConfigsResponse::Synonym> auto& v) {
    a(v.config.name, v.config.value, v.source);
}
void fields(auto& a, flat::Is<DescribeConfigsResponse::Entry> auto& v) {
    a(v.config.name, v.config.value, v.read_only, v.source);
    a(Unused{false}, v.synonyms);                                  // not sensitive
    a.since(3, Unused<std::int8_t>{0}, Unused<NullableString>{});  // config type, documentation
}
void fields(auto& a, flat::Is<DescribeConfigsResponse::Resource> auto& v) {
    fields(a, v.result);
    a(v.entries);
}
void fields(auto& a, flat::Is<DescribeConfigsResponse> auto& v) { a(throttle_time(), v.resources); }

void fields(auto& a, flat::Is<AlterConfigsRequest::Resource> auto& v) {
    a(v.type, v.name, v.configs);
}
void fields(auto& a, flat::Is<AlterConfigsRequest> auto& v) { a(v.resources, v.validate_only); }
void fields(auto& a, flat::Is<ConfigChange> auto& v) { a(v.name, v.operation, v.value); }
void fields(auto& a, flat::Is<IncrementalAlterConfigsRequest::Resource> auto& v) {
    a(v.type, v.name, v.configs);
}
void fields(auto& a, flat::Is<IncrementalAlterConfigsRequest> auto& v) {
    a(v.resources, v.validate_only);
}
void fields(auto& a, flat::Is<AlterConfigsResponse> auto& v) { a(throttle_time(), v.resources); }

}  // namespace causeway::kafka
