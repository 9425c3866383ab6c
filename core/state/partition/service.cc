#include "core/state/partition/service.h"

#include <type_traits>

#include "core/state/partition/consumer_groups.h"
#include "core/state/partition/decisions.h"
#include "core/state/partition/reads.h"
#include "core/state/table/steps.h"

namespace causeway::state {

struct StreamService::Parts {
    using Answer = streaming::Answer;
    using Fault = streaming::Fault;

    Parts(Context& of, Peers& others) : context(of), peers(others) {}

    Context& context;
    Peers& peers;
    StreamTotalsRow totals;
    std::string stored_totals;  // Totals that have their initial values have no row.
    StreamDefinitions definitions{context};
    Producers producers{context};
    StreamBytes stream_bytes{context, definitions, totals};
    Readers readers{
        context,
        peers,
        definitions,
        {.collect =
             [this](streaming::Id id) {
                 streaming::Unread unread = groups.unread(id);
                 unread.add(cursors.unread(id));
                 return unread;
             },
         .tell = [this](GroupId set, const streaming::Awaited& told) { intake.tell(set, told); },
         .changed = [this](streaming::Id id) { partitions.review(id); }}};
    Partitions partitions{context, definitions, readers, producers, stream_bytes, totals};
    Intake intake{context, peers, definitions, partitions, stream_bytes, totals};
    Cursors cursors{context, peers, definitions, readers};
    StreamDecisions decisions{context, peers, definitions, partitions, intake, cursors};
    ConsumerGroups groups{context, readers,
                          [this](streaming::Id id) { return definitions.find(id) != nullptr; }};

    template <typename Action>
    [[nodiscard]] bool has_moved(const Action& action) const {
        if constexpr (requires { action.partition; }) {
            return static_cast<bool>(definitions.elsewhere(action.partition));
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

    Answer perform(const streaming::Define& command) { return decisions.define(command); }
    Answer perform(const streaming::Delete& command) { return decisions.erase(command.name); }
    Answer perform(const streaming::Declare& command) { return decisions.declare(command); }
    Answer perform(const streaming::NewProducer& /*command*/) {
        constexpr unsigned kSetBits = 12;
        std::uint64_t number = context.meta.next_id++;
        if (context.since(kLevelOfTwoTimes)) {
            number = totals.last_producer =
                next_producer(totals.last_producer, number, context.now());
        }
        return {Fault::kNone, number << kSetBits | context.layout.self().value()};
    }
    Answer perform(const auto& command) {
        intake.seal();
        Partition* partition = partitions.find(command.partition);
        const streaming::Definition* stream = definitions.find(command.partition.stream);
        if (partition == nullptr || stream == nullptr) {
            return {Fault::kNotFound};
        }
        Answer answer = perform(command, *partition, stream->settings);
        answer.start = partition->start;
        answer.end = partition->end;
        return answer;
    }

    Answer perform(const streaming::Append& command, Partition& partition,
                   const streaming::Settings& settings) {
        const auto head = streaming::head_of(command.batch);
        if (!head || head->size != command.batch.size() || head->count == 0 ||
            head->count - 1 != head->last_delta) {
            return {Fault::kInvalid};
        }
        const Producers::Verdict verdict = producers.judge(partition, *head, command.is_first);
        if (verdict.repeats) {
            return {Fault::kNone, *verdict.repeats};
        }
        if (head->size > settings.batch_bytes_max) {
            return {Fault::kTooLarge};
        }
        if (intake.is_full(context.layout.self(), *definitions.find(partition.id.stream))) {
            return {Fault::kFull};
        }
        if (is_in_debt(partition, context.now())) {
            return {Fault::kUnavailable};
        }
        if (verdict.fault != Fault::kNone) {
            return {verdict.fault};
        }
        const streaming::Offset base = partitions.append(partition, *head, command.batch, true);
        producers.note(partition, *head, base, settings.holder);
        return {Fault::kNone, base};
    }
    Answer perform(const streaming::Locate& command, Partition& partition,
                   const streaming::Settings& /*settings*/) const {
        if (command.timestamp) {
            return {Fault::kNone, offset_by_time(partitions, partition, *command.timestamp)};
        }
        return {Fault::kNone, partition.next() == partition.end ? 0 : partition.next()};
    }
    Answer perform(const streaming::Truncate& command, Partition& partition,
                   const streaming::Settings& /*settings*/) {
        return {partitions.truncate(partition, command.before.value_or(partition.end))};
    }
    Answer perform(const streaming::Compact& command, Partition& partition,
                   const streaming::Settings& settings) {
        Answer answer{Fault::kConflict};
        if (settings.compacts) {
            answer.fault = partitions.compact(partition, command, answer.number);
        }
        return answer;
    }

    void take(GroupId /*from*/, const auto& decision) { decisions.follow(decision); }
    void take(GroupId /*from*/, const streaming::Wanted& wanted) {
        if (!is_for_other_half(wanted.name)) {
            decisions.want(wanted.name);
        }
    }
    // It only makes the stream: the home's own leader may have declared newer settings.
    void take(GroupId /*from*/, const streaming::Declare& declared) {
        if (definitions.find(declared.name) == nullptr && !is_for_other_half(declared.name)) {
            decisions.declare(declared);
        }
    }
    void take(GroupId /*from*/, const streaming::Forwarded& forwarded) {
        intake.seal();
        intake.take(forwarded);
    }
    void take(GroupId from, const streaming::Crowded& crowded) {
        intake.set_full(from, crowded.full);
    }
    void take(GroupId from, const streaming::Awaited& awaited) { readers.hear(from, awaited); }

    // A leader may capture for a stream that an earlier entry deletes. `retain` says that the
    // stream is declared, so that its definition is still to come.
    [[nodiscard]] bool is_void(const RouteOutput& output) const {
        return output.kind == RouteKind::kCapture && !output.retain &&
               definitions.find(output.target) == nullptr;
    }
};

StreamService::StreamService(Context& context, Peers& peers)
    : parts_(std::make_unique<Parts>(context, peers)) {
    RowCodec<StreamTotalsRow>::write(parts_->totals, parts_->stored_totals);
}
StreamService::~StreamService() = default;

bool StreamService::load() {
    Parts& p = *parts_;
    if (std::string row; p.context.kv.get(key_of(Table::kStreamTotals), row)) {
        p.stored_totals = row;
    }
    return read_row(p.stored_totals, p.totals) && p.definitions.load() && p.producers.load() &&
           p.readers.load() && p.partitions.load() && p.intake.load() && p.groups.load();
}

void StreamService::flush() {
    Parts& p = *parts_;
    p.partitions.flush();
    std::string row;
    RowCodec<StreamTotalsRow>::write(p.totals, row);
    if (row == p.stored_totals) {
        return;
    }
    // A replica that commits less often may never see totals that have returned to their start.
    std::string initial;
    RowCodec<StreamTotalsRow>::write({}, initial);
    if (row == initial) {
        p.context.kv.erase(key_of(Table::kStreamTotals));
    } else {
        p.context.kv.put(key_of(Table::kStreamTotals), row);
    }
    p.stored_totals = std::move(row);
}

void StreamService::begin_entry() { parts_->partitions.plan_owed_leaps(); }

void StreamService::follow_calendar() { parts_->partitions.review(0); }

void StreamService::end_entry() {
    parts_->readers.end_entry();
    parts_->intake.end_entry();
}

void StreamService::follow_limits(std::uint32_t level_before) {
    Parts& p = *parts_;
    if (level_before < kLevelOfWrittenAges) {
        for (const auto& [name, stream] : p.definitions.all()) {
            p.readers.note_change(stream.id);
        }
        p.readers.end_entry();
    }
    p.partitions.review(0);
}

void StreamService::step() {
    parts_->readers.step();
    parts_->partitions.step();
    parts_->groups.step();
}

SetMs StreamService::next_timer() const {
    return earlier(earlier(parts_->partitions.next_timer(), parts_->groups.next_timer()),
                   parts_->readers.next_timer());
}

ResultCode StreamService::perform(CommandKind kind, ByteReader& in, PublishEffect publish,
                                  std::string& detail) {
    Parts& p = *parts_;
    if (!p.context.since(kLevelOfStreaming)) {
        return ResultCode::kInvalid;
    }
    if (kind == CommandKind::kConsumerGroup) {
        return p.groups.perform(in, detail);
    }
    if (kind == CommandKind::kCursor) {
        return p.cursors.perform(in, publish, detail);
    }
    streaming::Command command;
    if (kind != CommandKind::kStreaming || !decode(in, command)) {
        return ResultCode::kInvalid;
    }
    if (std::visit([&p](const auto& action) { return p.has_moved(action); }, command)) {
        return ResultCode::kMoved;
    }
    encode(std::visit([&p](const auto& action) { return p.perform(action); }, command), detail);
    return ResultCode::kOk;
}

void StreamService::take_from_peer(GroupId from, std::string_view notice) {
    if (streaming::Notice read; decode(notice, read)) {
        std::visit([&](const auto& one) { parts_->take(from, one); }, read);
    }
}

std::string StreamService::lack(const RouteOutput& output,
                                const streaming::MqttRecord& record) const {
    return parts_->is_void(output) ? "" : parts_->intake.lack(output.target, record);
}

bool StreamService::has_room(std::string_view stream) const {
    return parts_->intake.has_room(stream);
}

bool StreamService::is_relieved(std::string_view holder) const {
    return parts_->stream_bytes.is_relieved(holder);
}

void StreamService::take(const RouteOutput& output, const streaming::MqttRecord& record,
                         bool checked) {
    Parts& p = *parts_;
    if (p.is_void(output)) {
        return;
    }
    ++p.totals.made;
    if (const std::string full = checked ? "" : lack(output, record); !full.empty()) {
        ++p.totals.dropped;
        p.context.lose(Loss::kStreamFull, output.target);
        steps::dropped(p.context, record.body, {trace::Branch::kStream, output.target},
                       full + " is full");
    } else if (const streaming::Definition* stream = p.definitions.find(output.target)) {
        p.intake.add(*stream, record);
    } else if (p.intake.hold(output.target, record)) {
        p.decisions.want(output.target);
    }
}

std::optional<ReadPlan> StreamService::read(std::string_view record_key) const {
    const Parts& p = *parts_;
    if (!p.context.since(kLevelOfStreaming)) {
        return std::nullopt;
    }
    auto page = p.groups.read(record_key);
    if (!page) {
        page = p.cursors.read(record_key);
    }
    if (page) {
        ReadPlan plan;
        plan.found.records.emplace_back().value = std::move(*page);
        return plan;
    }
    if (const auto query = streaming::query_of(record_key)) {
        return plan_stream_read(*query, p.definitions, p.partitions, p.context);
    }
    return std::nullopt;
}

const streaming::Totals& StreamService::totals() const { return parts_->totals; }

std::uint64_t StreamService::spare_bytes() const { return parts_->stream_bytes.spare_bytes(); }

const streaming::Captures& StreamService::captures() const {
    return parts_->definitions.captures();
}

void StreamService::divide() {
    Parts& p = *parts_;
    p.partitions.divide();
    p.intake.divide();
    p.cursors.divide();
    p.groups.divide();
    p.readers.divide();
}

// step() erases the partitions.
bool StreamService::erase_ghosts(std::string& cursor) {
    return parts_->groups.erase_ghosts(cursor) && !parts_->partitions.has_ghosts();
}

void StreamService::split_observer(GroupId parent, GroupId child) {
    parts_->readers.split_observer(parent, child);
    parts_->intake.set_full(child,
                            std::ranges::binary_search(parts_->totals.full_sets, parent.value()));
}

std::string StreamService::name_of(streaming::Id id) const {
    const streaming::Definition* definition = parts_->definitions.find(id);
    return definition == nullptr ? "" : definition->name;
}

void StreamService::skip_offsets(std::uint64_t count) { parts_->partitions.skip_offsets(count); }

void StreamService::plan_leaps(const LostTime& lost) { parts_->partitions.plan_leaps(lost); }

void StreamService::plan_leaps_of_lost(SetMs now) { parts_->partitions.plan_leaps_of_lost(now); }

void StreamService::catch_up(const StreamService& other) {
    parts_->decisions.catch_up(other.parts_->definitions);
}

void StreamService::ask_again() { parts_->decisions.ask_again(); }

void StreamService::learn_readers(GroupId set, const StreamService& other) {
    parts_->readers.learn(set, other.parts_->readers);
}

}  // namespace causeway::state
