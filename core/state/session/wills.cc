#include "core/state/session/wills.h"

#include <memory>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/session/tenants.h"

namespace causeway::state {

void Wills::set_delay_timer(const Session& session) {
    if (session.will_at != 0) {
        context_.timers.insert(Timer{session.will_at, Timer::Kind::kSession, session.id});
    }
}

void Wills::clear_delay_timer(Session& session) {
    context_.timers.erase(Timer{session.will_at, Timer::Kind::kSession, session.id});
    session.will_at = 0;
}

void Wills::erase_will_keeping_timer(Session& session) {
    if (session.will && session.will->delay_s != 0) {
        delayed_wills_by_device_hash_.erase({session.will->device_hash, session.id});
    }
    session.will.reset();
}

void Wills::index_by_device(Session& session) {
    if (!session.will || session.will->delay_s == 0) {
        return;
    }
    if (const auto owner = session_users_.device_row_of(session)) {
        session.will->device_hash = hash64(owner->device);
        delayed_wills_by_device_hash_.emplace(session.will->device_hash, session.id);
    }
}

void Wills::cancel_wills_of_device(std::string_view device) {
    const std::uint64_t hash = hash64(device);
    std::vector<Session*> found;
    for (auto at = delayed_wills_by_device_hash_.lower_bound({hash, 0});
         at != delayed_wills_by_device_hash_.end() && at->first == hash; ++at) {
        found.push_back(session_table_.find_including_moved_by_split(at->second));
    }
    for (Session* session : found) {
        if (const auto owner = session_users_.device_row_of(*session);
            owner && owner->device == device) {
            cancel_will(*session);
        }
    }
}

void Wills::on_attached(Session& session, const Open& command) {
    clear_delay_timer(session);  // [MQTT-3.1.3-9]
    erase_will_keeping_timer(session);
    if (command.will) {
        const WillView& will = *command.will;
        session.will =
            std::make_unique<Will>(Will{std::string(will.topic), std::string(will.body),
                                        will.delay_s, will.expiry_s, will.qos, will.retain});
    }
    session_table_.mark_changed(session);
}

void Wills::on_detached(Session& session, CloseReason reason, SetMs at) {
    if (!session.will) {
        return;
    }
    if (reason == CloseReason::kNormal) {  // [MQTT-3.1.2-10] [MQTT-3.14.4-3]
        erase_will_keeping_timer(session);
    } else if (session.will->delay_s == 0 || session.expiry_s == 0) {  // [MQTT-3.1.2-8]
        fire_will(session);
    } else {
        session.will_at = at + std::uint64_t{session.will->delay_s} * 1000;
        set_delay_timer(session);
    }
    session_table_.mark_changed(session);
}

void Wills::fire_if_due(Session& session) {
    if (session.will_at != 0 && session.will_at <= context_.now()) {
        fire_will(session);
    }
}

void Wills::fire_will(Session& session) {
    if (!session.will) {
        return;
    }
    const Will& will = *session.will;
    Item item;
    item.message.topic = will.topic;
    item.message.body = will.body;
    item.message.client_id = session.client_id;
    item.message.expires_at =
        will.expiry_s == 0 ? 0 : context_.now() + std::uint64_t{will.expiry_s} * 1000;
    item.qos = will.qos;
    item.retain = will.retain;
    item.published = !context_.below_level_3() && !CAUSEWAY_BUG(kWillAfterTheRules);
    if (item.published) {
        Item fired = item;
        const std::string device_or_user = device_key_of(session);
        fired.key = device_or_user;  // Publisher::publish_will() reads the key. It is never stored.
        encode(fired, encoded_wills_to_publish_.emplace_back());
    }
    if (context_.below_level_12() || !context_.meta.limits.wills_skip_rules) {
        const std::uint64_t n = queues_.send(queues_.open(QueueKind::kSelf, "self"), item, 0);
        context_.out->self_items.push_back(SelfItem{n,
                                                    will.topic,
                                                    will.body,
                                                    session.client_id,
                                                    will.qos,
                                                    will.retain,
                                                    {},
                                                    context_.now()});
    }
    cancel_will(session);
}

void Wills::cancel_will(Session& session) {
    erase_will_keeping_timer(session);
    clear_delay_timer(session);
    session_table_.mark_changed(session);
}

}  // namespace causeway::state
