#include "core/state/refused_publishes.h"

#include <algorithm>
#include <string>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Row keys are reused in a ring, because these rows are written when the disk is nearly full.
std::string key_of_refusal(std::uint64_t refusal_number) {
    return key_of(Table::kRefused, refusal_number % RefusedPublishes::kRememberedMax);
}

}  // namespace

bool RefusedPublishes::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kRefused);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view value) {
        RefusedPublishRow row;
        ok = decode(value, row) && !rows_by_refusal_number_.contains(row.refusal_number) &&
             !refusal_number_by_publish_.contains(identity_of(row));
        add_to_indexes(row);
        return ok;
    });
    return ok;
}

bool RefusedPublishes::is_retry_after_later_publish(const PublishMark& mark) const {
    const auto is_passed = [this](const RefusalNumberByPublish::value_type& refusal) {
        const std::uint64_t flow = std::get<2>(refusal.first);
        const auto passed = refusals_followed_by_acceptance_.lower_bound(
            FlowHashAndRefusalNumber{flow, refusal.second});
        return passed != refusals_followed_by_acceptance_.end() && passed->first == flow;
    };
    return mark.resent &&
           std::any_of(refusal_number_by_publish_.lower_bound({mark.packet, mark.content, 0}),
                       refusal_number_by_publish_.upper_bound(
                           {mark.packet, mark.content, ~std::uint64_t{0}}),
                       is_passed);
}

auto RefusedPublishes::find_by_client_and_packet_id(std::uint64_t client_and_packet_id_hash) const
    -> RefusalNumberByPublish::const_iterator {
    const auto at = refusal_number_by_publish_.lower_bound({client_and_packet_id_hash, 0, 0});
    return at != refusal_number_by_publish_.end() &&
                   std::get<0>(at->first) == client_and_packet_id_hash
               ? at
               : refusal_number_by_publish_.end();
}

void RefusedPublishes::on_refused(const PublishMark& mark) {
    if (mark.packet == 0 || context_.below_level_3() || is_retry_after_later_publish(mark)) {
        return;
    }
    forget_by_client_and_packet_id(mark.packet);
    append_refusal({mark.packet, mark.flow, mark.content, false});
}

void RefusedPublishes::append_refusal(const RefusalMark& mark) {
    const std::uint64_t refusal_number =
        rows_by_refusal_number_.empty() ? 0 : rows_by_refusal_number_.rbegin()->first + 1;
    if (!rows_by_refusal_number_.empty() &&
        rows_by_refusal_number_.begin()->first + kRememberedMax <= refusal_number) {
        forget_refusal(rows_by_refusal_number_.begin()->first);
    }
    store_row(
        RefusedPublishRow{refusal_number, mark.packet, mark.flow, mark.content, mark.overtaken});
}

std::vector<RefusalMark> RefusedPublishes::newest_refusals(std::size_t count) const {
    std::vector<RefusalMark> marks;
    for (auto at = rows_by_refusal_number_.rbegin();
         at != rows_by_refusal_number_.rend() && marks.size() < count; ++at) {
        const RefusedPublishRow& row = at->second;
        marks.push_back({row.client_and_packet_id_hash, row.connection_topic_qos_hash,
                         row.content_hash, row.overtaken});
    }
    std::ranges::reverse(marks);
    return marks;
}

std::vector<RefusalMark> RefusedPublishes::earlier_refusals_in_flow_of(const Publish& publish,
                                                                       std::size_t count) const {
    const PublishMark own = mark_of(publish);
    std::vector<RefusalMark> marks;
    auto at = refusals_in_flow_order_.lower_bound({own.flow, ~std::uint64_t{0}});
    while (marks.size() < count && at != refusals_in_flow_order_.begin()) {
        --at;
        if (at->first != own.flow || refusals_followed_by_acceptance_.contains(*at)) {
            break;
        }
        if (const RefusedPublishRow& row = rows_by_refusal_number_.at(at->second);
            row.client_and_packet_id_hash != own.packet) {
            marks.push_back({row.client_and_packet_id_hash, row.connection_topic_qos_hash,
                             row.content_hash, true});
        }
    }
    std::ranges::reverse(marks);
    return marks;
}

void RefusedPublishes::add_refusal_from_other_set(const RefusalMark& mark) {
    const auto known = context_.below_level_21()
                           ? find_by_client_and_packet_id(mark.packet)
                           : std::as_const(refusal_number_by_publish_)
                                 .find(PublishIdentity{mark.packet, mark.content, mark.flow});
    if (known == refusal_number_by_publish_.cend()) {
        append_refusal(mark);
    } else if (RefusedPublishRow row = rows_by_refusal_number_.at(known->second);
               row.connection_topic_qos_hash == mark.flow && mark.overtaken &&
               !std::exchange(row.overtaken, true)) {
        store_row(row);  // The owner had sent this refusal before.
    }
}

void RefusedPublishes::on_accepted(const Publish& publish) {
    if (publish.packet_id != 0) {
        forget_by_client_and_packet_id(packet_of(publish));
        mark_last_refusal_as_overtaken({flow_of(publish), ~std::uint64_t{0}});
    }
}

void RefusedPublishes::mark_last_refusal_as_overtaken(const FlowHashAndRefusalNumber& position) {
    auto before = refusals_in_flow_order_.lower_bound(position);
    if (before == refusals_in_flow_order_.begin() || std::prev(before)->first != position.first) {
        return;
    }
    --before;
    RefusedPublishRow row = rows_by_refusal_number_.at(before->second);
    if (!std::exchange(row.overtaken, true)) {
        store_row(row);
    }
}

void RefusedPublishes::add_to_indexes(const RefusedPublishRow& row) {
    rows_by_refusal_number_[row.refusal_number] = row;
    refusal_number_by_publish_[identity_of(row)] = row.refusal_number;
    refusals_in_flow_order_.emplace(row.connection_topic_qos_hash, row.refusal_number);
    if (row.overtaken) {
        refusals_followed_by_acceptance_.emplace(row.connection_topic_qos_hash, row.refusal_number);
    }
}

void RefusedPublishes::store_row(const RefusedPublishRow& row) {
    add_to_indexes(row);
    std::string value;
    encode(row, value);
    context_.kv.put(key_of_refusal(row.refusal_number), value);
}

void RefusedPublishes::forget_by_client_and_packet_id(std::uint64_t client_and_packet_id_hash) {
    for (auto at = find_by_client_and_packet_id(client_and_packet_id_hash);
         at != refusal_number_by_publish_.cend();
         at = find_by_client_and_packet_id(client_and_packet_id_hash)) {
        forget_refusal(at->second);
    }
}

void RefusedPublishes::forget_refusal(std::uint64_t refusal_number) {
    const RefusedPublishRow& row = rows_by_refusal_number_.at(refusal_number);
    const FlowHashAndRefusalNumber position{row.connection_topic_qos_hash, refusal_number};
    refusal_number_by_publish_.erase(identity_of(row));
    rows_by_refusal_number_.erase(refusal_number);
    refusals_in_flow_order_.erase(position);
    context_.kv.erase(key_of_refusal(refusal_number));
    if (refusals_followed_by_acceptance_.erase(position) != 0) {
        mark_last_refusal_as_overtaken(position);
    }
}

}  // namespace causeway::state
