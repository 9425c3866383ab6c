#include "core/state/queue/service.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include <absl/container/flat_hash_set.h>

#include "core/queue/name.h"
#include "core/state/queue/consuming.h"
#include "core/state/queue/definitions.h"
#include "core/state/queue/jobs.h"
#include "core/state/queue/parking.h"
#include "core/state/queue/reads.h"
#include "core/state/queue/steps.h"
#include "core/state/queue/survey.h"

namespace causeway::state {
namespace {

// One step may spend this much MessageBlock::scan_cost(), which takes some milliseconds.
constexpr std::int64_t kQueueStepBudget = 2048;
constexpr std::uint32_t kExpiredIdsInStep = 256;

template <typename T, typename... Any>
constexpr bool kIsAnyOf = (std::is_same_v<T, Any> || ...);

bool has_earlier_receipts(const mq::Command& command) {
    const auto* settle = std::get_if<mq::Settle>(&command.action);
    return settle != nullptr &&
           std::any_of(settle->receipts.begin(), settle->receipts.end(),
                       [](const mq::Receipt& receipt) { return receipt.may_be_earlier(); });
}

// Returns whether the command asks for something that the set's level does not have.
bool is_above_level(const Context& context, const mq::Command& command) {
    if (!context.below_level_22()) {
        return false;
    }
    if (const auto* define = std::get_if<mq::Define>(&command.action)) {
        const mq::Settings& settings = define->settings;
        return settings.chosen.allow_qos0 ||
               (context.below_level_12() && (settings.standby || settings.spread));
    }
    if (const auto* start = std::get_if<mq::StartJob>(&command.action)) {
        return start->order.discards_filtered;
    }
    return context.below_level_12() && has_earlier_receipts(command);
}

bool is_for_home(const mq::Query& query) {
    using Kind = mq::Query::Kind;
    return query.kind == Kind::kTransaction || query.kind == Kind::kTransactions ||
           query.kind == Kind::kTopic;
}

}  // namespace

struct QueueService::Components {
    Context& context;
    Items& items;
    Queues& legacy_queues;
    Peers& peers;
    QueueParts parts{context};
    DueLists due_lists{context.kv};
    DedupWindow ids{context, Table::kDeduplication, mq::kDeduplicationMs};
    DedupWindow decisions{context, Table::kDecision, mq::kDecisionMs};
    Blocks blocks{context, items, parts, due_lists};
    PurgedRowEraser row_eraser{context, blocks};
    QueueMessages messages{context, parts, due_lists, blocks};
    ParkingQueues parking{context, parts, due_lists, blocks, messages};
    Enqueuer enqueuer{context, parts, messages, ids, peers};
    ConsumerLeases leases{context, due_lists, blocks, messages, enqueuer, legacy_queues};
    Transactions transactions{context, parts, due_lists, enqueuer, decisions};
    FanOutTopics topics{context, blocks, messages, enqueuer, ids};
    QueueJobs jobs{context, due_lists, blocks, messages, enqueuer, legacy_queues};
    QueueDefinitions definitions{context, parts, messages, enqueuer, row_eraser};
    QueueReads reads{parts, due_lists, blocks, messages, transactions, topics};

    template <typename Action>
    void apply_at_home(std::string_view name, const Action& action, mq::Answer& answer) {
        if constexpr (kIsAnyOf<Action, mq::Define>) {
            answer.fault = definitions.define_queue(name, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::Delete>) {
            answer.fault = definitions.erase_queue_in_all_sets(name);
        } else if constexpr (kIsAnyOf<Action, mq::Prepare>) {
            answer.fault = transactions.prepare_transaction(name, action);
        } else if constexpr (kIsAnyOf<Action, mq::Decide>) {
            // A transaction's rollback may arrive before the prepare that would create the queue.
            const bool opens = !action.commit && parts.may_create_queue(action.holder);
            QueuePart* part =
                opens ? &parts.find_or_create_part(name, action.holder) : parts.find_part(name);
            answer.fault = part == nullptr
                               ? mq::Fault::kNotFound
                               : transactions.commit_or_roll_back(*part, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::DefineTopic>) {
            answer.fault = topics.define_topic(name, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::DeleteTopic>) {
            answer.fault = topics.erase_topic(name);
        } else if constexpr (kIsAnyOf<Action, mq::FanOut>) {
            answer.fault = topics.fan_out(name, action, answer);
        } else {
            answer.fault = mq::Fault::kInvalid;
        }
    }

    template <typename Action>
    void apply_to_part(QueuePart& part, const Action& action, mq::Answer& answer) {
        if constexpr (kIsAnyOf<Action, mq::Receive>) {
            leases.receive_messages(part, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::Settle>) {
            leases.settle_receipts(part, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::TakeChecks>) {
            transactions.take_due_check_backs(part, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::Purge>) {
            answer.number = definitions.purge_messages(part);
        } else if constexpr (kIsAnyOf<Action, mq::CancelJob>) {
            answer.fault = jobs.cancel_job(part, action.id);
        } else {
            answer.fault = jobs.start_job(part, action.order);
            std::int64_t budget = kQueueStepBudget;
            run_due_work(part, budget);
        }
    }

    template <typename Action>
    mq::Answer apply_action(std::string_view name, const Action& action) {
        mq::Answer answer;
        if constexpr (kIsAnyOf<Action, mq::Send>) {
            enqueuer.apply_send(name, action, answer);
        } else if constexpr (kIsAnyOf<Action, mq::Receive, mq::Settle, mq::TakeChecks, mq::Purge,
                                      mq::CancelJob, mq::StartJob>) {
            if (QueuePart* part = parts.find_part(name)) {
                apply_to_part(*part, action, answer);
            } else {
                answer.fault = mq::Fault::kNotFound;
            }
        } else if (context.layout.owns(name)) {
            apply_at_home(name, action, answer);
        } else {
            answer.fault = mq::Fault::kInvalid;
        }
        return answer;
    }

    [[nodiscard]] bool has_remote_home(std::string_view name) const {
        return !context.below_level_12() && !context.layout.owns(name);
    }

    template <typename Action>
    [[nodiscard]] bool belongs_to_other_set(std::string_view name, const Action& action) const {
        if constexpr (kIsAnyOf<Action, mq::Send>) {
            return action.cover == 0 && has_remote_home(name) &&
                   enqueuer.must_redirect_send_to_home(name, action);
        } else {
            return kIsAnyOf<Action, mq::Define, mq::Delete, mq::Prepare, mq::Decide, mq::TakeChecks,
                            mq::DefineTopic, mq::DeleteTopic, mq::FanOut> &&
                   has_remote_home(name);
        }
    }

    ResultCode apply(const mq::Command& command, std::string& detail);
    ResultCode apply(const QueueDeclare& command, std::string& detail);
    ResultCode apply(const QueueSend& command, std::string& detail);
    ResultCode apply(const QueueReceive& command, std::string& detail);
    ResultCode apply(const QueueAck& command, std::string& detail);
    void run_due_work(QueuePart& part, std::int64_t& budget);
};

ResultCode QueueService::Components::apply(const mq::Command& command, std::string& detail) {
    if (is_above_level(context, command)) {
        return ResultCode::kInvalid;  // as a program that cannot decode it answers
    }
    if (const auto* send = std::get_if<mq::Send>(&command.action);
        send != nullptr && send->cover != 0 &&
        !HintedHandoffHolder(context, peers).covered_set(send->cover)) {
        return ResultCode::kMoved;
    }
    mq::Answer answer;
    if (!is_queue_name(command.name)) {
        answer.fault = mq::Fault::kInvalid;
    } else if (std::visit(
                   [&](const auto& action) { return belongs_to_other_set(command.name, action); },
                   command.action)) {
        answer.fault = mq::Fault::kMoved;
    } else {
        answer = std::visit([&](const auto& action) { return apply_action(command.name, action); },
                            command.action);
    }
    if (answer.fault != mq::Fault::kMoved) {
        steps::trace_send_outcomes(context, command, answer);
    }
    mq::encode(answer, detail);
    return ResultCode::kOk;
}

ResultCode QueueService::Components::apply(const QueueDeclare& command, std::string&) {
    definitions.apply_rule_declaration(command);
    return ResultCode::kOk;
}

ResultCode QueueService::Components::apply(const QueueSend& command, std::string& detail) {
    mq::Message message;
    message.body = command.body;
    message.key = command.key;
    if (command.delay_s != 0) {
        message.delay_s = command.delay_s;
    }
    const mq::Outcome outcome = apply_action(command.queue, mq::Send{{message}}).outcomes.front();
    if (outcome.fault != mq::Fault::kNone) {
        return ResultCode::kQuotaExceeded;
    }
    ByteWriter(detail).varint(outcome.n);
    return ResultCode::kOk;
}

ResultCode QueueService::Components::apply(const QueueReceive& command, std::string& detail) {
    mq::Receive receive;
    receive.max = command.max;
    if (command.visibility_timeout_s != 0) {
        receive.visibility_timeout_s = command.visibility_timeout_s;
    }
    const mq::Answer answer = apply_action(command.queue, receive);
    if (answer.fault != mq::Fault::kNone) {
        return ResultCode::kNotFound;
    }
    const std::vector<mq::Held> all = mq::messages_of(answer.messages);
    ByteWriter(detail).varint(answer.more && all.size() < command.max ? 1 : answer.due_in_ms);
    for (const mq::Held& held : all) {
        const mq::Message& message = held.message;
        append_queue_message({held.n, held.lease, held.sent_at, held.first_received_at,
                              held.visible_at, held.receive_count, message.key, message.topic,
                              message.client_id, message.reason, message.tags, message.body},
                             detail);
    }
    return ResultCode::kOk;
}

ResultCode QueueService::Components::apply(const QueueAck& command, std::string& detail) {
    mq::Settle settle;
    for (const QueueReceipt& receipt : command.receipts) {
        settle.receipts.push_back(
            {receipt.n, receipt.lease, mq::Receipt::Action::kAcknowledge, 0, {}});
    }
    const auto code_of = [](mq::Fault fault) {
        return fault == mq::Fault::kNone ? ResultCode::kOk : ResultCode::kNotFound;
    };
    const mq::Answer answer = apply_action(command.queue, settle);
    for (const mq::Outcome& outcome : answer.outcomes) {
        detail.push_back(static_cast<char>(code_of(outcome.fault)));
    }
    return code_of(answer.fault);
}

// Work that exceeds the budget is rescheduled for now, and so follows the parts that have waited.
void QueueService::Components::run_due_work(QueuePart& part, std::int64_t& budget) {
    if (part.has_legacy_items()) {
        budget -= blocks.convert_legacy_items(part);
        context.out->ready_queues.push_back(part.name);
    }
    transactions.roll_back_timed_out(part, budget);
    messages.run_due_work(part, budget);
    jobs.advance_active_job(part, budget);
    const SetMs next =
        earlier(earlier(messages.next_due_at(part), transactions.next_timeout_at(part)),
                QueueJobs::next_due_at(part));
    if (part.has_legacy_items() || next != 0) {
        parts.schedule_step_at(
            part, part.has_legacy_items() ? context.now() : std::max(next, context.now()));
    }
}

QueueService::QueueService(Context& context, Items& items, Queues& legacy_queues, Peers& peers)
    : components_(new Components{context, items, legacy_queues, peers}) {
    legacy_queues.attach(*this, peers);
}

QueueService::~QueueService() = default;

bool QueueService::load() {
    Components& w = *components_;
    if (!w.parts.load() || !w.topics.load()) {
        return false;
    }
    w.parts.charge_all_to_tenants();
    if (!w.ids.load() || !w.decisions.load()) {
        return false;
    }
    w.row_eraser.load();
    w.enqueuer.load_full_queue_names();
    return true;
}

void QueueService::flush() {
    components_->parts.flush();
    components_->ids.flush();
    components_->decisions.flush();
}

void QueueService::upgrade_legacy_queues() {
    Context& context = components_->context;
    if (context.below_level_3()) {
        context.meta.limits.level = 3;
    }
    for (const auto& queue : components_->legacy_queues.hand_over()) {
        components_->definitions.convert_legacy_queue(*queue);
    }
    if (!context.below_level_22() && context.meta.written_ages_since == 0) {
        components_->definitions.remove_pre_level_22_default_limits();
    }
}

void QueueService::skip_message_numbers(std::uint64_t count) {
    for (auto& [name, part] : components_->parts.by_name()) {
        part.newest_message_number += count;
        components_->parts.mark_changed(part);
    }
}

void QueueService::apply_split() {
    for (auto& [name, part] : components_->parts.by_name()) {
        components_->definitions.apply_split(part);
        components_->jobs.stop_waiting_for_reruns(part);
    }
    components_->topics.erase_topics_moved_by_split();
}

// For each DedupWindow, the cursor has the next number and the end at the first call.
bool QueueService::erase_orphaned_rows(std::string& cursor) {
    Components& w = *components_;
    if (!w.row_eraser.empty()) {
        w.row_eraser.erase_rows_within_budget(kQueueStepBudget);
        return false;
    }
    absl::flat_hash_set<std::uint64_t> owners;
    for (const auto& [name, part] : w.parts.by_name()) {
        owners.insert(part.id);
    }
    for (const auto& [name, topic] : w.topics.by_name()) {
        owners.insert(topic.counts.dedup_scope_id);
    }
    const std::string before = std::exchange(cursor, {});
    ByteReader in(before);
    bool done = true;
    for (DedupWindow* kind : {&w.ids, &w.decisions}) {
        const std::uint64_t from = before.empty() ? 0 : in.varint();
        const std::uint64_t end = before.empty() ? kind->arrival_numbers().end_number : in.varint();
        const std::uint64_t next = kind->erase_orphaned_rows(
            from, end, [&owners](std::uint64_t owner) { return !owners.contains(owner); });
        ByteWriter(cursor).varint(next);
        ByteWriter(cursor).varint(end);
        done = done && next == end;
    }
    return done;
}

void QueueService::park(std::string_view sink, const Item& item, std::string_view reason) {
    components_->parking.park_sink_delivery(sink, item, reason);
}

void QueueService::park_failures(std::string_view outputs, const ItemMessage& message) {
    components_->parking.park_failures(outputs, message);
}

void QueueService::end_rerun(const Item& item, std::string_view outputs,
                             absl::FunctionRef<void()> apply) {
    components_->jobs.end_rerun(components_->parts.find_part(item.key), item, outputs, apply);
}

std::uint64_t QueueService::parked_bytes() const {
    return parking_disk_usage(components_->parts).bytes;
}

void QueueService::discard(std::uint64_t id) { components_->row_eraser.schedule_erasure(id); }

ResultCode QueueService::apply(CommandKind kind, ByteReader& in, std::string& detail) {
    const auto as = [&](auto command) {
        const ResultCode code =
            decode(in, command) ? components_->apply(command, detail) : ResultCode::kInvalid;
        components_->blocks.write_changes();
        return code;
    };
    switch (kind) {
        case CommandKind::kQueueDeclare:
            return as(QueueDeclare{});
        case CommandKind::kQueueSend:
            return as(QueueSend{});
        case CommandKind::kQueueReceive:
            return as(QueueReceive{});
        case CommandKind::kQueueAck:
            return as(QueueAck{});
        default:
            return as(mq::Command{});
    }
}

// Only a set at the required format level sends such an item. So that level is in force in the
// cluster, every node knows it, and this set need not wait for its leader to raise it.
void QueueService::receive_from_peer(std::string_view bytes) {
    Components& w = *components_;
    ByteReader in(bytes);
    mq::Command command;
    if (!decode(in, command)) {
        return;
    }
    if (w.context.below_level_3()) {
        upgrade_legacy_queues();
    }
    if (const auto* send = std::get_if<mq::Send>(&command.action)) {
        w.enqueuer.receive_forwarded(command.name, *send);
    } else if (const auto* defined = std::get_if<mq::Defined>(&command.action)) {
        w.definitions.store_definition(w.parts.find_or_create_part(command.name), *defined);
    } else if (const auto* crowded = std::get_if<mq::Crowded>(&command.action);
               crowded != nullptr && !w.context.layout.owns(command.name)) {
        w.enqueuer.set_home_full(w.parts.find_or_create_part(command.name), crowded->full);
    } else if (std::holds_alternative<mq::Delete>(command.action)) {
        w.definitions.erase_local_part(command.name);
    }
    w.blocks.write_changes();
}

void QueueService::run_due_work() {
    constexpr std::int64_t kCostOfLook = 8;
    Components& w = *components_;
    for (std::int64_t budget = kQueueStepBudget; budget > 0; budget -= kCostOfLook) {
        QueuePart* part = w.parts.take_part_with_expired_timer();
        if (part == nullptr) {
            break;
        }
        w.run_due_work(*part, budget);
    }
    w.row_eraser.erase_rows_within_budget(kQueueStepBudget);
    w.ids.erase_expired_ids(kExpiredIdsInStep);
    w.decisions.erase_expired_ids(kExpiredIdsInStep);
}

void QueueService::end_entry() {
    components_->messages.write_staged_blocks();
    components_->parking.evict_oldest_beyond_share();
    components_->parts.charge_changed_parts();
    components_->enqueuer.announce_queues_no_longer_full();
    components_->leases.reset_entry_answer_bytes();
    components_->parts.charge_changed_parts();
}

SetMs QueueService::next_timer() const {
    const Components& w = *components_;
    return earlier(w.parts.next_timer(), earlier(w.ids.next_timer(), w.decisions.next_timer()));
}

bool QueueService::has_due_work() const {
    const SetMs next = next_timer();
    return !components_->row_eraser.empty() || (next != 0 && next <= components_->context.now());
}

std::optional<std::string> QueueService::answer_query(std::string_view record_key) const {
    const std::optional<mq::Query> query = mq::query_of(record_key);
    if (!query || components_->context.below_level_3()) {
        return std::nullopt;
    }
    mq::View view;
    if (is_for_home(*query) && components_->has_remote_home(query->name)) {
        view.fault = mq::Fault::kMoved;
    } else {
        view = components_->reads.answer_query(*query, components_->context.calendar());
    }
    view.now = components_->context.date();
    std::string bytes;
    mq::encode(view, bytes);
    return bytes;
}

std::vector<QueueStatus> QueueService::queue_statuses() const {
    std::vector<QueueStatus> all;
    for (const auto& [name, part] : components_->parts.by_name()) {
        const mq::Counts& counts = part.counts;
        all.push_back({name, counts.messages, counts.leased + counts.delayed, counts.bytes,
                       counts.sent, counts.acknowledged, counts.expired, counts.dead_lettered});
    }
    return all;
}

void QueueService::scan_next_queues_for_alarms(AlarmSurvey& survey) const {
    scan_for_alarms(components_->parts, components_->due_lists, components_->blocks,
                    components_->context.meta.limits, components_->context.calendar(), survey);
}

bool QueueService::has_room(std::string_view name, std::uint64_t messages,
                            std::uint64_t bytes) const {
    return components_->enqueuer.has_capacity(name, forwards(name), {messages, bytes});
}

bool QueueService::forwards(std::string_view name) const {
    return components_->enqueuer.must_forward_to_home(name, {});
}

bool QueueService::is_ordered(std::string_view name) const {
    const QueuePart* part = components_->parts.find_part(name);
    return part != nullptr && part->settings().ordered;
}

bool QueueService::record_standby_send_and_check_order(std::string_view name, GroupId partner,
                                                       SetMs apart_ms) {
    QueuePart* part = components_->parts.find_part(name);
    if (part == nullptr || !part->settings().ordered) {
        return true;
    }
    components_->enqueuer.record_send_time_and_set(*part, partner);
    return part->last_send_via_other_set_at + apart_ms <= components_->context.held_since;
}

void QueueService::put(std::string_view name, const Item& item, std::uint32_t delay_s,
                       std::string_view sink) {
    const std::string source =
        sink.empty() ? std::string() : std::string(mq::kSinkSource).append(sink);
    StoredMessage stored{queue_message_of(item)};
    stored.message.source = source;
    if (delay_s != 0 || !sink.empty()) {
        stored.message.delay_s = delay_s;
    }
    components_->enqueuer.store_or_forward(name, stored);
    components_->blocks.write_changes();
}

}  // namespace causeway::state
