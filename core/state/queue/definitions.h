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
    // Effect: the settings that a rule file has are replaced, and the others stay.
    void declare(const QueueDeclare& command);
    // At the rise to kLevelOfWrittenAges. Effect: no queue has an age or a size that nobody wrote.
    void drop_former_defaults();
    // Effect: `definition` becomes the part's definition.
    void store(Part& part, mq::Defined definition);
    // Effect: a queue stored by a level below 3 becomes a Part. Its items are converted in steps.
    void adopt(const Queue& queue);

    std::uint64_t purge(Part& part);
    mq::Fault erase_everywhere(std::string_view name);
    mq::Fault erase(std::string_view name);
    // At a split, in both halves. Effect: the part is whole in the child if that is its home, and
    // else in the parent. The other half keeps the definition.
    void divide(Part& part);

private:
    void keep_whole(Part& part);
    // For a change that every set makes by itself. Only the home counts it as a revision.
    void take_everywhere(Part& part, mq::Settings settings);
    void revise(Part& part, mq::Settings settings);

    Context& context_;
    QueueParts& parts_;
    QueueMessages& messages_;
    Sending& sending_;
    Trash& trash_;
};

}  // namespace causeway::state
