// The fields of the messages of messages.h. codec.h explains the words. Pure; any thread.
#pragma once

#include "core/kafka/codec.h"
#include "core/kafka/messages.h"

namespace causeway::kafka {

inline Unused<std::int32_t> throttle_time() { return Unused<std::int32_t>{0}; }
inline Unused<std::int32_t> leader_epoch() { return Unused<std::int32_t>{-1}; }
inline Unused<std::int32_t> replica_id() { return Unused<std::int32_t>{-1}; }
inline Unused<std::int32_t> timeout() { return Unused<std::int32_t>{30'000}; }
inline Unused<std::vector<std::int32_t>> empty_list() {
    return Unused<std::vector<std::int32_t>>{};
}

template <typename T>
concept IsTopic = flat::Is<T, Topic<typename decltype(T::partitions)::value_type>>;
void fields(auto& a, IsTopic auto& v) { a(v.name, v.partitions); }

// The header is always in the classic encoding. In a flexible version, tagged fields follow it.
void fields(auto& a, flat::Is<RequestHeader> auto& v) {
    a(v.key, v.version, v.correlation_id, v.client_id);
}

void fields(auto& a, flat::Is<ApiVersionsRequest> auto& v) {
    a.since(3, v.software_name, v.software_version);
}
void fields(auto& a, flat::Is<Api> auto& v) { a(v.key, v.min, v.max); }
void fields(auto& a, flat::Is<ApiVersionsResponse> auto& v) {
    a(v.error, v.apis);
    a.since(1, throttle_time());
}

void fields(auto& a, flat::Is<SaslHandshakeRequest> auto& v) { a(v.mechanism); }
void fields(auto& a, flat::Is<SaslHandshakeResponse> auto& v) { a(v.error, v.mechanisms); }

void fields(auto& a, flat::Is<SaslAuthenticateRequest> auto& v) { a.bytes(v.bytes); }
void fields(auto& a, flat::Is<SaslAuthenticateResponse> auto& v) {
    a(v.error, v.message);
    a.bytes(v.bytes);
    a.since(1, v.lifetime_ms);
}

// The topic id is always the zero UUID, which means none: streams have no UUIDs.
void topic_id(auto& a, Version first) {
    a.since(first, Unused<std::int64_t>{0}, Unused<std::int64_t>{0});
}

void fields(auto& a, flat::Is<MetadataRequest::Named> auto& v) {
    topic_id(a, 10);
    a(v.name);
}
void fields(auto& a, flat::Is<MetadataRequest> auto& v) {
    a(v.topics);
    a.since(4, v.allow_creation);
    a.since(8, v.with_cluster_operations, v.with_topic_operations);
}
void fields(auto& a, flat::Is<Node> auto& v) {
    a(v.id, v.host, v.port);
    a.since(1, Unused<NullableString>{});  // the rack
}
void fields(auto& a, flat::Is<MetadataResponse::Partition> auto& v) {
    a(v.error, v.index, v.leader);
    a.since(7, leader_epoch());
    Unused replicas{std::vector<std::int32_t>{v.leader}};
    a(replicas, replicas);     // all replicas, and the in-sync replicas
    a.since(5, empty_list());  // the offline replicas
}
void fields(auto& a, flat::Is<MetadataResponse::Described> auto& v) {
    a(v.error, v.name);
    topic_id(a, 10);
    a.since(1, Unused{false});  // whether the topic is internal
    a(v.partitions);
    a.since(8, v.operations);
}
void fields(auto& a, flat::Is<MetadataResponse> auto& v) {
    a.since(3, throttle_time());
    a(v.brokers);
    a.since(2, v.cluster_id);
    a.since(1, v.controller);
    a(v.topics);
    a.since(8, v.operations);
}

void fields(auto& a, flat::Is<InitProducerIdRequest> auto& v) {
    a(v.transactional_id, timeout());
    // The producer's current id and epoch. Without a transaction, Kafka gives a new id anyway.
    a.since(3, Unused<std::int64_t>{-1}, Unused<std::int16_t>{-1});
}
void fields(auto& a, flat::Is<InitProducerIdResponse> auto& v) {
    a(throttle_time(), v.error, v.producer_id, v.epoch);
}

void fields(auto& a, flat::Is<ProduceRequest::Partition> auto& v) {
    a(v.index);
    a.bytes(v.records);
}
void fields(auto& a, flat::Is<ProduceRequest> auto& v) {
    a.since(3, v.transactional_id);
    a(v.acks, timeout(), v.topics);
}
void fields(auto& a, flat::Is<ProduceResponse::RecordError> auto& v) { a(v.index, v.message); }
void fields(auto& a, flat::Is<ProduceResponse::Partition> auto& v) {
    a(v.index, v.error, v.base_offset);
    a.since(2, Unused<std::int64_t>{-1});  // the log's append time
    a.since(5, v.start_offset);
    a.since(8, v.record_errors, v.message);
}
void fields(auto& a, flat::Is<ProduceResponse> auto& v) {
    a(v.topics);
    a.since(1, v.throttle_ms);
}

void fields(auto& a, flat::Is<FetchRequest::Partition> auto& v) {
    a(v.index);
    a.since(9, leader_epoch());
    a(v.offset);
    a.since(5, Unused<std::int64_t>{-1});  // a follower's start offset
    a(v.bytes_max);
}
void fields(auto& a, flat::Is<FetchRequest> auto& v) {
    a(replica_id(), v.wait_ms, v.bytes_min, v.bytes_max, v.reads_committed);
    a.since(7, v.session_id, v.session_epoch);
    a(v.topics);
    a.since(7, Unused<Topics<std::int32_t>>{});  // the topics that a fetch session should forget
    a.since(11, Unused<NullableString>{""});     // the rack
}
void fields(auto& a, flat::Is<FetchResponse::Partition> auto& v) {
    a(v.index, v.error, v.end_offset, Unused{v.end_offset});
    a.since(5, v.start_offset);
    a(empty_list());            // aborted transactions
    a.since(11, replica_id());  // the preferred read replica
    a.bytes(v.records);
}
void fields(auto& a, flat::Is<FetchResponse> auto& v) {
    a(throttle_time());
    a.since(7, v.error, Unused<std::int32_t>{0});  // no session is made
    a(v.topics);
}

void fields(auto& a, flat::Is<ListOffsetsRequest::Partition> auto& v) {
    a(v.index);
    a.since(4, leader_epoch());
    a(v.timestamp);
}
void fields(auto& a, flat::Is<ListOffsetsRequest> auto& v) {
    a(replica_id());
    a.since(2, v.reads_committed);
    a(v.topics);
}
void fields(auto& a, flat::Is<ListOffsetsResponse::Partition> auto& v) {
    a(v.index, v.error, v.timestamp, v.offset);
    a.since(4, leader_epoch());
}
void fields(auto& a, flat::Is<ListOffsetsResponse> auto& v) {
    a.since(2, throttle_time());
    a(v.topics);
}

}  // namespace causeway::kafka
