// Keeps the order of an MQTT 5.0 client's messages when the client never got the refusal of one. It
// then sends the publish again on its next connection. If no later publish of the same topic and
// QoS was accepted meanwhile, the repeat is taken. Otherwise it has been overtaken, and gets the
// refusal that was lost (docs/decisions/0005).
//
// A flow is the publishes of one connection, topic and QoS. An accepted publish sets `overtaken`
// only in its flow's last refusal, and the earlier ones count as overtaken too, so few rows are
// written. It is forgotten when its packet id is used again, or after kRememberedMax others. In
// memory and in the table. Apply thread only.
#pragma once

#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class RefusedPublishes {
public:
    static constexpr std::uint64_t kRememberedMax = 65'536;

    explicit RefusedPublishes(Context& context) : context_(context) {}
    bool load();

    [[nodiscard]] bool empty() const { return rows_by_refusal_number_.empty(); }
    [[nodiscard]] bool is_retry_after_later_publish(const PublishMark& mark) const;
    void on_refused(const PublishMark& mark);
    void on_accepted(const Publish& publish);

    // Returns the newest `count` refusals, the oldest of them first.
    [[nodiscard]] std::vector<RefusalMark> newest_refusals(std::size_t count) const;
    // Returns the newest refusals of the publish's connection, topic and QoS that no accepted
    // publish has followed yet, each with `overtaken` set.
    [[nodiscard]] std::vector<RefusalMark> earlier_refusals_in_flow_of(const Publish& publish,
                                                                       std::size_t count) const;
    // Remembers another set's refusal. One with the same packet id stays beside it, since nothing
    // tells which of the two the client sent last.
    void add_refusal_from_other_set(const RefusalMark& mark);

private:
    // This pair sorts the refusals by connection, topic and QoS, and then from oldest to newest.
    using FlowHashAndRefusalNumber = std::pair<std::uint64_t, std::uint64_t>;
    // A refused publish is identified by the hashes of its packet id, content and flow.
    using PublishIdentity = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;
    using RefusalNumberByPublish = absl::btree_map<PublishIdentity, std::uint64_t>;

    static PublishIdentity identity_of(const RefusedPublishRow& row) {
        return {row.client_and_packet_id_hash, row.content_hash, row.connection_topic_qos_hash};
    }
    // Returns the first refusal with this packet id, or the end.
    [[nodiscard]] RefusalNumberByPublish::const_iterator find_by_client_and_packet_id(
        std::uint64_t client_and_packet_id_hash) const;

    void append_refusal(const RefusalMark& mark);
    void add_to_indexes(const RefusedPublishRow& row);
    void store_row(const RefusedPublishRow& row);
    void forget_by_client_and_packet_id(std::uint64_t client_and_packet_id_hash);
    void forget_refusal(std::uint64_t refusal_number);
    void mark_last_refusal_as_overtaken(const FlowHashAndRefusalNumber& position);

    Context& context_;
    absl::btree_map<std::uint64_t, RefusedPublishRow> rows_by_refusal_number_;
    RefusalNumberByPublish refusal_number_by_publish_;
    absl::btree_set<FlowHashAndRefusalNumber> refusals_in_flow_order_;
    absl::btree_set<FlowHashAndRefusalNumber> refusals_followed_by_acceptance_;
};

}  // namespace causeway::state
