// Answers the reads that the leader, the API and the operator make of a set's state.
#include "core/message/retained_query.h"
#include "core/state/machine_parts.h"
#include "core/state/session/inbox_survey.h"
#include "core/state/table/device_history.h"
#include "core/state/table/item.h"
#include "core/state/table/queue_survey.h"

namespace causeway::state {
namespace {

SetAlarmFigures set_figures(const Context& context, const Peers& peers) {
    const StateLimits& limits = context.meta.limits;
    SetAlarmFigures figures{.losses = context.meta.losses};
    std::uint64_t bytes = 0;
    std::uint64_t fullest = 0;
    for (const auto& [set, peer] : peers.all()) {
        figures.peer_channels[set.value()] = {peer.tail, peer.acked, peer.messages, peer.bytes};
        bytes += peer.own_bytes();
        fullest = std::max({fullest, percent_full(peer.own_bytes(), limits.peer.bytes_max),
                            percent_full(peer.own_messages(), limits.peer.messages_max)});
    }
    if (!context.below_level_21()) {
        fullest = std::max(fullest, percent_full(bytes, limits.peer.bytes_max));
    }
    // One peer channel may be full before the shared limit is, as the others have a reserved part.
    figures.peer_channels_full_percent = peers.any_is_full(false) ? 100 : fullest;
    return figures;
}

}  // namespace

Kv::Batch Machine::batch() const { return parts_->context.kv.batch(); }
Index Machine::applied() const { return parts_->applied_index; }
SetMs Machine::time() const { return parts_->context.now(); }
const Calendar& Machine::calendar() const { return parts_->context.calendar(); }
const StateLimits& Machine::limits() const { return parts_->context.meta.limits; }
SplitStatus Machine::split() const { return parts_->splitting.status(); }
CoverStatus Machine::covers() const { return parts_->handoff_holder.status(); }
const SpreadRow& Machine::spread() const { return parts_->context.spread; }
const SetLayout* Machine::layout() const { return parts_->context.layout.held(); }

// A mirror leaves timers and work to its parent's leader.
SetMs Machine::next_timer() const {
    const Parts& p = *parts_;
    SetMs first = p.context.timers.empty() ? 0 : p.context.timers.begin()->at;
    for (const SetMs at :
         {p.stream_service.next_timer(), p.queue_service.next_timer(), p.keyed_state.next_timer(),
          p.shadows.next_timer(), p.splitting.next_timer(), p.context.grace.ends_at,
          p.sessions.inbox_overflow.next_reader_timeout_at()}) {
        first = earlier(first, at);
    }
    return p.splitting.is_mirror() ? 0 : first;
}

bool Machine::has_work() const {
    const SetMs of_shadows = parts_->shadows.next_timer();
    const bool sends = !parts_->work_list.empty() || (of_shadows != 0 && of_shadows <= time());
    return (sends && !parts_->splitting.is_mirror()) || has_quiet_work();
}

bool Machine::has_quiet_work() const {
    const Parts& p = *parts_;
    const SetMs of_streams = p.stream_service.next_timer();
    return !p.splitting.is_mirror() &&
           (p.work_list.has_quiet() || p.queue_service.has_due_work() || p.keyed_state.has_work() ||
            (of_streams != 0 && of_streams <= time()) || p.splitting.has_work() ||
            p.split_observer.has_work() || p.spreading.has_work() ||
            p.sessions.inbox_overflow.has_drops_due());
}

std::optional<std::uint64_t> Machine::stream_position(StreamId id) const {
    const Stream* stream = parts_->command_channels.find(id);
    return stream == nullptr || stream->died_at != 0 ? std::nullopt
                                                     : std::optional(stream->applied);
}

std::vector<LiveStream> Machine::live_streams() const { return parts_->command_channels.live(); }

std::vector<OutboxItem> Machine::read_outbox(std::string_view sink, std::uint64_t after,
                                             std::uint64_t bytes_max) {
    std::vector<OutboxItem> items;
    read_outbox(sink, after, bytes_max, [&](std::uint64_t n, const Item& item) {
        items.push_back(
            OutboxItem{n, item.sent_at, std::string(item.key), std::string(item.message.body)});
    });
    return items;
}

void Machine::read_outbox(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
                          OutboxVisitor visit) {
    if (Queue* queue = parts_->queues.find(QueueKind::kOutbox, sink)) {
        parts_->queues.read(*queue, after, bytes_max, visit);
    }
}

Machine::OutboxMarks Machine::outbox_marks(std::string_view sink) const {
    const Queue* queue = parts_->queues.find(QueueKind::kOutbox, sink);
    if (queue == nullptr) {
        return {};
    }
    return {queue->front, queue->heirs.empty() ? UINT64_MAX : queue->heirs.front().upto};
}

std::vector<SelfItem> Machine::read_self(std::uint64_t after, std::uint64_t bytes_max) {
    std::vector<SelfItem> items;
    if (Queue* queue = parts_->queues.find(QueueKind::kSelf, "self")) {
        parts_->queues.read(*queue, after, bytes_max, [&](std::uint64_t n, const Item& item) {
            items.push_back(SelfItem{n, std::string(item.message.topic),
                                     std::string(item.message.body),
                                     std::string(item.message.client_id), item.qos, item.retain,
                                     std::string(item.event), item.sent_at});
        });
    }
    return items;
}

PeerBatch Machine::read_peer(GroupId set, std::uint64_t after, std::uint64_t bytes_max) const {
    const Peer* peer = parts_->peer_channels.find(set);
    return peer == nullptr ? PeerBatch{} : parts_->peer_channels.read(*peer, after, bytes_max);
}

RecordsFound Machine::read_records(const RecordQuery& query) const {
    RecordReadPlan plan = plan_read(query);
    std::string batch;
    for (const RecordReadPlan::BatchRow& row : plan.rows) {
        CW_CHECK(parts_->context.kv.get(row.key, batch));
        plan.partial_answer.records[row.record_index].value += batch;
    }
    return std::move(plan.partial_answer);
}

const streaming::Captures& Machine::captures() const {
    return parts_->stream_service.topic_capture_filters();
}

RecordReadPlan Machine::plan_read(const RecordQuery& query) const {
    RecordReadPlan plan;
    RecordsFound& found = plan.partial_answer;
    if (auto of_streams = parts_->stream_service.plan_query_read(query.key)) {
        plan = std::move(*of_streams);
    } else if (auto view = parts_->queue_service.answer_query(query.key)) {
        found.records.push_back(Record{{}, 0, std::move(*view)});
    } else if (auto asked = session_admin::query_of(query.key);
               asked && !parts_->context.below_level_5()) {
        encode(parts_->admin_commands.read(std::move(*asked)), found.records.emplace_back().value);
    } else if (query.key.starts_with(kRetainedQuery)) {
        found.records.emplace_back().value =
            parts_->admin_commands.retained_body(query.key.substr(kRetainedQuery.size()));
    } else if (const auto kept = keyed::query_of(query.key)) {
        encode(parts_->keyed_state.read(*kept), found.records.emplace_back().value);
    } else if (const auto of_shadows = shadow::query_of(query.key)) {
        encode(parts_->shadows.answer_query(*of_shadows), found.records.emplace_back().value);
    } else if (const auto search = shadow::search_of(query.key)) {
        shadow::SearchSlice slice =
            parts_->shadows.search(*search, parts_->device_records.read_devices(*search));
        parts_->device_records.read_last_seen(slice);
        encode(slice, found.records.emplace_back().value);
    } else if (query.key.starts_with(kDeviceHistoryQuery)) {
        const auto device = std::string_view(query.key).substr(kDeviceHistoryQuery.size());
        found.records.emplace_back().value = DeviceHistory(parts_->context, device).read();
    } else if (query.key == kUsageQuery && !parts_->context.below_level_21()) {
        const Parts& p = *parts_;
        const Meta& meta = p.context.meta;
        std::array<std::uint64_t, kBudgets> totals{meta.retained_messages,
                                                   meta.retained_bytes,
                                                   p.device_records.count(),
                                                   p.device_records.bytes(),
                                                   p.shadows.totals().bytes,
                                                   p.sessions.table.size(),
                                                   p.sessions.inbox_store.totals().disk_bytes(),
                                                   p.stream_service.totals().records.bytes};
        const keyed::RuleStateTotals births = p.keyed_state.sparkplug_birth_totals();
        totals[static_cast<std::size_t>(Budget::kBirths)] = births.keys;
        totals[static_cast<std::size_t>(Budget::kBirthBytes)] = births.bytes;
        encode(usage_view_of_owners(p.context, totals), found.records.emplace_back().value);
    } else if (query.key == kSpreadQuery && !parts_->context.below_level_21()) {
        encode(parts_->spreading.view(), found.records.emplace_back().value);
    } else {
        found = parts_->device_records.read(query);
    }
    found.index = parts_->applied_index;
    return plan;
}

PeerStatus Machine::peer(GroupId set) const {
    const Peer* peer = parts_->peer_channels.find(set);
    if (peer == nullptr) {
        return {set};
    }
    return {set,         peer->tail,        peer->acked,        peer->accepted, peer->messages,
            peer->bytes, peer->cover.bytes, peer->cover.is_on()};
}

std::vector<PeerStatus> Machine::peers() const {
    std::vector<PeerStatus> all;
    for (const auto& known : parts_->peer_channels.all()) {
        all.push_back(peer(known.first));
    }
    return all;
}

Memory& Memory::operator+=(const Memory& other) {
    sessions += other.sessions;
    indexes += other.indexes;
    subscriptions += other.subscriptions;
    trie += other.trie;
    return *this;
}

void Machine::survey_queues(AlarmSurvey& survey) const {
    if (survey.queue_cursor.empty()) {
        const SessionParts& sessions = parts_->sessions;
        survey_inboxes(parts_->context, sessions.table, sessions.inbox_store,
                       sessions.inbox_overflow, survey);
        if (!survey.inbox_cursor.empty()) {
            return;
        }
        SetAlarmFigures& figures = survey.sets[survey.current_set] =
            set_figures(parts_->context, parts_->peer_channels);
        figures.now = std::max(survey.now, time());
        figures.expiries = parts_->context.meta.expiries;
        figures.abandoned =
            parts_->sessions.offline_sessions.survey_abandoned_sessions(figures.now);
        parts_->shadows.collect_auto_stopped_jobs(survey.stop_reason_by_job);
        for (const QueueStatus& outbox : parts_->queues.status(QueueKind::kOutbox)) {
            std::uint64_t& full = survey.outboxes_full_percent[outbox.name];
            full = std::max({full, percent_full(outbox.messages, limits().outbox.messages_max),
                             percent_full(outbox.bytes, limits().outbox.bytes_max)});
        }
    }
    parts_->queue_service.scan_next_queues_for_alarms(survey);
}

DiskBytes Machine::disk_use() const {
    DiskBytes used;
    used.inboxes = parts_->sessions.inbox_store.totals().disk_bytes();
    for (const QueueStatus& outbox : parts_->queues.status(QueueKind::kOutbox)) {
        used.outboxes += outbox.bytes;
    }
    used.queues = parts_->context.ledger.total_usage(Budget::kQueueBytes);
    used.parked = parts_->queue_service.parked_bytes();
    used.streams = parts_->stream_service.totals().records.bytes;
    used.deletable_stream_bytes = parts_->stream_service.evictable_bytes();
    for (const auto& [set, peer] : parts_->peer_channels.all()) {
        used.covers += peer.cover.bytes;
        used.peer_channels += peer.own_bytes();
    }
    return used;
}

SubscriberCountChanges Machine::take_width_changes(bool all) {
    return parts_->sessions.subscription_index.take_subscriber_count_changes(all);
}

Statistics Machine::statistics() const {
    const Parts& p = *parts_;
    Statistics all;
    all.sessions = p.sessions.table.size();
    all.attached = p.sessions.table.attached_count();
    all.subscriptions = p.sessions.subscription_index.subscription_count();
    all.inbox_messages = p.sessions.inbox_store.totals().messages();
    all.inbox_bytes = p.sessions.inbox_store.totals().disk_bytes();
    all.retained_messages = p.context.meta.retained_messages;
    all.retained_bytes = p.context.meta.retained_bytes;
    all.bodies = p.items.bodies();
    all.records = p.device_records.count();
    all.records_bytes = p.device_records.bytes();
    all.counters = p.context.meta.counters;
    all.losses = p.context.meta.losses;
    all.queues = p.context.below_level_3() ? p.queues.status(QueueKind::kOperator)
                                           : p.queue_service.queue_statuses();
    all.outboxes = p.queues.status(QueueKind::kOutbox);
    all.exchange.held_interests = p.sessions.subscription_index.remote_interest_count();
    all.exchange.asked_interests = p.announced_filters.asked();
    all.exchange.waiting_subscribes = p.announced_filters.waiting();
    all.exchange.fences = p.publisher_fences.size();
    all.parked_work = p.work_list.parked().size();
    all.streams = p.stream_service.totals();
    all.shadows = p.shadows.totals();
    all.peers = peers();
    all.memory.sessions = p.sessions.table.session_memory_bytes();
    all.memory.indexes = p.sessions.table.index_memory_bytes();
    all.memory.subscriptions = p.sessions.subscription_index.subscription_memory_bytes();
    all.memory.trie = p.sessions.subscription_index.trie_memory_bytes();
    return all;
}

}  // namespace causeway::state
