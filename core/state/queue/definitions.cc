#include "core/state/queue/definitions.h"

#include <algorithm>
#include <utility>

#include "core/queue/name.h"

namespace causeway::state {
namespace {

// `declared` is a QueueDeclare or Queue::declared.
mq::Settings with_declared(mq::Settings settings, const auto& declared) {
    settings.messages_max = declared.messages_max;
    settings.bytes_max = declared.bytes_max;
    settings.visibility_timeout_s = std::max(declared.visibility_timeout_s, 1U);
    settings.retention_s = declared.retention_s;
    settings.receive_count_max = declared.receive_count_max;
    settings.dead_letter = declared.dead_letter;
    return settings;
}

// A rule file's declaration changes only the settings that it names. But a retention ends when the
// line that set it is removed, so that a rollback of the rules stops the deleting. `is_empty`: no
// set has a message of the queue.
mq::Settings with_explicit_settings(const mq::Settings& held, const QueueDeclare& command,
                                    bool is_empty) {
    mq::Settings settings = with_declared(held, command);
    const auto keep = [&](bool left_out, auto member) {
        if (left_out) {
            settings.*member = held.*member;
        }
    };
    keep(command.left_out.messages_max, &mq::Settings::messages_max);
    keep(command.left_out.bytes_max, &mq::Settings::bytes_max);
    keep(command.left_out.visibility_timeout, &mq::Settings::visibility_timeout_s);
    keep(command.left_out.dead_letter, &mq::Settings::dead_letter);
    keep(command.left_out.receive_count_max && !settings.dead_letter.empty(),
         &mq::Settings::receive_count_max);
    keep(command.left_out.retention && !held.chosen.retention_is_declared,
         &mq::Settings::retention_s);
    if (command.unconfirmed && !is_empty && mq::is_shorter(command.retention_s, held.retention_s)) {
        settings.retention_s = held.retention_s;
    } else {
        settings.chosen.retention_is_declared = command.retention_s != 0;
    }
    return settings;
}

// Removes the default limits that rule files and SQS stored below level 22. Only they gave a queue
// limits unasked, which distinguishes their four days from those set by a PUT.
mq::Settings without_former_defaults(mq::Settings settings) {
    constexpr std::uint32_t kRetentionS = 345'600;
    constexpr std::uint64_t kMessagesMax = 1'000'000;
    constexpr std::uint64_t kBytesMax = 1U << 30U;
    if (settings.retention_s == kRetentionS && !settings.chosen.retention_is_declared &&
        (settings.messages_max != 0 || settings.message_bytes_max != 0)) {
        settings.retention_s = 0;
    }
    if (settings.messages_max == kMessagesMax && settings.bytes_max == kBytesMax) {
        settings.messages_max = settings.bytes_max = 0;
    }
    return settings;
}

}  // namespace

mq::Fault QueueDefinitions::define_queue(std::string_view name, const mq::Define& command,
                                         mq::Answer& answer) {
    const std::string& dead_letter = command.settings.dead_letter;
    if (dead_letter == name || (!dead_letter.empty() && !is_queue_name(dead_letter))) {
        return mq::Fault::kInvalid;
    }
    const QueuePart* known = queue_parts_.find_part(name);
    answer.number = known == nullptr ? 0 : known->definition.revision.number;
    mq::Settings settings = command.settings;
    settings.holder =
        known == nullptr ? context_.holder_of(command.settings.holder) : known->settings().holder;
    settings.chosen.retention_is_declared = known != nullptr &&
                                            known->settings().chosen.retention_is_declared &&
                                            known->settings().retention_s == settings.retention_s;
    if (known != nullptr && answer.number != 0 && known->settings() == settings) {
        return mq::Fault::kNone;
    }
    if (command.expected != kAnyRevision && command.expected != answer.number) {
        return mq::Fault::kConflict;
    }
    if (known == nullptr && !queue_parts_.may_create_queue(settings.holder)) {
        return mq::Fault::kTooMany;
    }
    if (!enqueuer_.can_send_to_other_sets()) {
        return mq::Fault::kFull;
    }
    QueuePart& part = queue_parts_.find_or_create_part(name);
    broadcast_new_revision(part, std::move(settings));
    answer.number = part.definition.revision.number;
    return mq::Fault::kNone;
}

// Every set gets the declaration from its own leader, before what the rules put into the queue.
void QueueDefinitions::apply_rule_declaration(const QueueDeclare& command) {
    QueuePart& part = queue_parts_.find_or_create_part(command.queue);
    const bool is_empty = part.counts.messages == 0 && context_.layout.others().empty();
    store_self_computed_settings(part,
                                 context_.below_level_22()
                                     ? with_declared(part.settings(), command)
                                     : with_explicit_settings(part.settings(), command, is_empty));
}

void QueueDefinitions::remove_pre_level_22_default_limits() {
    for (auto& [name, part] : queue_parts_.by_name()) {
        if (mq::Settings settings = without_former_defaults(part.settings());
            settings != part.settings()) {
            store_self_computed_settings(part, std::move(settings));
        }
    }
}

void QueueDefinitions::store_self_computed_settings(QueuePart& part, mq::Settings settings) {
    const bool changes = settings != part.settings();
    if (context_.layout.owns(part.name) && (changes || part.definition.revision.number == 0)) {
        broadcast_new_revision(part, std::move(settings));
    } else if (changes) {
        store_definition(part, {part.definition.revision, std::move(settings)});
    }
}

void QueueDefinitions::broadcast_new_revision(QueuePart& part, mq::Settings settings) {
    const mq::Revision revision{context_.meta.next_id++, part.definition.revision.created_at,
                                context_.date()};
    store_definition(part, {revision, std::move(settings)});
    enqueuer_.send_to_other_sets({part.name, part.definition});
}

void QueueDefinitions::store_definition(QueuePart& part, mq::Defined definition) {
    queue_messages_.write_staged_block(part);
    part.definition = std::move(definition);
    queue_parts_.charge_to_its_tenant(part);
    put_row(context_.kv, key_of(Table::kDefinition, part.name), part.definition);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged) + part.name);
    // A retention or a timeout may be shorter now.
    if (part.counts.messages + part.counts.transactions != 0) {
        queue_parts_.schedule_step_at(part, context_.now());
    }
}

void QueueDefinitions::convert_legacy_queue(const Queue& queue) {
    QueuePart& part = queue_parts_.find_or_create_part(queue.name);
    part.storage_id = queue.id;
    part.newest_message_number = queue.tail;
    part.last_legacy_item_number = queue.messages == 0 ? 0 : queue.tail;
    part.counts.messages = queue.messages;
    part.counts.leased = queue.leased;
    part.counts.bytes = queue.bytes;
    part.counts.sent = queue.sent;
    part.counts.acknowledged = queue.acknowledged;
    part.counts.expired = queue.expired;
    part.counts.dead_lettered = queue.dead_lettered;
    store_definition(part, {part.definition.revision, with_declared({}, queue.declared)});
}

std::uint64_t QueueDefinitions::purge_messages(QueuePart& part) {
    queue_messages_.write_staged_blocks();
    mq::Counts& counts = part.counts;
    const std::uint64_t purged = counts.messages;
    if (purged + counts.kept != 0) {
        row_eraser_.schedule_erasure(std::exchange(part.storage_id, context_.meta.next_id++),
                                     part.name);
    }
    counts.purged += purged;
    context_.counters().queue.evicted += purged;
    counts.messages = counts.leased = counts.delayed = counts.behind = counts.bytes = 0;
    counts.kept = counts.kept_bytes = 0;
    part.last_converted_legacy_number = part.last_legacy_item_number = 0;
    queue_parts_.mark_changed(part);
    return purged;
}

mq::Fault QueueDefinitions::erase_queue_in_all_sets(std::string_view name) {
    if (!enqueuer_.can_send_to_other_sets()) {
        return mq::Fault::kFull;
    }
    enqueuer_.send_to_other_sets({name, mq::Delete{}});
    return erase_local_part(name);
}

mq::Fault QueueDefinitions::erase_local_part(std::string_view name) {
    QueuePart* part = queue_parts_.find_part(name);
    if (part == nullptr) {
        return mq::Fault::kNotFound;
    }
    purge_messages(*part);
    if (part->counts.transactions != 0) {
        row_eraser_.schedule_erasure(part->id);
    }
    queue_parts_.erase_part(*part);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged).append(name));
    return mq::Fault::kNone;
}

void QueueDefinitions::apply_split(QueuePart& part) {
    const bool child = context_.half.child;
    if (child ? context_.layout.owns(part.name) : !context_.is_ghost(part.name)) {
        preserve_uids_after_split(part);
        return;
    }
    context_.counters().queue.moved += part.counts.messages;
    if (part.counts.messages + part.counts.kept != 0) {
        row_eraser_.schedule_erasure(part.storage_id);
    }
    if (part.counts.transactions != 0) {
        row_eraser_.schedule_erasure(part.id);
    }
    queue_parts_.reset_part_to_empty(part);
    if (!child) {
        part.has_been_split = true;
        part.uid_origin_set = context_.layout.self();
        // its place in browsing left with the messages
        part.set_id_for_browse_order = context_.half.other;
        part.last_number_moved_by_split = part.newest_message_number;
    }
}

// The messages keep their uids and their places in browsing, though the set's id may be new.
void QueueDefinitions::preserve_uids_after_split(QueuePart& part) {
    const bool was_alone = context_.layout.others().size() == 1;  // a single set had no id
    if (part.has_been_split || !(was_alone || context_.half.child)) {
        return;
    }
    part.has_been_split = true;
    part.set_id_for_browse_order =
        context_.half.child ? context_.half.other : context_.layout.self();
    part.uid_origin_set = was_alone ? GroupId() : part.set_id_for_browse_order;
    queue_parts_.mark_changed(part);
}

}  // namespace causeway::state
