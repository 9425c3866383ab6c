#include "gateway/devices/session/sub_devices.h"

#include <algorithm>
#include <utility>

#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "core/message/usage.h"
#include "core/queue/name.h"
#include "gateway/devices/dialect/sub_devices.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

SubDevice* SubDevices::find(std::string_view key) {
    const auto found = by_key_.find(key);
    return found == by_key_.end() ? nullptr : &found->second;
}

SubDevice& SubDevices::add(const std::string& key) {
    const auto [at, is_new] = by_key_.try_emplace(key);
    if (is_new) {
        by_name_.emplace(member_in(at->first), &at->second);
    }
    return at->second;
}

SubDevice* SubDevices::named_in(std::string_view topic,
                                absl::FunctionRef<bool(const SubDevice&)> fits) {
    const auto is_it = [&](const SubDevice* one) {
        return one != nullptr && one->access != nullptr && fits(*one);
    };
    if (SubDevice* first = find(device_key(topic)); is_it(first)) {
        return first;
    }
    for (std::size_t at = 0; at < topic.size();) {
        const std::string_view level = topic.substr(at, topic.find('/', at) - at);
        for (auto [one, end] = by_name_.equal_range(level); one != end; ++one) {
            if (is_it(one->second)) {
                return one->second;
            }
        }
        at += level.size() + 1;
    }
    return nullptr;
}

const auth::Access* Context::access_of(std::string_view device_key) const {
    if (access() != nullptr && access()->device_key() == device_key) {
        return access();
    }
    const SubDevice* device = find_sub_device(*this, device_key);
    return device != nullptr && device->is_online ? device->access.get() : nullptr;
}

SubDevice* find_sub_device(const Context& c, std::string_view key) {
    return c.sub_devices() == nullptr ? nullptr : c.sub_devices()->find(key);
}

// A client sends its unacknowledged publishes again before anything else [MQTT-4.4.0-1], so for
// those the device need not be online yet.
const SubDevice* sub_device_publishing(const Context& c, const mqtt::Publish& packet,
                                       std::string_view topic, bool retain) {
    if (c.sub_devices() == nullptr || is_own_topic(topic) ||
        device_key(topic) == c.access()->device_key()) {
        return nullptr;
    }
    return c.sub_devices()->named_in(topic, [&](const SubDevice& one) {
        return (one.is_online || packet.duplicate) &&
               one.access->may_publish(topic, packet.qos, retain);
    });
}

// The core serves queues and shared subscriptions without asking, so only the gateway's own
// permissions count for them.
bool sub_device_may_subscribe(const Context& c, std::string_view filter, std::uint8_t qos) {
    return c.sub_devices() != nullptr && !is_queue_filter(filter) && !is_shared_filter(filter) &&
           c.sub_devices()->named_in(filter, [&](const SubDevice& one) {
               return one.is_online && one.access->may_subscribe(filter, qos);
           }) != nullptr;
}

// The device need not be online, or a resumed session would lose what has waited for it.
bool sub_device_may_receive(const Context& c, std::string_view topic, std::uint8_t qos) {
    return c.sub_devices() != nullptr &&
           c.sub_devices()->named_in(topic, [&](const SubDevice& one) {
               return one.access->may_receive(topic, qos);
           }) != nullptr;
}

void ask_driver_for_sub_devices(Context& c, Effects& out) {
    if (c.sub_devices() == nullptr && out.local.request == nullptr) {
        ask_driver(c, kPacketIdOfQos0Request, dialect::kWatchSubDevicesTopic, {}, out);
    }
}

void hold_until_sub_devices_are_known(Context& c, const Delivery& delivery, const Message& message,
                                      const Arrival& arrival, Effects& out) {
    const HeldDeliveries* held = c.lazy_state ? c.lazy_state->held_deliveries.get() : nullptr;
    // A resumed session has an inbox, so what bypasses that has QoS 0.
    if (delivery.n == 0 && !delivery.paced && held != nullptr &&
        (arrival.lacks_memory || held->bytes > c.limits->waiting_bytes_max / 2)) {
        ++c.counters->deliveries_dropped_full;
        ++c.message_counts.dropped_qos0;
        trace_loss(c, message.body.view(), "the gateway's sub-devices are not known yet", out);
        return;
    }
    c.outbound.hold_delivery(
        c, HeldDelivery{delivery, message, arrival.set_now, arrival.now, nullptr});
    c.lazy_state->held_deliveries->qos0_count += delivery.qos == 0 ? 1 : 0;
}

bool DevicesView::speaks_for(std::string_view device_key) const {
    return !device_key.empty() && context_.access_of(device_key) != nullptr;
}

std::string_view DevicesView::product_of_thing(std::string_view name) const {
    const Context& c = context_;
    const auto is_the_thing = [&c](const SubDevice& one) {
        return c.limits->features_of(owner_in(one.access->device_key())).dialect ==
               shadow::Dialect::kAws;
    };
    const SubDevice* thing = c.sub_devices() != nullptr && c.limits->features_of
                                 ? c.sub_devices()->named_in(name, is_the_thing)
                                 : nullptr;
    const auth::Access* access = thing != nullptr ? thing->access.get() : c.access();
    return access == nullptr ? std::string_view() : owner_in(access->device_key());
}

void DevicesView::set_own_facts(std::string encoded) {
    if (context_.login_grant) {
        context_.login_grant->encoded_device_for_rules = std::move(encoded);
    }
}

bool DevicesView::awaits_table_for(const mqtt::Publish& packet, Effects& out) {
    Context& c = context_;
    if (!c.online() || c.access() == nullptr || c.sub_devices() != nullptr ||
        c.access()->may_publish(c.inbound.topic_of(c, packet), packet.qos, packet.retain) ||
        is_served_by_driver(c, c.inbound.topic_of(c, packet), out) ||
        !is_served_by_driver(c, dialect::kWatchSubDevicesTopic, out)) {
        return false;
    }
    ask_driver_for_sub_devices(c, out);
    return true;
}

void DevicesView::attach(SubDevices& table) {
    if (context_.online()) {
        context_.ensure_lazy_state().sub_devices = &table;
    }
}

void DevicesView::on_table_loaded(MonoMs now, Effects& out) {
    Context& c = context_;
    if (!c.online() || !c.commands.awaits_sub_devices) {
        return;
    }
    c.commands.awaits_sub_devices = false;
    if (c.lazy_state->held_deliveries) {
        for (HeldDelivery& one : c.lazy_state->held_deliveries->deliveries) {
            one.kind = one.queue_lease ? one.kind : classify_delivery(c, one.message);
        }
    }
    c.outbound.send_held_deliveries(c, now, out);
}

void DevicesView::submit(const std::vector<SubDeviceChanges::Change>& changes, Effects& out) {
    Context& c = context_;
    for (auto at = changes.begin(); c.online() && at != changes.end();) {
        const auto end =
            at + std::min<std::ptrdiff_t>(changes.end() - at, SubDeviceChanges::kChangesMax);
        c.submit(make_token(Ticket::kSubDevices, 0),
                 SubDeviceChanges{c.epoch, c.access()->device_key(), {at, end}}, {}, out);
        at = end;
    }
}

}  // namespace causeway::session
