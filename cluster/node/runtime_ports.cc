// What the core asks of the outside and hears from it: gateway loops, links, applied sides. Each
// function runs on the thread that runtime.h names for it.
#include "cluster/members/address.h"
#include "cluster/node/runtime.h"

#include <algorithm>
#include <utility>

#include "cluster/members/upgrade.h"
#include "cluster/wire/codec.h"

namespace causeway::node {
namespace {

// A quarter of what resets a link.
constexpr std::size_t kCrowdedBytes = 16U << 20;

Greeting greeting_of(const link::Remote& peer) {
    return {peer.id,
            peer.name,
            peer.uuid,
            peer.boot,
            level_of_features(peer.features),
            peer.place.port == 0 ? "" : address_text(peer.place.host, peer.place.port)};
}

}  // namespace

// --- Ports -------------------------------------------------------------------------------------

void Node::Runtime::apply(GroupId group, replica::Work work) {
    apply_thread_.push(group, std::move(work));
}

void Node::Runtime::list_streams(GroupId group) {
    apply_thread_.ask(group, [this, group](replica::SetState& state) {
        loop_.post([this, group, streams = state.machine().live_streams()] {
            core_->on_streams(group, streams);
        });
    });
}

void Node::Runtime::send(NodeId to, const wire::Frame& frame) {
    if (to == options_.self) {
        from_loops_->push(FromLoop{to, frame});
        return;
    }
    if (links_ && gate_->speaks_to(to, frame)) {
        scratch_.clear();
        wire::append(frame, scratch_);
        links_->send(to, scratch_);
    }
}

bool Node::Runtime::link_has_room(NodeId to) const {
    return to == options_.self ||
           (links_ && links_->is_open(to) && links_->queued_bytes(to) <= kCrowdedBytes);
}

bool Node::Runtime::links_crowded() const {
    return links_ && std::any_of(gate_->admitted().begin(), gate_->admitted().end(),
                                 [this](const auto& peer) {
                                     return links_->queued_bytes(peer.first) > kCrowdedBytes;
                                 });
}

GatewayLink* Node::Runtime::link_of(wire::LoopId loop) const {
    return loop < kLoopsMax ? loops_[loop].load(std::memory_order_acquire) : nullptr;
}

std::size_t Node::Runtime::loops_backlog(GroupId set) const {
    std::size_t most = 0;
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        most = std::max(most, link->backlog().bytes(set));
    }
    return most;
}

bool Node::Runtime::unlogged_waits(GroupId set) const {
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        if (link->backlog().unlogged_waits(set)) {
            return true;
        }
    }
    return false;
}

bool Node::Runtime::entries_wait(GroupId set) const {
    return loops_backlog(set) > NewsBacklog::kHoldBytes;
}

void Node::Runtime::watch_loops() {
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        if (link->backlog().look()) {
            apply_thread_.wake();
        }
    }
}

// `outputs` are those of `news`.
template <typename News>
void Node::Runtime::tell_news(wire::LoopId loop, News& news, const StreamOutputs* outputs,
                              bool unlogged) {
    GatewayLink* link = link_of(loop);
    if (link == nullptr) {
        return;
    }
    const NewsBacklog::Weight weight{news.set, NewsBacklog::bytes_of(outputs), unlogged};
    const NewsBacklog::Verdict verdict = link->backlog().admit(weight, news.attachment);
    if (verdict == NewsBacklog::Verdict::kPass) {
        link->deliver_news(std::move(news), weight);
        return;
    }
    if (outputs != nullptr) {
        unlogged_cut_ += static_cast<std::uint64_t>(
            std::count_if(outputs->deliveries.begin(), outputs->deliveries.end(),
                          [](const Delivery& one) { return one.qos == 0; }));
    }
    if (verdict == NewsBacklog::Verdict::kCut) {
        link->deliver(wire::StreamRefused{news.set, loop, news.attachment,
                                          wire::StreamRefused::Reason::kNotLeader, NodeId{}});
        loop_.post([this, loop, set = news.set] {
            if (options_.note) {
                options_.note("loop " + std::to_string(loop) + " is too far behind set " +
                              std::to_string(set.value()) +
                              " and is sent nothing until it has caught up; its clients may have "
                              "to connect again");
            }
        });
    }
}

void Node::Runtime::tell_loop(wire::LoopId loop, ToLoop message) {
    if (auto* news = std::get_if<wire::StreamNews>(&message)) {
        tell_news(loop, *news, &news->outputs, false);
    } else if (GatewayLink* link = link_of(loop)) {
        auto* changed = std::get_if<wire::RecordsChanged>(&message);
        if (changed != nullptr && link->backlog().stands_still()) {
            changed->keys = std::vector<std::string>();  // "any of them" takes no room
        }
        link->deliver(std::move(message));
    }
}

void Node::Runtime::tell_loops(const ToLoop& message) {
    for (std::uint32_t loop = 0; loop < loops_made_.load(std::memory_order_acquire); ++loop) {
        tell_loop(loop, message);
    }
}

void Node::Runtime::queues_ready(std::vector<std::string> queues) {
    std::sort(queues.begin(), queues.end());
    queues.erase(std::unique(queues.begin(), queues.end()), queues.end());
    const std::lock_guard lock(watchers_mutex_);
    for (QueueWatcher& watcher : queue_watchers_) {
        if (watcher.waiters->load() != 0) {
            watcher.tell(queues);
        }
    }
}

bool Node::Runtime::queues_are_waited_for() {
    const std::lock_guard lock(watchers_mutex_);
    return std::any_of(queue_watchers_.begin(), queue_watchers_.end(),
                       [](const QueueWatcher& watcher) { return watcher.waiters->load() != 0; });
}

void Node::Runtime::sinks_ready(GroupId set, std::vector<std::string> sinks) {
    std::sort(sinks.begin(), sinks.end());
    sinks.erase(std::unique(sinks.begin(), sinks.end()), sinks.end());
    const std::lock_guard lock(watchers_mutex_);
    if (const auto watcher = sink_watchers_.find(set); watcher != sink_watchers_.end()) {
        watcher->second(sinks);
    }
}

void Node::Runtime::role_changed(GroupId set, bool serving) {
    if (const auto watcher = role_watchers_.find(set); watcher != role_watchers_.end()) {
        watcher->second(serving);
    }
    loop_.again();
}

// --- SetSink, apply thread ----------------------------------------------------------------------

void Node::Runtime::on_applied(replica::Applied& applied) {
    // Queues that got something: only if somebody waits for it now. Other nodes hear at the tick.
    if (applied.urgent || (!applied.ready_queues.empty() && queues_are_waited_for())) {
        applied_->push(std::move(applied));
    } else {
        applied_->push_quietly(std::move(applied));
    }
}

template <typename Message>
void Node::Runtime::answer(const replica::Route& to, const Message& message) {
    if (to.address.node == options_.self) {
        tell_loop(to.address.loop, message);
        return;
    }
    Outgoing outgoing{to.address.node, {}};
    wire::append(message, outgoing.frames);
    outgoing_->push(std::move(outgoing));
}

void Node::Runtime::on_opened(GroupId group, const replica::Route& to, StreamId stream,
                              Index index) {
    answer(to, wire::StreamOpened{group, to.address.loop, to.attachment, stream, index});
}

void Node::Runtime::on_welcome(GroupId group, const replica::Route& to, std::uint64_t applied_seq) {
    answer(to, wire::Welcome{group, to.address.loop, to.attachment, applied_seq});
}

void Node::Runtime::on_refused(GroupId group, const replica::Route& to,
                               replica::AttachRefusal why) {
    using Reason = wire::StreamRefused::Reason;
    answer(to, wire::StreamRefused{
                   group, to.address.loop, to.attachment,
                   why == replica::AttachRefusal::kGap ? Reason::kGap : Reason::kDead, NodeId{}});
}

void Node::Runtime::on_news(GroupId group, const replica::Route& to, Index upto,
                            std::shared_ptr<const StreamOutputs> outputs) {
    const wire::LoopId loop = to.address.loop;
    if (to.address.node != options_.self) {
        static const StreamOutputs none;
        Outgoing outgoing{to.address.node, {}};
        if (!wire::append(wire::StreamNews{group, loop, to.attachment, upto, {}, 0},
                          outputs ? *outputs : none, outgoing.frames)) {
            // The loop begins a new stream, and its sessions are sent what waits in slices. To send
            // it in parts would fill the link all the same.
            on_refused(group, to, replica::AttachRefusal::kGap);
            return;
        }
        outgoing_->push(std::move(outgoing));
        return;
    }
    LocalNews news{group, to.attachment, upto, std::move(outputs)};
    tell_news(loop, news, news.outputs.get(), false);
}

void Node::Runtime::on_unlogged_news(GroupId group, const replica::Route& to, Index upto,
                                     std::shared_ptr<const StreamOutputs> outputs) {
    if (to.address.node != options_.self) {
        on_news(group, to, upto, std::move(outputs));
        return;
    }
    LocalNews news{group, to.attachment, upto, std::move(outputs)};
    tell_news(to.address.loop, news, news.outputs.get(), true);
}

void Node::Runtime::on_records(GroupId group, const replica::Route& to, std::uint64_t question,
                               RecordsFound found) {
    answer(to,
           wire::RecordsRead{group, to.address.loop, to.attachment, question, std::move(found)});
}

// --- links -------------------------------------------------------------------------------------

void Node::Runtime::on_connected(const link::Remote& peer) {
    linked_at_ = clock_.mono_ms();
    seek(false);
    gate_->on_connected(peer.id, peer.uuid);
}

void Node::Runtime::on_disconnected(NodeId peer) { gate_->on_disconnected(peer); }

void Node::Runtime::on_peer_up(const link::Remote& peer) {
    const Greeting greeting = greeting_of(peer);
    if (const auto why = gate_->why_refused(greeting)) {
        links_->reject(peer.id, *why);
        return;
    }
    if (rejects_origin(peer)) {
        return;
    }
    gate_->admit(greeting);
    if (core_->leaves_behind(peer.id) && options_.note) {
        options_.note(peer.name +
                      " runs an older version than the one its data has moved on to: its copies of "
                      "the data stand still until it is started with the newer version again");
    }
}

void Node::Runtime::on_unknown(const link::Remote& peer) {
    if (peer.place.port != 0 && gate_->on_unknown(greeting_of(peer))) {
        links_->set_peers(peers_of(control_->model()));
    }
}

void Node::Runtime::on_peer_down(NodeId peer) { gate_->on_peer_down(peer); }

void Node::Runtime::on_frame(NodeId from, std::uint8_t type, SharedBytes body) {
    if (!gate_->admitted().contains(from)) {
        return;  // it was rejected, and its connection is about to be closed
    }
    auto frame = wire::decode(type, body);
    if (!frame) {
        links_->reject(from, "a malformed frame");
        return;
    }
    core_->on_frame(from, *frame);
}

void Node::Runtime::on_call(link::ConnectionId connection, const link::Remote& from,
                            wire::Call call) {
    if (const auto why = gate_->why_too_old(greeting_of(from))) {
        reply(connection, wire::Reply{call.id, false, *why});
        return;
    }
    if (call.method == kAskMethod && answerer_ && from.id &&
        control_->belongs(from.id, from.uuid)) {
        answerer_(call.body, [this, connection, id = call.id](std::string text) {
            const bool fits = text.size() <= kReplyBytesMax;
            loop_.post([this, connection, id, fits, text = std::move(text)] {
                reply(connection, wire::Reply{id, fits, fits ? text : "the answer is too long"});
            });
        });
        return;
    }
    if (call.method == kBackupMethod && from.id && control_->belongs(from.id, from.uuid)) {
        on_backup_call(connection, call);
        return;
    }
    control_->on_call(connection, from.id, from.name, from.uuid, call);
}

void Node::Runtime::on_reply(NodeId from, wire::Reply reply) { control_->on_reply(from, reply); }

void Node::Runtime::on_refused(std::string_view line) {
    if (options_.note) {
        options_.note("link: " + std::string(line));
    }
}

}  // namespace causeway::node
