// Defines, purges, deletes and divides whole queues. A queue's home set decides on a definition,
// and peer channels bring the definitions to the other sets in that order. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/sending.h"
#include "core/state/queue/trash.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Definitions {
public:
    Definitions(Context& context, QueueParts& parts, QueueMessages& messages, Sending& sending,
                Trash& trash)
        : context_(context), parts_(parts), messages_(messages), sending_(sending), trash_(trash) {}

    mq::Fault define(std::string_view name, const mq::Define& command, mq::Answer& answer);
    // Replaces the settings that a rule file declares, and keeps the others.
    void declare(const QueueDeclare& command);
    // Removes the ages and sizes that nobody chose from all queues, on reaching level 22.
    void drop_former_defaults();
    // Stores `definition` as the part's definition, and notifies the gateways.
    void store(Part& part, mq::Defined definition);
    // Converts a queue from below level 3 to a Part. Later steps convert its items.
    void convert_legacy(const Queue& queue);

    std::uint64_t purge(Part& part);
    mq::Fault erase_everywhere(std::string_view name);
    mq::Fault erase(std::string_view name);
    // Runs in both halves of a split. The child keeps the messages if it is the queue's home, and
    // else the parent does. The other half keeps only the definition.
    void apply_split(Part& part);

private:
    void keep_after_split(Part& part);
    // Applies settings that every set computes by itself. Only the home counts a revision.
    void adopt_settings(Part& part, mq::Settings settings);
    void revise(Part& part, mq::Settings settings);

    Context& context_;
    QueueParts& parts_;
    QueueMessages& messages_;
    Sending& sending_;
    Trash& trash_;
};

}  // namespace causeway::state
