// Defines, purges, deletes and divides whole queues. A queue's home set decides on a definition,
// and peer channels bring the definitions to the other sets in that order. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/sending.h"
#include "core/state/queue/trash.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class QueueDefinitions {
public:
    QueueDefinitions(Context& context, QueueParts& parts, QueueMessages& messages,
                     Enqueuer& enqueuer, PurgedRowEraser& row_eraser)
        : context_(context),
          queue_parts_(parts),
          queue_messages_(messages),
          enqueuer_(enqueuer),
          row_eraser_(row_eraser) {}

    mq::Fault define_queue(std::string_view name, const mq::Define& command, mq::Answer& answer);
    // Replaces the settings that a rule file declares, and keeps the others.
    void apply_rule_declaration(const QueueDeclare& command);
    void remove_pre_level_22_default_limits();
    // Stores `definition` as the part's definition, and notifies the gateways.
    void store_definition(QueuePart& part, mq::Defined definition);
    // Converts a queue from below level 3 to a QueuePart. Later steps convert its items.
    void convert_legacy_queue(const Queue& queue);

    std::uint64_t purge_messages(QueuePart& part);
    mq::Fault erase_queue_in_all_sets(std::string_view name);
    mq::Fault erase_local_part(std::string_view name);
    // Runs in both halves of a split. The child keeps the messages if it is the queue's home, and
    // else the parent does. The other half keeps only the definition.
    void apply_split(QueuePart& part);

private:
    void preserve_uids_after_split(QueuePart& part);
    // Applies settings that every set computes by itself. Only the home counts a revision.
    void store_self_computed_settings(QueuePart& part, mq::Settings settings);
    void broadcast_new_revision(QueuePart& part, mq::Settings settings);

    Context& context_;
    QueueParts& queue_parts_;
    QueueMessages& queue_messages_;
    Enqueuer& enqueuer_;
    PurgedRowEraser& row_eraser_;
};

}  // namespace causeway::state
