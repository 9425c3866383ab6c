// Divides the outboxes, and the set's peer channel to itself, at a split (queues.h).
#include <algorithm>
#include <optional>
#include <utility>

#include "core/keyed/model.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {
namespace {

// Returns the slot of the item's key or client, whose half must keep it in order, or nullopt.
std::optional<Slot> slot_of_self_item(const Item& item) {
    if (keyed::DeferredRun run; keyed::is_deferred_run(item.event) && decode(item.event, run)) {
        return slot_of(run.key);
    }
    const std::string_view client_id = item.message.client_id;
    return client_id.empty() ? std::nullopt : std::optional(slot_of(client_id));
}

}  // namespace

void Queues::divide() {
    for (const auto& [key, queue] : by_name_) {
        if (queue->kind == QueueKind::kSelf) {
            divide_self(*queue);
        } else if (context_.half.child) {
            leave_to_parent(*queue);
        } else if (queue->messages != 0 || queue->awaits) {
            queue->heirs.push_back({context_.half.other, queue->tail, queue->messages});
            // A sink that needs no order lets the child deliver without waiting for these.
            context_.out->ready_sinks.push_back(queue->name);
            mark(*queue);
        }
    }
}

void Queues::divide_self(Queue& self) {
    const bool in_child = context_.half.child;
    const GroupId child = in_child ? context_.layout.self() : context_.half.other;
    std::vector<std::uint64_t> others;
    read(self, 0, UINT64_MAX, [&](std::uint64_t n, const Item& item) {
        const std::optional<Slot> slot = slot_of_self_item(item);
        if ((slot && context_.layout.owner(*slot) == child) != in_child) {
            others.push_back(n);
        }
    });
    std::string record;
    for (const std::uint64_t n : others) {
        if (Item item; get(self, n, record, item)) {
            remove(self, n, item);
        }
    }
    Counters& counters = context_.counters();
    counters.self_made = in_child ? self.messages : counters.self_made - others.size();
}

void Queues::leave_to_parent(Queue& outbox) {
    if (outbox.messages != 0) {
        successor_->discard(outbox.id);
    }
    Queue fresh;
    fresh.id = context_.meta.next_id++;
    fresh.kind = outbox.kind;
    fresh.name = outbox.name;
    fresh.tail = outbox.tail;
    fresh.declared.retention_s = outbox.declared.retention_s;
    fresh.awaits = outbox.messages != 0 || outbox.awaits ? context_.half.other : GroupId();
    fresh.dirty = outbox.dirty;
    by_id_.erase(outbox.id);
    context_.timers.erase(Timer{outbox.timer_at, Timer::Kind::kQueue, outbox.id});
    outbox = std::move(fresh);
    by_id_[outbox.id] = &outbox;
    mark(outbox);
}

// An outbox that waits for its parent set does not yet let its child sets deliver, since the parent
// still holds older deliveries.
void Queues::clear_heirs(Queue& outbox) {
    while (!outbox.awaits && !outbox.heirs.empty() && outbox.heirs.front().left == 0) {
        PeerItem item;
        item.kind = PeerItemKind::kOutboxClear;
        item.body = outbox.name;
        peers_->append(outbox.heirs.front().set, item);
        outbox.heirs.erase(outbox.heirs.begin());
        mark(outbox);
    }
}

void Queues::take_clear(GroupId from, std::string_view sink) {
    Queue* outbox = find(QueueKind::kOutbox, sink);
    if (outbox == nullptr || outbox->awaits != from) {
        return;
    }
    outbox->awaits = {};
    mark(*outbox);
    clear_heirs(*outbox);
    if (outbox->messages != 0) {
        context_.out->ready_sinks.push_back(outbox->name);
    }
}

void Queues::catch_up(GroupId set, Queues& theirs) {
    const auto is_this = [this](const OutboxHeir& heir) {
        return heir.set == context_.layout.self();
    };
    for (const auto& [key, queue] : by_name_) {
        const Queue* older = theirs.find(QueueKind::kOutbox, queue->name);
        if (older == nullptr || std::none_of(older->heirs.begin(), older->heirs.end(), is_this)) {
            take_clear(set, queue->name);
        }
    }
}

}  // namespace causeway::state
