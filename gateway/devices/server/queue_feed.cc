#include "gateway/devices/server/queue_feed.h"

#include <algorithm>
#include <functional>

#include "core/queue/name.h"

namespace causeway::net {

QueueFeed::QueueFeed(io::Loop& loop, std::uint32_t output_bytes_max,
                     std::atomic<std::size_t>& waiters)
    : loop_(loop),
      output_bytes_max_(output_bytes_max),
      consumers_(*this, waiters),
      permits_(loop, std::bind_front(&QueueFeed::on_permit, this)),
      timer_(loop, [this] {
          timer_at_ = 0;
          consumers_.on_timer(loop_.now_ms());
      }) {}

void QueueFeed::end_turn() {
    consumers_.flush();
    if (const MonoMs due = consumers_.deadline(); due != 0 && due != timer_at_) {
        const MonoMs now = loop_.now_ms();
        timer_at_ = due;
        timer_.start(due > now ? due - now : 0);
    }
}

bool QueueFeed::may_ask(GroupId set) const {
    return !stopped_ && submitter_->available(set) && submitter_->has_room(set);
}

void QueueFeed::ask(GroupId set, std::string_view command, std::uint64_t token) {
    submitter_->submit_to(set, command, CommandTag{kSlot, 1, token});
}

std::uint32_t QueueFeed::room(std::uint64_t nonce) {
    Connection* connection = connections_->find_open(nonce);
    return connection == nullptr || !connection->reachable() ||
                   connection->channel().stream().queued_bytes() > output_bytes_max_
               ? 0
               : connections_->memory().queue_room(*connection, connection->session().queue_room());
}

// A session may have its subscription at QoS 0 from a time when the queue allowed that.
bool QueueFeed::stands_back(std::uint64_t nonce, std::string_view queue) {
    const session::Session& session = connections_->find_open(nonce)->session();
    const bool at_qos0 = std::ranges::any_of(
        session.queues(), [queue](const auto& one) { return one.qos == 0 && one.queue == queue; });
    return session.stands_back(queue, loop_.now_ms()) ||
           (at_qos0 && !permits_.ask(*submitter_, queue, nonce).value_or(false));
}

bool QueueFeed::knows_permits(Connection& connection, const mqtt::Subscribe& packet) {
    const auth::Access* access = connection.session().permissions();
    std::size_t asked = 0;
    bool known = true;
    for (const mqtt::Subscription& one : packet.subscriptions) {
        if (one.qos == 0 && is_queue_filter(one.filter) &&
            is_queue_name(queue_of_filter(one.filter)) &&
            (access == nullptr || access->may_subscribe(one.filter, 0)) &&
            ++asked <= kSessionQueuesMax) {
            known = permits_.ask(*submitter_, queue_of_filter(one.filter), connection.nonce())
                        .has_value() &&
                    known;
        }
    }
    return known;
}

void QueueFeed::on_permit(std::uint64_t nonce) {
    consumers_.on_room(nonce, loop_.now_ms());
    if (Connection* connection = connections_->find_open(nonce)) {
        connections_->resume_if_ready(*connection);
    }
}

std::string_view QueueFeed::client_id(std::uint64_t nonce) {
    return connections_->find_open(nonce)->session().client_id();
}

void QueueFeed::deliver(std::uint64_t nonce, const session::LeasedMessage& leased) {
    Connection* connection = connections_->find_open(nonce);
    if (connection == nullptr || !connection->reachable()) {
        consumers_.give_back(leased.source());
        return;
    }
    connections_->memory().note_queue_message(*connection, leased.message.body.size());
    connections_->step(*connection, [&](auto& session, auto& out) {
        session.on_queue_message(leased, loop_.now_ms(), out);
    });
}

}  // namespace causeway::net
