#include "core/state/partition/decisions.h"

#include <algorithm>

#include "core/streaming/file_stream.h"
#include "core/streaming/settings.h"

namespace causeway::state {
namespace {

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
    // A change of `partition_by` breaks the stream's order once, so it must be explicit.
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

}  // namespace

streaming::Answer StreamLifecycle::define_stream(const streaming::Define& command, bool declared) {
    using streaming::Fault;
    const streaming::Definition* known = definitions_.find(command.name);
    streaming::Settings settings = with_defaults(context_, command.settings, known);
    settings.holder =
        known == nullptr ? context_.holder_of(command.settings.holder) : known->settings.holder;
    const bool has_valid_name =
        streaming::is_stream_name(command.name) ||
        (streaming::is_file_stream(command.name) && !context_.below_level_22());
    if (!context_.layout.owns(command.name) || !has_valid_name || !problem_of(settings).empty()) {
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
    if (!definitions_.may_add_streams(known == nullptr ? 1 : 0, settings.partitions - before,
                                      settings.holder)) {
        return {Fault::kTooMany};
    }
    if (!declared && !can_send_to_other_sets(context_, peers_)) {
        return {Fault::kFull};
    }
    return {Fault::kNone, broadcast_new_revision(command.name, settings)};
}

streaming::Answer StreamLifecycle::erase_stream(std::string_view name) {
    using streaming::Fault;
    if (!context_.layout.owns(name) || definitions_.find(name) == nullptr) {
        return {Fault::kNotFound};
    }
    if (!can_send_to_other_sets(context_, peers_)) {
        return {Fault::kFull};
    }
    return {Fault::kNone, broadcast_deletion(name)};
}

std::uint64_t StreamLifecycle::broadcast_deletion(std::string_view name) {
    const streaming::Erased erased{name, context_.meta.next_id++};
    apply_home_set_decision(erased);
    record_intake_.send_to_other_sets(erased);
    return erased.revision;
}

streaming::Answer StreamLifecycle::apply_rule_declaration(const streaming::Declare& command) {
    const streaming::Definition* known = definitions_.find(command.name);
    if (!context_.layout.owns(command.name)) {
        if (known == nullptr) {
            // A node of an older release would drop the settings that it does not know.
            streaming::Declare passed{command.name, command.settings};
            if (context_.below_level_22()) {
                passed.settings.retention_kind = {};
            }
            record_intake_.send_to_set(context_.layout.owner(command.name), passed);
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
    const streaming::Answer answer = define_stream(wanted, true);
    if (answer.fault != streaming::Fault::kTooMany) {
        return answer;
    }
    // The stream's retention matters more than its partitions: the default would delete records.
    wanted.settings.partitions = known == nullptr ? 1 : known->settings.partitions;
    return define_stream(wanted, true);
}

void StreamLifecycle::create_stream_with_defaults(std::string_view name) {
    if (!context_.layout.owns(name)) {
        record_intake_.send_to_set(context_.layout.owner(name), streaming::Wanted{name});
    } else if (definitions_.find(name) == nullptr) {
        broadcast_new_revision(name, with_defaults(context_, {}, nullptr));
    }
}

std::uint64_t StreamLifecycle::broadcast_new_revision(std::string_view name,
                                                      const streaming::Settings& settings) {
    const streaming::Definition definition = definitions_.revised_definition(name, settings);
    record_intake_.send_to_other_sets(definition);
    apply_home_set_decision(definition);
    return definition.revision;
}

void StreamLifecycle::apply_home_set_decision(const streaming::Definition& definition) {
    if (definitions_.record_slot_revision_if_newer(slot_of(definition.name), definition.revision)) {
        install_definition(definition);
    }
}

void StreamLifecycle::apply_home_set_decision(const streaming::Erased& erased) {
    const streaming::Definition* known = definitions_.find(erased.name);
    if (definitions_.record_slot_revision_if_newer(slot_of(erased.name), erased.revision) &&
        known != nullptr) {
        remove_stream(*known);
    }
}

void StreamLifecycle::install_definition(const streaming::Definition& definition) {
    record_intake_.flush_batches();
    if (const streaming::Definition* known = definitions_.find(definition.name);
        known != nullptr && known->id != definition.id) {
        remove_stream(*known);
    }
    definitions_.store_definition(definition);
    partitions_.mark_moved_to_other_set(definition.id);
    std::vector<streaming::cursor::Cursor> ends;
    for (std::uint32_t index = 0; index < definition.slots.size(); ++index) {
        if (context_.layout.owner(definition.slots[index]) == context_.layout.self()) {
            ends.push_back(
                {index, partitions_.find_or_create_partition({definition.id, index}).end});
        }
    }
    stream_jobs_.start_or_end_jobs_by_definition(definition, ends);
    record_intake_.release_held_records(*definitions_.find(definition.name));
}

void StreamLifecycle::remove_stream(const streaming::Definition& definition) {
    record_intake_.flush_batches();
    stream_jobs_.end_jobs_of_deleted_stream(definition.id);
    partitions_.mark_deleted(definition.id);
    definitions_.erase_definition(definition);
}

void StreamLifecycle::copy_newer_definitions(const StreamDefinitions& other) {
    const auto is_behind = [&](std::string_view name) {
        return definitions_.latest_revision_of_slot(slot_of(name)) <
               other.latest_revision_of_slot(slot_of(name));
    };
    for (auto at = definitions_.by_name().begin(); at != definitions_.by_name().end();) {
        const streaming::Definition& own = at++->second;
        if (is_behind(own.name) && other.find(own.name) == nullptr) {
            remove_stream(own);
        }
    }
    for (const auto& [name, definition] : other.by_name()) {
        if (is_behind(name)) {
            install_definition(definition);
        }
    }
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        definitions_.record_slot_revision_if_newer(Slot(slot),
                                                   other.latest_revision_of_slot(Slot(slot)));
    }
}

void StreamLifecycle::resync_sets_after_recovery() {
    for (const auto& [id, partition] : partitions_.by_id()) {
        if (!partition.is_deleted && definitions_.find(id.stream) == nullptr) {
            partitions_.mark_deleted(id.stream);
        }
    }
    for (const std::string& name : record_intake_.undefined_stream_names()) {
        create_stream_with_defaults(name);
    }
    // A set that is still full announces that again at the end of the entry.
    if (!definitions_.by_name().empty()) {
        record_intake_.send_to_other_sets(streaming::Crowded{false});
    }
    record_intake_.mark_set_full(context_.layout.self(), false);
    for (const GroupId set : context_.layout.others()) {
        record_intake_.mark_set_full(set, false);
    }
}

}  // namespace causeway::state
