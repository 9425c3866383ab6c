// Answers the queries of core/queue/query.h, and changes nothing. Apply thread, between entries.
#pragma once

#include "core/state/queue/topics.h"
#include "core/state/queue/transactions.h"

namespace causeway::state {

class QueueReads {
public:
    QueueReads(QueueParts& parts, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
               Transactions& transactions, const FanOutTopics& topics)
        : queue_parts_(parts),
          due_lists_(due_lists),
          blocks_(blocks),
          queue_messages_(messages),
          transactions_(transactions),
          topics_(topics) {}

    // The times in the view are dates, except those that order the messages.
    mq::View answer_query(const mq::Query& query, const Calendar& calendar);

private:
    void list_queues(const mq::Query& query, mq::View& view);
    void list_topics(const mq::Query& query, mq::View& view) const;
    void count_older_messages(QueuePart& part, const mq::Query& query, const Calendar& calendar,
                              mq::View& view);
    void browse_messages(QueuePart& part, const mq::Query& query, const Calendar& calendar,
                         mq::View& view);
    // Returns false if the query does not ask for this message.
    bool add_message_to_view(const MessageRef& ref, const mq::Query& query,
                             const Calendar& calendar, mq::View& view);

    QueueParts& queue_parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& queue_messages_;
    Transactions& transactions_;
    const FanOutTopics& topics_;
};

}  // namespace causeway::state
