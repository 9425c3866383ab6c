// Sends in two phases (INV-one-decision). A prepared transaction reserves its space in the queue,
// so a commit is never refused because the queue is full. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/sending.h"

namespace causeway::state {

class Transactions {
public:
    Transactions(Context& context, QueueParts& parts, DueLists& due_lists, Enqueuer& enqueuer,
                 DedupWindow& decisions)
        : context_(context),
          queue_parts_(parts),
          due_lists_(due_lists),
          enqueuer_(enqueuer),
          recent_decisions_by_id_(decisions) {}

    mq::Fault prepare_transaction(std::string_view queue, const mq::Prepare& command);
    mq::Fault commit_or_roll_back(QueuePart& part, const mq::Decide& command, mq::Answer& answer);
    void take_due_check_backs(QueuePart& part, const mq::TakeChecks& command, mq::Answer& answer);

    // Rolls back the transactions that have timed out, while `budget` is above 0.
    void roll_back_timed_out(QueuePart& part, std::int64_t& budget);
    [[nodiscard]] SetMs next_timeout_at(const QueuePart& part);

    void add_transaction_to_view(const QueuePart& part, std::string_view id, mq::View& view);
    void list_transactions(const QueuePart& part, const mq::Query& query, mq::View& view);

private:
    // Returns the number of the prepared transaction with this id; 0 if there is none.
    std::uint64_t prepared_number_of(const QueuePart& part, std::string_view id);
    TransactionRow load_prepared(const QueuePart& part, std::uint64_t number);
    void store_with_next_check_back(const QueuePart& part, std::uint64_t number,
                                    TransactionRow& row);
    void end_transaction(QueuePart& part, std::uint64_t number, mq::Decision decision);

    Context& context_;
    QueueParts& queue_parts_;
    DueLists& due_lists_;
    Enqueuer& enqueuer_;
    // DedupEntry::message_number holds the mq::Decision.
    DedupWindow& recent_decisions_by_id_;
};

}  // namespace causeway::state
