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

// A declaration changes only what it writes. But a retention goes with the line that wrote it, so
// that a rollback of the rules ends the deleting. `is_empty`: no set has a message of the queue.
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

mq::Fault Definitions::define(std::string_view name, const mq::Define& command,
                              mq::Answer& answer) {
    const std::string& dead_letter = command.settings.dead_letter;
    if (dead_letter == name || (!dead_letter.empty() && !is_queue_name(dead_letter))) {
        return mq::Fault::kInvalid;
    }
    const Part* known = parts_.find(name);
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
    if (known == nullptr && !parts_.has_capacity(settings.holder)) {
        return mq::Fault::kTooMany;
    }
    if (!sending_.can_broadcast()) {
        return mq::Fault::kFull;
    }
    Part& part = parts_.open(name);
    revise(part, std::move(settings));
    answer.number = part.definition.revision.number;
    return mq::Fault::kNone;
}

// Every set gets the declaration from its own leader, before what the rules put into the queue.
void Definitions::declare(const QueueDeclare& command) {
    Part& part = parts_.open(command.queue);
    const bool is_empty = part.counts.messages == 0 && context_.layout.others().empty();
    adopt_settings(part, context_.below_level_22()
                             ? with_declared(part.settings(), command)
                             : with_explicit_settings(part.settings(), command, is_empty));
}

void Definitions::drop_former_defaults() {
    for (auto& [name, part] : parts_.all()) {
        if (mq::Settings settings = without_former_defaults(part.settings());
            settings != part.settings()) {
            adopt_settings(part, std::move(settings));
        }
    }
}

void Definitions::adopt_settings(Part& part, mq::Settings settings) {
    const bool changes = settings != part.settings();
    if (context_.layout.owns(part.name) && (changes || part.definition.revision.number == 0)) {
        revise(part, std::move(settings));
    } else if (changes) {
        store(part, {part.definition.revision, std::move(settings)});
    }
}

void Definitions::revise(Part& part, mq::Settings settings) {
    const mq::Revision revision{context_.meta.next_id++, part.definition.revision.created_at,
                                context_.date()};
    store(part, {revision, std::move(settings)});
    sending_.broadcast({part.name, part.definition});
}

void Definitions::store(Part& part, mq::Defined definition) {
    messages_.seal_block(part);
    part.definition = std::move(definition);
    parts_.add_to_ledger(part);
    put_row(context_.kv, key_of(Table::kDefinition, part.name), part.definition);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged) + part.name);
    // A retention or a timeout may be shorter now.
    if (part.counts.messages + part.counts.transactions != 0) {
        parts_.wake_at(part, context_.now());
    }
}

void Definitions::convert_legacy(const Queue& queue) {
    Part& part = parts_.open(queue.name);
    part.storage = queue.id;
    part.tail = queue.tail;
    part.legacy_upto = queue.messages == 0 ? 0 : queue.tail;
    part.counts.messages = queue.messages;
    part.counts.leased = queue.leased;
    part.counts.bytes = queue.bytes;
    part.counts.sent = queue.sent;
    part.counts.acknowledged = queue.acknowledged;
    part.counts.expired = queue.expired;
    part.counts.dead_lettered = queue.dead_lettered;
    store(part, {part.definition.revision, with_declared({}, queue.declared)});
}

std::uint64_t Definitions::purge(Part& part) {
    messages_.seal_blocks();
    mq::Counts& counts = part.counts;
    const std::uint64_t purged = counts.messages;
    if (purged + counts.kept != 0) {
        trash_.add(std::exchange(part.storage, context_.meta.next_id++), part.name);
    }
    counts.purged += purged;
    context_.counters().queue.evicted += purged;
    counts.messages = counts.leased = counts.delayed = counts.behind = counts.bytes = 0;
    counts.kept = counts.kept_bytes = 0;
    part.converted_upto = part.legacy_upto = 0;
    parts_.mark_dirty(part);
    return purged;
}

mq::Fault Definitions::erase_everywhere(std::string_view name) {
    if (!sending_.can_broadcast()) {
        return mq::Fault::kFull;
    }
    sending_.broadcast({name, mq::Delete{}});
    return erase(name);
}

mq::Fault Definitions::erase(std::string_view name) {
    Part* part = parts_.find(name);
    if (part == nullptr) {
        return mq::Fault::kNotFound;
    }
    purge(*part);
    if (part->counts.transactions != 0) {
        trash_.add(part->id);
    }
    parts_.erase(*part);
    context_.out->changed_records.push_back(std::string(mq::kQueueChanged).append(name));
    return mq::Fault::kNone;
}

void Definitions::apply_split(Part& part) {
    const bool child = context_.half.child;
    if (child ? context_.layout.owns(part.name) : !context_.is_ghost(part.name)) {
        keep_after_split(part);
        return;
    }
    context_.counters().queue.moved += part.counts.messages;
    if (part.counts.messages + part.counts.kept != 0) {
        trash_.add(part.storage);
    }
    if (part.counts.transactions != 0) {
        trash_.add(part.id);
    }
    parts_.reset_part(part);
    if (!child) {
        part.divided = true;
        part.origin = context_.layout.self();
        part.rank = context_.half.other;  // its old rank left with the messages
        part.moved_upto = part.tail;
    }
}

// The messages keep their uids and their places in browsing, though the set's id may be new.
void Definitions::keep_after_split(Part& part) {
    const bool was_alone = context_.layout.others().size() == 1;  // a single set had no id
    if (part.divided || !(was_alone || context_.half.child)) {
        return;
    }
    part.divided = true;
    part.rank = context_.half.child ? context_.half.other : context_.layout.self();
    part.origin = was_alone ? GroupId() : part.rank;
    parts_.mark_dirty(part);
}

}  // namespace causeway::state
