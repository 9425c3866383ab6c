#include "core/state/partition/decisions.h"

#include <algorithm>

#include "core/streaming/settings.h"

namespace causeway::state {
namespace {

// Fills in `partition_by`. A change breaks the stream's order once, so it must be explicit.
streaming::Settings with_partitioning(const Context& context, streaming::Settings wanted,
                                      const streaming::Definition* known) {
    using streaming::PartitionBy;
    PartitionBy& by = wanted.partition_by;
    if (context.below_level_21()) {
        by = PartitionBy::kUnset;
    } else if (by == PartitionBy::kUnset && known != nullptr) {
        by = known->settings.partition_by;
    } else if (by == PartitionBy::kUnset) {
        by = wanted.compacts ? PartitionBy::kTopic : PartitionBy::kPublisher;
    }
    return wanted;
}

// Returns the settings, with the values that the command left unset filled in.
streaming::Settings with_defaults(const Context& context, streaming::Settings wanted,
                                  const streaming::Definition* known) {
    using streaming::RetentionKind;
    RetentionKind& kind = wanted.retention_kind;
    if (context.below_level_22()) {
        kind = RetentionKind::kUnset;
    } else if (kind == RetentionKind::kUnset && known != nullptr) {
        kind = known->settings.retention_kind;
    } else if (kind == RetentionKind::kUnset) {
        kind = has_written_age(wanted) ? RetentionKind::kWritten : RetentionKind::kDefault;
    }
    return with_partitioning(context, std::move(wanted), known);
}

}  // namespace

bool StreamDecisions::can_broadcast() const {
    return std::ranges::all_of(context_.layout.others(),
                               [this](GroupId set) { return peers_.has_room_for_control(set); });
}

streaming::Answer StreamDecisions::define(const streaming::Define& command, bool declared) {
    using streaming::Fault;
    const streaming::Definition* known = definitions_.find(command.name);
    streaming::Settings settings = with_defaults(context_, command.settings, known);
    settings.holder =
        known == nullptr ? context_.holder_of(command.settings.holder) : known->settings.holder;
    if (!context_.layout.owns(command.name) || !streaming::is_stream_name(command.name) ||
        !problem_of(settings).empty()) {
        return {Fault::kInvalid};
    }
    if (known == nullptr && command.expected != 0) {
        return {Fault::kNotFound};
    }
    if (known != nullptr && command.expected != known->revision) {
        return {command.expected == 0 ? Fault::kExists : Fault::kConflict};
    }
    if (known != nullptr && known->settings == settings) {
        return {Fault::kNone, known->revision};
    }
    const std::size_t before = known == nullptr ? 0 : known->slots.size();
    if (settings.partitions < before) {
        return {Fault::kInvalid};
    }
    if (!definitions_.has_capacity(known == nullptr ? 1 : 0, settings.partitions - before,
                                   settings.holder)) {
        return {Fault::kTooMany};
    }
    if (!declared && !can_broadcast()) {
        return {Fault::kFull};
    }
    return {Fault::kNone, issue_definition(command.name, settings)};
}

streaming::Answer StreamDecisions::erase(std::string_view name) {
    using streaming::Fault;
    if (!context_.layout.owns(name) || definitions_.find(name) == nullptr) {
        return {Fault::kNotFound};
    }
    if (!can_broadcast()) {
        return {Fault::kFull};
    }
    const streaming::Erased erased{name, context_.meta.next_id++};
    apply_decision(erased);
    intake_.broadcast(erased);
    return {Fault::kNone, erased.revision};
}

streaming::Answer StreamDecisions::declare(const streaming::Declare& command) {
    const streaming::Definition* known = definitions_.find(command.name);
    if (!context_.layout.owns(command.name)) {
        if (known == nullptr) {
            // An older program would not pass on what it does not know.
            streaming::Declare passed{command.name, command.settings};
            if (context_.below_level_22()) {
                passed.settings.retention_kind = {};
            }
            intake_.send_to(context_.layout.owner(command.name), passed);
        }
        return {};
    }
    streaming::Define wanted{command.name, 0, command.settings};
    if (known != nullptr) {
        wanted.expected = known->revision;
        if (!context_.below_level_22()) {
            wanted.settings = declared_over(known->settings, command.settings, command.left_out);
            if (command.unconfirmed && keeps_less(known->settings, wanted.settings)) {
                wanted.settings = with_retention_of(known->settings, wanted.settings);
            }
        }
        wanted.settings.partitions =
            std::max(wanted.settings.partitions, known->settings.partitions);
    }
    const streaming::Answer answer = define(wanted, true);
    if (answer.fault != streaming::Fault::kTooMany) {
        return answer;
    }
    // The stream's retention matters more than its partitions: the default would delete records.
    wanted.settings.partitions = known == nullptr ? 1 : known->settings.partitions;
    return define(wanted, true);
}

void StreamDecisions::request_definition(std::string_view name) {
    if (!context_.layout.owns(name)) {
        intake_.send_to(context_.layout.owner(name), streaming::Wanted{name});
    } else if (definitions_.find(name) == nullptr) {
        issue_definition(name, with_defaults(context_, {}, nullptr));
    }
}

std::uint64_t StreamDecisions::issue_definition(std::string_view name,
                                                const streaming::Settings& settings) {
    const streaming::Definition definition = definitions_.next_revision(name, settings);
    intake_.broadcast(definition);
    apply_decision(definition);
    return definition.revision;
}

void StreamDecisions::apply_decision(const streaming::Definition& definition) {
    if (definitions_.record_revision(slot_of(definition.name), definition.revision)) {
        put(definition);
    }
}

void StreamDecisions::apply_decision(const streaming::Erased& erased) {
    const streaming::Definition* known = definitions_.find(erased.name);
    if (definitions_.record_revision(slot_of(erased.name), erased.revision) && known != nullptr) {
        remove(*known);
    }
}

void StreamDecisions::put(const streaming::Definition& definition) {
    intake_.flush_batches();
    if (const streaming::Definition* known = definitions_.find(definition.name);
        known != nullptr && known->id != definition.id) {
        remove(*known);
    }
    definitions_.put(definition);
    partitions_.hand_over(definition.id);
    std::vector<streaming::cursor::Cursor> ends;
    for (std::uint32_t index = 0; index < definition.slots.size(); ++index) {
        if (context_.layout.owner(definition.slots[index]) == context_.layout.self()) {
            ends.push_back({index, partitions_.open({definition.id, index}).end});
        }
    }
    cursors_.update_jobs(definition, ends);
    intake_.release_pending(*definitions_.find(definition.name));
}

void StreamDecisions::remove(const streaming::Definition& definition) {
    intake_.flush_batches();
    cursors_.end_jobs(definition.id);
    partitions_.mark_deleted(definition.id);
    definitions_.erase(definition);
}

void StreamDecisions::copy_newer_definitions(const StreamDefinitions& other) {
    const auto is_behind = [&](std::string_view name) {
        return definitions_.latest_revision(slot_of(name)) < other.latest_revision(slot_of(name));
    };
    for (auto at = definitions_.all().begin(); at != definitions_.all().end();) {
        const streaming::Definition& own = at++->second;
        if (is_behind(own.name) && other.find(own.name) == nullptr) {
            remove(own);
        }
    }
    for (const auto& [name, definition] : other.all()) {
        if (is_behind(name)) {
            put(definition);
        }
    }
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        definitions_.record_revision(Slot(slot), other.latest_revision(Slot(slot)));
    }
}

void StreamDecisions::repeat_lost_requests() {
    for (const auto& [id, partition] : partitions_.all()) {
        if (!partition.is_deleted && definitions_.find(id.stream) == nullptr) {
            partitions_.mark_deleted(id.stream);
        }
    }
    for (const std::string& name : intake_.awaited_streams()) {
        request_definition(name);
    }
    // A set that is still full announces that again at the end of the entry.
    if (!definitions_.all().empty()) {
        intake_.broadcast(streaming::Crowded{false});
    }
    intake_.set_full(context_.layout.self(), false);
    for (const GroupId set : context_.layout.others()) {
        intake_.set_full(set, false);
    }
}

}  // namespace causeway::state
