#include "core/state/queue/transactions.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/queue/steps.h"
#include "core/trace/context.h"

namespace causeway::state {
namespace {

// Returns the body without its trace context, which differs between repeats of one request.
std::string without_trace(std::string_view body) {
    const BodyView parts = parse_body(body);
    return make_body(trace::without_carried(parts.properties), parts.payload);
}

bool is_commit(const DedupEntry& decided) {
    return decided.message_number == static_cast<std::uint64_t>(mq::Decision::kCommitted);
}

mq::Fault fault_of(const DedupEntry& decided) {
    return is_commit(decided) ? mq::Fault::kCommitted : mq::Fault::kRolledBack;
}

mq::Transaction with_dates(mq::Transaction transaction, const Calendar& calendar) {
    transaction.prepared_at = calendar.date(transaction.prepared_at);
    transaction.check_at = calendar.date(transaction.check_at);
    return transaction;
}

}  // namespace

std::uint64_t Transactions::prepared_number_of(const QueuePart& part, std::string_view id) {
    std::uint64_t number = 0;
    get_row(context_.kv, key_of(Table::kTransactionId, part.id, id), number);
    return number;
}

TransactionRow Transactions::load_prepared(const QueuePart& part, std::uint64_t number) {
    TransactionRow row;
    CW_CHECK(get_row(context_.kv, key_of(Table::kTransaction, part.id, number), row));
    return row;
}

void Transactions::store_with_next_check_back(const QueuePart& part, std::uint64_t number,
                                              TransactionRow& row) {
    const mq::Settings& settings = part.settings();
    mq::Transaction& transaction = row.transaction;
    transaction.check_at = 0;
    if (settings.checks_max == 0 || transaction.checks < settings.checks_max) {
        transaction.check_at = context_.now() + ms_of(std::max(settings.check_after_s, 1U));
        due_lists_.add_row(part.id, DueList::kCheckBacks, {transaction.check_at, number});
    }
    put_row(context_.kv, key_of(Table::kTransaction, part.id, number), row);
}

mq::Fault Transactions::prepare_transaction(std::string_view queue, const mq::Prepare& command) {
    if (command.transaction.empty() || command.messages.empty()) {
        return mq::Fault::kInvalid;
    }
    TransactionRow row;
    for (const mq::Message& message : command.messages) {
        const std::uint64_t seed = hash64(message.key, row.content_hash);
        row.content_hash = context_.below_level_5() ? hash64(message.body, seed)
                                                    : hash64(without_trace(message.body), seed);
    }
    if (const QueuePart* found = queue_parts_.find_part(queue)) {
        if (const auto decided = recent_decisions_by_id_.find_id(found->id, command.transaction);
            decided && !CAUSEWAY_BUG(kForgetDecision)) {
            return fault_of(*decided);
        }
        if (const std::uint64_t known = prepared_number_of(*found, command.transaction)) {
            return load_prepared(*found, known).content_hash == row.content_hash
                       ? mq::Fault::kNone
                       : mq::Fault::kConflict;
        }
        if (!recent_decisions_by_id_.fits_tenant_budget(DedupWindow::Scope::of(*found),
                                                        command.transaction)) {
            return mq::Fault::kFull;
        }
    } else if (!recent_decisions_by_id_.fits_tenant_budget(
                   {0, context_.holder_of(command.holder), queue}, command.transaction)) {
        return mq::Fault::kFull;
    }
    Enqueuer::SendVolume amount;
    std::string messages;
    for (const mq::Message& message : command.messages) {
        if (const auto fault = enqueuer_.check_send_limits(queue, message, amount, command.holder);
            fault != mq::Fault::kNone) {
            return fault;
        }
        RowCodec<StoredMessage>::write(StoredMessage{message}, messages);
    }
    QueuePart& part = queue_parts_.find_or_create_part(queue, command.holder);
    row.transaction.id = command.transaction;
    row.transaction.prepared_at = context_.now();
    row.transaction.messages = amount.messages;
    row.transaction.bytes = amount.bytes;
    row.transaction.key = command.messages.front().key.substr(0, mq::kIdBytesMax);
    const std::uint64_t number = context_.meta.next_id++;
    context_.kv.put(key_of(Table::kPrepared, part.id, number), messages);
    put_row(context_.kv, key_of(Table::kTransactionId, part.id, command.transaction), number);
    due_lists_.add_row(part.id, DueList::kPrepared, {context_.now(), number});
    store_with_next_check_back(part, number, row);
    ++part.counts.transactions;
    part.counts.prepared += amount.messages;
    part.counts.prepared_bytes += amount.bytes;
    queue_parts_.mark_changed(part);
    queue_parts_.schedule_step_at(part, next_timeout_at(part));
    if (due_lists_.first_row(part.id, DueList::kCheckBacks).n == number) {
        context_.out->ready_queues.push_back(std::string(mq::kChecksOf) + part.name);
    }
    return mq::Fault::kNone;
}

mq::Fault Transactions::commit_or_roll_back(QueuePart& part, const mq::Decide& command,
                                            mq::Answer& answer) {
    const auto decision = command.commit ? mq::Decision::kCommitted : mq::Decision::kRolledBack;
    const std::uint64_t number = prepared_number_of(part, command.transaction);
    if (number == 0) {
        if (const auto decided = recent_decisions_by_id_.find_id(part.id, command.transaction)) {
            return is_commit(*decided) == command.commit ? mq::Fault::kNone : fault_of(*decided);
        }
        if (command.commit) {
            return mq::Fault::kNoTransaction;
        }
        const auto scope = DedupWindow::Scope::of(part);
        if (!recent_decisions_by_id_.fits_tenant_budget(scope, command.transaction)) {
            return mq::Fault::kFull;
        }
        recent_decisions_by_id_.remember_id(scope, command.transaction,
                                            static_cast<std::uint64_t>(decision), 0);
        return mq::Fault::kNone;
    }
    std::string messages;
    CW_CHECK(!command.commit ||
             context_.kv.get(key_of(Table::kPrepared, part.id, number), messages));
    for (ByteReader in(messages); !in.at_end();) {
        StoredMessage stored;
        CW_CHECK(RowCodec<StoredMessage>::read(in, stored));
        answer.outcomes.push_back(enqueuer_.store_or_forward(part.name, stored));
    }
    end_transaction(part, number, decision);
    return mq::Fault::kNone;
}

void Transactions::end_transaction(QueuePart& part, std::uint64_t number, mq::Decision decision) {
    const mq::Transaction transaction = load_prepared(part, number).transaction;
    if (decision == mq::Decision::kRolledBack) {
        steps::trace_rolled_back(context_, part, number);
    }
    context_.kv.erase(key_of(Table::kTransaction, part.id, number));
    context_.kv.erase(key_of(Table::kTransactionId, part.id, transaction.id));
    context_.kv.erase_large(key_of(Table::kPrepared, part.id, number), transaction.bytes);
    due_lists_.erase_row(part.id, DueList::kPrepared, {transaction.prepared_at, number});
    if (transaction.check_at != 0) {
        due_lists_.erase_row(part.id, DueList::kCheckBacks, {transaction.check_at, number});
    }
    recent_decisions_by_id_.remember_id(DedupWindow::Scope::of(part), transaction.id,
                                        static_cast<std::uint64_t>(decision), 0);
    --part.counts.transactions;
    part.counts.prepared -= transaction.messages;
    part.counts.prepared_bytes -= transaction.bytes;
    queue_parts_.mark_changed(part);
}

void Transactions::take_due_check_backs(QueuePart& part, const mq::TakeChecks& command,
                                        mq::Answer& answer) {
    const std::size_t max = std::clamp(command.max, 1U, mq::kReceiveMax);
    for (DueLists::Row next; (next = due_lists_.first_row(part.id, DueList::kCheckBacks)).n != 0;) {
        if (next.at > context_.now() || answer.transactions.size() == max) {
            answer.more = next.at <= context_.now();
            answer.due_in_ms = answer.more ? 1 : next.at - context_.now();
            return;
        }
        due_lists_.erase_row(part.id, DueList::kCheckBacks, next);
        TransactionRow row = load_prepared(part, next.n);
        ++row.transaction.checks;
        store_with_next_check_back(part, next.n, row);
        answer.transactions.push_back(with_dates(std::move(row.transaction), context_.calendar()));
    }
}

SetMs Transactions::next_timeout_at(const QueuePart& part) {
    const std::uint32_t timeout_s = part.settings().transaction_timeout_s;
    if (timeout_s == 0 || part.counts.transactions == 0) {
        return 0;
    }
    const SetMs prepared_at = due_lists_.first_row(part.id, DueList::kPrepared).at;
    return context_.calendar().end_of(prepared_at, prepared_at + ms_of(timeout_s));
}

void Transactions::roll_back_timed_out(QueuePart& part, std::int64_t& budget) {
    constexpr std::int64_t kCost = 8;
    for (; budget > 0 && next_timeout_at(part) != 0 && next_timeout_at(part) <= context_.now();
         budget -= kCost) {
        end_transaction(part, due_lists_.first_row(part.id, DueList::kPrepared).n,
                        mq::Decision::kRolledBack);
    }
}

void Transactions::add_transaction_to_view(const QueuePart& part, std::string_view id,
                                           mq::View& view) {
    if (const std::uint64_t number = prepared_number_of(part, id)) {
        view.transactions.push_back(
            with_dates(load_prepared(part, number).transaction, context_.calendar()));
    } else if (const auto decided = recent_decisions_by_id_.find_id(part.id, id)) {
        mq::Transaction& transaction = view.transactions.emplace_back();
        transaction.id = id;
        transaction.decision = static_cast<mq::Decision>(decided->message_number);
    } else {
        view.fault = mq::Fault::kNoTransaction;
    }
}

void Transactions::list_transactions(const QueuePart& part, const mq::Query& query,
                                     mq::View& view) {
    const std::size_t max = std::clamp(query.max, 1U, mq::kReceiveMax);
    for (const DueLists::Row& row : due_lists_.rows_after(
             part.id, DueList::kPrepared, {query.cursor.at, query.cursor.n}, max + 1)) {
        view.more = view.transactions.size() == max;
        if (!view.more) {
            view.transactions.push_back(
                with_dates(load_prepared(part, row.n).transaction, context_.calendar()));
            view.cursor = {row.at, row.n};
        }
    }
}

}  // namespace causeway::state
