// Answers to core/queue/query.h. They change nothing. Apply thread only, between entries.
#pragma once

#include "core/state/queue/topics.h"
#include "core/state/queue/transactions.h"

namespace causeway::state {

class QueueReads {
public:
    QueueReads(QueueParts& parts, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
               Transactions& transactions, const Topics& topics)
        : parts_(parts),
          due_lists_(due_lists),
          blocks_(blocks),
          messages_(messages),
          transactions_(transactions),
          topics_(topics) {}

    // The times in the view are dates, except those that order the messages.
    mq::View read(const mq::Query& query, const Calendar& calendar);

private:
    void list_queues(const mq::Query& query, mq::View& view);
    void list_topics(const mq::Query& query, mq::View& view) const;
    void count_older(Part& part, const mq::Query& query, const Calendar& calendar, mq::View& view);
    void browse(Part& part, const mq::Query& query, const Calendar& calendar, mq::View& view);
    // Returns false if the query does not ask for this message.
    bool show(const MessageRef& place, const mq::Query& query, const Calendar& calendar,
              mq::View& view);

    QueueParts& parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
    Transactions& transactions_;
    const Topics& topics_;
};

}  // namespace causeway::state
