// Sending in two phases (INV-one-decision). A prepared transaction reserves its space in the queue,
// so a commit is never refused because the queue is full. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/sending.h"

namespace causeway::state {

class Transactions {
public:
    Transactions(Context& context, QueueParts& parts, DueLists& due_lists, Sending& sending,
                 DedupWindow& decisions)
        : context_(context),
          parts_(parts),
          due_lists_(due_lists),
          sending_(sending),
          decisions_(decisions) {}

    mq::Fault prepare(std::string_view queue, const mq::Prepare& command);
    mq::Fault decide(Part& part, const mq::Decide& command, mq::Answer& answer);
    void take_checks(Part& part, const mq::TakeChecks& command, mq::Answer& answer);

    // Rolls back the transactions that have timed out, while `budget` is above 0.
    void run_due_work(Part& part, std::int64_t& budget);
    [[nodiscard]] SetMs next_due(const Part& part);

    void find(const Part& part, std::string_view id, mq::View& view);
    void list(const Part& part, const mq::Query& query, mq::View& view);

private:
    // Returns the number of the prepared transaction with this id; 0 if there is none.
    std::uint64_t number_of(const Part& part, std::string_view id);
    TransactionRow row_of(const Part& part, std::uint64_t number);
    // Stores the row with the time of its next check-back.
    void schedule(const Part& part, std::uint64_t number, TransactionRow& row);
    void end(Part& part, std::uint64_t number, mq::Decision decision);

    Context& context_;
    QueueParts& parts_;
    DueLists& due_lists_;
    Sending& sending_;
    DedupWindow& decisions_;  // DedupEntry::n holds the mq::Decision
};

}  // namespace causeway::state
