#include "core/state/partition/service.h"

#include <type_traits>

#include "core/state/partition/consumer_groups.h"
#include "core/state/partition/decisions.h"
#include "core/state/partition/file_streams.h"
#include "core/state/partition/reads.h"
#include "core/state/table/steps.h"
#include "core/streaming/file_stream.h"

namespace causeway::state {

struct StreamService::Components {
    using Answer = streaming::Answer;
    using Fault = streaming::Fault;

    Components(Context& of, Peers& others) : context(of), peers(others) {}

    Context& context;
    Peers& peers;
    StreamTotalsRow totals;
    std::string stored_totals;  // Totals that have their initial values have no row.
    StreamDefinitions definitions{context};
    Producers producers{context};
    StreamDiskUsage disk_usage{context, definitions, totals};
    UnreadTracker unread_tracker{
        context,
        peers,
        definitions,
        {.unread_by_local_readers =
             [this](streaming::Id id) {
                 streaming::Unread unread = groups.unread_offsets(id);
                 unread.add(stream_jobs.unread_offsets(id));
                 return unread;
             },
         .send_unread_offsets_to =
             [this](GroupId set, const streaming::Awaited& notice) {
                 intake.send_to_set(set, notice);
             },
         .recheck_stream_retention =
             [this](streaming::Id id) { partitions.refresh_retention(id); }}};
    Partitions partitions{context, definitions, unread_tracker, producers, disk_usage, totals};
    RecordIntake intake{context, peers, definitions, partitions, disk_usage, totals};
    StreamJobs stream_jobs{context, peers, definitions, unread_tracker};
    StreamLifecycle lifecycle{context, peers, definitions, partitions, intake, stream_jobs};
    FileStreams files{context, {definitions, partitions, disk_usage, totals, lifecycle}};
    ConsumerGroups groups{context, unread_tracker,
                          [this](streaming::Id id) { return definitions.find(id) != nullptr; }};

    template <typename Action>
    [[nodiscard]] bool has_moved(const Action& action) const {
        if constexpr (requires { action.partition; }) {
            return static_cast<bool>(definitions.other_set_owning_partition(action.partition));
        } else if constexpr (std::is_same_v<Action, streaming::Define> ||
                             std::is_same_v<Action, streaming::Delete>) {
            return context.has_moved(action.name);
        } else {
            return false;
        }
    }
    [[nodiscard]] bool is_for_other_half(std::string_view name) const {
        return context.half.for_both && !context.layout.owns(name);
    }

    Answer apply(const streaming::Define& command) {
        return streaming::is_file_stream(command.name) && !context.below_level_22()
                   ? files.define(command)
                   : lifecycle.define_stream(command);
    }
    Answer apply(const streaming::Delete& command) { return lifecycle.erase_stream(command.name); }
    Answer apply(const streaming::Declare& command) {
        return lifecycle.apply_rule_declaration(command);
    }
    Answer apply(const streaming::NewProducer& /*command*/) {
        constexpr unsigned kSetBits = 12;
        std::uint64_t number = context.meta.next_id++;
        if (!context.below_level_22()) {
            number = totals.last_producer_id_number =
                next_producer_number(totals.last_producer_id_number, number, context.now());
        }
        return {Fault::kNone, number << kSetBits | context.layout.self().value()};
    }
    Answer apply(const auto& command) {
        intake.flush_batches();
        Partition* partition = partitions.find(command.partition);
        const streaming::Definition* stream = definitions.find(command.partition.stream);
        if (partition == nullptr || stream == nullptr) {
            return {Fault::kNotFound};
        }
        Answer answer = apply(command, *partition, stream->settings);
        answer.start = partition->start;
        answer.end = partition->end;
        return answer;
    }

    Answer apply(const streaming::Append& command, Partition& partition,
                 const streaming::Settings& settings) {
        const auto head = streaming::head_of(command.batch);
        if (!head || head->size != command.batch.size() || head->count == 0 ||
            head->count - 1 != head->last_delta) {
            return {Fault::kInvalid};
        }
        const streaming::Definition& stream = *definitions.find(partition.id.stream);
        const bool is_block = streaming::is_file_stream(stream.name);
        if (is_block && (!streaming::is_upload(stream) || head->base != partition.end)) {
            return {Fault::kOutOfSequence};
        }
        const Producers::SequenceCheck verdict =
            producers.check_sequence(partition, *head, command.is_first);
        if (verdict.duplicate_base_offset) {
            return {Fault::kNone, *verdict.duplicate_base_offset};
        }
        if (head->size > settings.batch_bytes_max) {
            return {Fault::kTooLarge};
        }
        if (intake.is_set_full_for_stream(context.layout.self(), stream)) {
            return {Fault::kFull};
        }
        if (exceeds_offset_rate(partition, context.now())) {
            return {Fault::kUnavailable};
        }
        if (verdict.fault != Fault::kNone) {
            return {verdict.fault};
        }
        if (is_block) {  // A block's offset is its index in the file, also after a restore.
            partition.leaps.clear();
        }
        const streaming::Offset base =
            partitions.append_batch(partition, *head, command.batch, true);
        producers.record_batch(partition, *head, base, settings.holder);
        return {Fault::kNone, base};
    }
    Answer apply(const streaming::Locate& command, Partition& partition,
                 const streaming::Settings& /*settings*/) const {
        if (command.timestamp) {
            return {Fault::kNone, offset_by_time(partitions, partition, *command.timestamp)};
        }
        return {Fault::kNone, partition.next() == partition.end ? 0 : partition.next()};
    }
    Answer apply(const streaming::Truncate& command, Partition& partition,
                 const streaming::Settings& /*settings*/) {
        return {partitions.truncate(partition, command.before.value_or(partition.end))};
    }
    Answer apply(const streaming::Compact& command, Partition& partition,
                 const streaming::Settings& settings) {
        Answer answer{Fault::kConflict};
        if (settings.compacts) {
            answer.fault = partitions.compact(partition, command, answer.number);
        }
        return answer;
    }

    void receive(GroupId /*from*/, const auto& decision) {
        lifecycle.apply_home_set_decision(decision);
    }
    void receive(GroupId /*from*/, const streaming::Wanted& wanted) {
        if (!is_for_other_half(wanted.name)) {
            lifecycle.create_stream_with_defaults(wanted.name);
        }
    }
    // A forwarded declaration only creates the stream: the home may have newer settings.
    void receive(GroupId /*from*/, const streaming::Declare& declared) {
        if (definitions.find(declared.name) == nullptr && !is_for_other_half(declared.name)) {
            lifecycle.apply_rule_declaration(declared);
        }
    }
    void receive(GroupId /*from*/, const streaming::Forwarded& forwarded) {
        intake.flush_batches();
        intake.receive_forwarded(forwarded);
    }
    void receive(GroupId from, const streaming::Crowded& crowded) {
        intake.mark_set_full(from, crowded.full);
    }
    void receive(GroupId from, const streaming::Awaited& awaited) {
        unread_tracker.receive_unread_offsets(from, awaited);
    }

    // A leader may capture for a stream that an earlier entry deletes. `retain` says that the
    // stream is declared, so that its definition is still to come.
    [[nodiscard]] bool is_for_deleted_stream(const RouteOutput& output) const {
        return output.kind == RouteKind::kCapture && !output.retain &&
               definitions.find(output.target) == nullptr;
    }
};

StreamService::StreamService(Context& context, Peers& peers)
    : components_(std::make_unique<Components>(context, peers)) {
    RowCodec<StreamTotalsRow>::write(components_->totals, components_->stored_totals);
}
StreamService::~StreamService() = default;

bool StreamService::load() {
    Components& p = *components_;
    if (std::string row; p.context.kv.get(key_of(Table::kStreamTotals), row)) {
        p.stored_totals = row;
    }
    const bool ok = read_row(p.stored_totals, p.totals) && p.definitions.load() &&
                    p.producers.load() && p.unread_tracker.load() && p.partitions.load() &&
                    p.intake.load() && p.groups.load();
    p.files.load();
    return ok;
}

void StreamService::flush() {
    Components& p = *components_;
    p.partitions.flush();
    std::string row;
    RowCodec<StreamTotalsRow>::write(p.totals, row);
    if (row == p.stored_totals) {
        return;
    }
    // Totals that are back at their initial values have no row, since a replica that flushes less
    // often may never have written one.
    std::string initial;
    RowCodec<StreamTotalsRow>::write({}, initial);
    if (row == initial) {
        p.context.kv.erase(key_of(Table::kStreamTotals));
    } else {
        p.context.kv.put(key_of(Table::kStreamTotals), row);
    }
    p.stored_totals = std::move(row);
}

void StreamService::begin_entry() { components_->partitions.plan_owed_offset_leaps(); }

void StreamService::on_calendar_changed() { components_->partitions.refresh_retention(0); }

void StreamService::end_entry() {
    components_->unread_tracker.end_entry();
    components_->intake.end_entry();
}

void StreamService::on_limits_changed(bool was_below_level_22) {
    Components& p = *components_;
    if (was_below_level_22) {
        for (const auto& [name, stream] : p.definitions.by_name()) {
            p.unread_tracker.on_readers_changed(stream.id);
        }
        p.unread_tracker.end_entry();
    }
    p.partitions.refresh_retention(0);
}

void StreamService::run_due_work() {
    components_->unread_tracker.send_due_reader_progress();
    components_->files.erase_silent_uploads();
    components_->partitions.run_retention();
    components_->groups.run_due_timers();
}

SetMs StreamService::next_timer() const {
    return earlier(
        earlier(components_->partitions.next_timer(), components_->groups.next_timer()),
        earlier(components_->unread_tracker.next_timer(), components_->files.next_timer()));
}

ResultCode StreamService::apply(CommandKind kind, ByteReader& in, RecordPublisher publish,
                                std::string& detail) {
    Components& p = *components_;
    if (p.context.below_level_12()) {
        return ResultCode::kInvalid;
    }
    if (kind == CommandKind::kConsumerGroup) {
        return p.groups.apply(in, detail);
    }
    if (kind == CommandKind::kCursor) {
        return p.stream_jobs.apply(in, publish, detail);
    }
    streaming::Command command;
    if (kind != CommandKind::kStreaming || !decode(in, command)) {
        return ResultCode::kInvalid;
    }
    if (std::visit([&p](const auto& action) { return p.has_moved(action); }, command)) {
        return ResultCode::kMoved;
    }
    encode(std::visit([&p](const auto& action) { return p.apply(action); }, command), detail);
    return ResultCode::kOk;
}

void StreamService::receive_from_peer(GroupId from, std::string_view notice) {
    if (streaming::Notice read; decode(notice, read)) {
        std::visit([&](const auto& one) { components_->receive(from, one); }, read);
    }
}

std::string StreamService::rejection_reason(const RouteOutput& output,
                                            const streaming::MqttRecord& record) const {
    return components_->is_for_deleted_stream(output)
               ? ""
               : components_->intake.rejection_reason(output.target, record);
}

bool StreamService::has_capacity(std::string_view stream) const {
    return components_->intake.has_capacity(stream);
}

bool StreamService::has_capacity_again(std::string_view ledger_key) const {
    return components_->disk_usage.has_capacity_again(ledger_key);
}

void StreamService::add_rule_output(const RouteOutput& output, const streaming::MqttRecord& record,
                                    bool capacity_is_checked) {
    Components& p = *components_;
    if (p.is_for_deleted_stream(output)) {
        return;
    }
    ++p.totals.made;
    if (const std::string full = capacity_is_checked ? "" : rejection_reason(output, record);
        !full.empty()) {
        ++p.totals.dropped;
        p.context.lose(Loss::kStreamFull, output.target);
        steps::trace_dropped(p.context, record.body, {trace::Branch::kStream, output.target},
                             full + " is full");
    } else if (const streaming::Definition* stream = p.definitions.find(output.target)) {
        p.intake.add_record(*stream, record);
    } else if (p.intake.hold_until_defined(output.target, record)) {
        p.lifecycle.create_stream_with_defaults(output.target);
    }
}

std::optional<RecordReadPlan> StreamService::plan_query_read(std::string_view record_key) const {
    const Components& p = *components_;
    if (p.context.below_level_12()) {
        return std::nullopt;
    }
    auto page = p.groups.answer_query(record_key);
    if (!page) {
        page = p.stream_jobs.answer_query(record_key);
    }
    if (page) {
        RecordReadPlan plan;
        plan.partial_answer.records.emplace_back().value = std::move(*page);
        return plan;
    }
    if (const auto query = streaming::query_of(record_key)) {
        return plan_stream_read(*query, p.definitions, p.partitions, p.context);
    }
    return std::nullopt;
}

const streaming::Totals& StreamService::totals() const { return components_->totals; }

std::uint64_t StreamService::evictable_bytes() const {
    return components_->disk_usage.evictable_bytes();
}

const streaming::Captures& StreamService::topic_capture_filters() const {
    return components_->definitions.topic_capture_filters();
}

void StreamService::apply_split() {
    Components& p = *components_;
    p.partitions.apply_split();
    p.intake.apply_split();
    p.stream_jobs.apply_split();
    p.groups.drop_timers_of_moved_groups();
    p.unread_tracker.apply_split();
}

// This erases only the groups. run_due_work() erases the partitions.
bool StreamService::erase_orphaned_rows(std::string& cursor) {
    return components_->groups.erase_orphaned_rows(cursor) &&
           !components_->partitions.has_orphaned_rows();
}

void StreamService::on_other_set_split(GroupId parent, GroupId child) {
    components_->unread_tracker.on_other_set_split(parent, child);
    components_->intake.mark_set_full(
        child,
        std::ranges::binary_search(components_->totals.sets_refusing_records, parent.value()));
}

std::string StreamService::stream_name_of(streaming::Id id) const {
    const streaming::Definition* definition = components_->definitions.find(id);
    return definition == nullptr ? "" : definition->name;
}

void StreamService::advance_all_end_offsets(std::uint64_t count) {
    components_->partitions.advance_all_end_offsets(count);
}

void StreamService::plan_offset_leaps(const PeriodLostByRestore& lost) {
    components_->partitions.plan_offset_leaps(lost);
}

void StreamService::plan_offset_leaps_after_recovery(SetMs now) {
    components_->partitions.plan_offset_leaps_after_recovery(now);
}

void StreamService::copy_newer_definitions(const StreamService& other) {
    components_->lifecycle.copy_newer_definitions(other.components_->definitions);
}

void StreamService::resync_sets_after_recovery() {
    components_->lifecycle.resync_sets_after_recovery();
}

void StreamService::copy_unread_offsets(GroupId set, const StreamService& other) {
    components_->unread_tracker.copy_unread_offsets(set, other.components_->unread_tracker);
}

}  // namespace causeway::state
