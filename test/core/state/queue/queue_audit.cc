#include "test/core/state/queue/queue_audit.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/state/queue/blocks.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using mq::Standing;

class QueueAuditor {
public:
    explicit QueueAuditor(Kv& kv) : kv_(kv) {}

    QueueTables run() {
        each(key_of(Table::kTrash), [&](auto key, auto) { found_.trash.insert(number(key, 0)); });
        for (const std::uint64_t owner : found_.trash) {
            each(key_of(Table::kBlock, owner), [&](auto, auto row) { messages_in(row); });
        }
        each(key_of(Table::kPart), [&](auto key, auto row) { check_part(key.substr(1), row); });
        part_.name = "all";
        for (const auto& [id, users] : users_) {
            need(expect<std::uint64_t>(key_of(Table::kBodyUsers, id)) == users, "users of a body");
            expected_.insert(key_of(Table::kSharedBody, id));
        }
        each(key_of(Table::kTopic),
             [&](auto key, auto) { expected_.insert(key_of(Table::kTopicCounts, key.substr(1))); });
        check_recollections(Table::kDeduplication);
        check_recollections(Table::kDecision);
        check_rows();
        return std::move(found_);
    }

private:
    struct Line {
        std::uint64_t out = 0;
        std::uint64_t ahead = 0;
        std::vector<std::uint64_t> leased;
        std::vector<std::uint64_t> behind;
    };

    static std::uint64_t number(std::string_view key, std::size_t index) {
        return ByteReader(key.substr(1 + 8 * index)).key_u64();
    }
    static std::string with(std::string key, std::uint64_t n) {
        ByteWriter(key).key_u64(n);
        return key;
    }
    void each(const std::string& prefix,
              absl::FunctionRef<void(std::string_view, std::string_view)> visit) {
        kv_.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
            visit(key, row);
            return true;
        });
    }
    void need(bool holds, std::string_view what) {
        if (!holds) {
            found_.faults.append("queue ").append(part_.name).append(": ").append(what) += '\n';
        }
    }
    template <typename Row>
    Row expect(const std::string& key) {
        Row row{};
        get_row(kv_, key, row);
        expected_.insert(key);
        return row;
    }
    void expect_in(std::uint64_t owner, DueList lane, SetMs at, std::uint64_t n) {
        expected_.insert(
            with(with(key_of(Table::kDueList, owner, static_cast<std::uint64_t>(lane)), at), n));
    }
    void need_timer(SetMs at) { due_ = earlier(due_, at); }

    std::vector<StoredMessage> messages_in(std::string_view row) {
        std::vector<StoredMessage> all;
        ByteReader in(row);
        for (in.varint(); !in.at_end();) {
            need(RowCodec<StoredMessage>::read(in, all.emplace_back()), "a block does not decode");
            if (all.back().shared_body_id != 0) {
                ++users_[all.back().shared_body_id];
            }
        }
        return all;
    }

    void check_part(std::string_view name, std::string_view bytes) {
        part_ = {};
        counted_ = {};
        lines_.clear();
        due_ = last_ = 0;
        part_.name = name;
        need(read_row<QueuePartRow>(bytes, part_), "its row does not decode");
        part_.definition = expect<mq::Defined>(key_of(Table::kDefinition, name));
        if (get_row(kv_, key_of(Table::kJobs, name), part_.jobs_row)) {
            expected_.insert(key_of(Table::kJobs, name));
            need_timer(part_.jobs_row.jobs.back().active()
                           ? part_.jobs_row.rate_allows_next_message_at_us / 1000
                           : 0);
        }
        each(key_of(Table::kBlock, part_.storage_id),
             [&](auto key, auto row) { check_block(key, row); });
        found_.messages += counted_.messages;
        found_.hidden += counted_.leased + counted_.delayed;
        each(key_of(Table::kItem, part_.storage_id),
             [&](auto key, auto row) { check_item(key, row); });
        each(key_of(Table::kTransaction, part_.id),
             [&](auto key, auto) { check_transaction(key); });
        check_lines();
        check_counts();
        Meta meta;
        std::string record;
        need(kv_.get(key_of(Table::kMeta), record) && decode(record, meta), "the set has no time");
        const SetMs due = std::max(meta.calendar.end_of(0, due_), meta.time);
        need(due_ == 0 || (part_.next_work_due_at != 0 && part_.next_work_due_at <= due),
             "something is due before its timer");
    }

    void check_block(std::string_view key, std::string_view row) {
        expected_.emplace(key);
        const std::vector<StoredMessage> messages = messages_in(row);
        const std::uint64_t first = number(key, 1) + 1 - messages.size();
        need(first > last_ && messages.size() <= kBlockMessagesMax, "the numbers of a block");
        last_ = number(key, 1);
        need(last_ <= part_.newest_message_number, "a block behind the tail");
        DeliveryStatesRow marks;
        if (get_row(kv_, key_of(Table::kMarks, part_.storage_id, last_), marks)) {
            expected_.insert(key_of(Table::kMarks, part_.storage_id, last_));
            need(marks.delivery_states.size() == messages.size(), "the number of marks");
        }
        marks.delivery_states.resize(messages.size());
        const SetMs sent_at = ByteReader(row).varint();
        SetMs due = 0;
        bool needed = false;
        for (std::size_t i = 0; i < messages.size(); ++i) {
            const DeliveryState& mark = marks.delivery_states[i];
            if (mark.is_unacknowledged()) {
                check_message(first + i, sent_at, messages[i], mark);
            } else if (mark.standing == Standing::kKept) {
                ++counted_.kept;
                counted_.kept_bytes += messages[i].bytes();
                expect_in(part_.storage_id, DueList::kKeptForRewind, sent_at, last_);
            } else {
                continue;
            }
            needed = true;
            if (mark.standing != Standing::kReady && mark.standing != Standing::kBehind) {
                due = earlier(due, mark.lease_delay_or_keep_ends_at);
            }
        }
        need(needed, "a block of which all is gone");
        if (due != 0) {
            expect_in(part_.storage_id, DueList::kDue, due, last_);
            need_timer(due);
        }
    }

    void check_message(std::uint64_t n, SetMs sent_at, const StoredMessage& stored,
                       const DeliveryState& mark) {
        ++counted_.messages;
        counted_.bytes += stored.bytes();
        counted_.leased += mark.standing == Standing::kLeased ? 1 : 0;
        counted_.delayed += mark.standing == Standing::kDelayed ? 1 : 0;
        expect_in(part_.storage_id, DueList::kUnacknowledged, sent_at, last_);
        if (part_.settings().retention_s != 0) {
            need_timer(sent_at + ms_of(part_.settings().retention_s));
        }
        need(mark.lease_number == 0 || leases_.insert(mark.lease_number).second,
             "INV-one-lease: a number twice");
        if (mark.has_attempt_history) {
            expected_.insert(key_of(Table::kAttempts, part_.storage_id, n));
        }
        if (mark.has_leased_key_successors) {
            need(std::exchange(lines_[hash64(stored.message.key)].ahead, n) == 0, "two are ahead");
        }
        if (mark.standing == Standing::kReady && mark.has_leased_key_successors) {
            expect_in(part_.storage_id, DueList::kReadyWithLeasedSuccessors, 0, last_);
        } else if (mark.standing == Standing::kReady) {
            const std::string consumer = mark.is_reserved_for_consumer ? mark.consumer : "";
            expect_in(part_.storage_id, ready_list(consumer, {}), 0, last_);
            for (ByteReader tags(stored.message.tags); !tags.at_end();) {
                expect_in(part_.storage_id, ready_list(consumer, tags.string()), 0, last_);
            }
        }
        if (mark.standing == Standing::kBehind) {
            ++counted_.behind;
            lines_[hash64(stored.message.key)].behind.push_back(n);
        } else if (mark.is_ordered_by_key) {
            Line& line = lines_[hash64(stored.message.key)];
            ++line.out;
            if (mark.standing == Standing::kLeased) {
                line.leased.push_back(n);
            }
            need(line.behind.empty() || mark.standing == Standing::kLeased ||
                     part_.counts.rewound != 0,
                 "INV-key-order: a message is before an older one");
        }
    }

    void check_lines() {
        for (const auto& [hash, line] : lines_) {
            const std::string key = key_of(Table::kKey, part_.storage_id, hash);
            const auto row = expect<OrderingKeyRow>(key);
            need(row.unblocked_message_count == line.out &&
                     row.blocked_message_count == line.behind.size(),
                 "the counts of a key");
            need(row.requeued_predecessor_number == line.ahead &&
                     std::includes(line.leased.begin(), line.leased.end(),
                                   row.leased_successor_numbers.begin(),
                                   row.leased_successor_numbers.end()),
                 "the run of a key");
            const bool passes =
                row.requeued_predecessor_number != 0 &&
                row.leased_successor_numbers.size() + 1 == line.out &&
                row.requeued_predecessor_number < row.leased_successor_numbers.at(0);
            need(line.out == 1 || (line.out > 1 && (passes || line.leased.size() == line.out)),
                 "INV-key-order: neither one message nor one run is out");
            for (const std::uint64_t n : line.behind) {
                need(row.first_blocked_number <= n, "a message before the beginning of its line");
                expected_.insert(with(key, n));
            }
        }
    }

    void check_item(std::string_view key, std::string_view row) {
        Item item;
        need(decode(row, item) && number(key, 1) > part_.last_converted_legacy_number &&
                 number(key, 1) <= part_.last_legacy_item_number,
             "an item that will not become a block");
        ++counted_.messages;
        counted_.bytes += item.bytes();
        counted_.leased += item.visible_at != 0 ? 1 : 0;
        need_timer(item.sent_at);
    }

    void check_transaction(std::string_view key) {
        const mq::Transaction one = expect<TransactionRow>(std::string(key)).transaction;
        const std::uint64_t n = number(key, 1);
        ++counted_.transactions;
        counted_.prepared += one.messages;
        counted_.prepared_bytes += one.bytes;
        need(expect<std::uint64_t>(key_of(Table::kTransactionId, part_.id, one.id)) == n,
             "the id of a transaction");
        expected_.insert(key_of(Table::kPrepared, part_.id, n));
        expect_in(part_.id, DueList::kPrepared, one.prepared_at, n);
        if (one.check_at != 0) {
            expect_in(part_.id, DueList::kCheckBacks, one.check_at, n);
        }
        if (part_.settings().transaction_timeout_s != 0) {
            need_timer(one.prepared_at + ms_of(part_.settings().transaction_timeout_s));
        }
    }

    void check_counts() {
        const mq::Counts& c = part_.counts;
        need(c.messages == counted_.messages && c.bytes == counted_.bytes, "the count of messages");
        need(c.leased == counted_.leased && c.delayed == counted_.delayed &&
                 c.behind == counted_.behind,
             "the counts of what is not ready");
        need(c.kept == counted_.kept && c.kept_bytes == counted_.kept_bytes,
             "the count of kept ones");
        need(c.transactions == counted_.transactions && c.prepared == counted_.prepared &&
                 c.prepared_bytes == counted_.prepared_bytes,
             "the counts of transactions");
        need(c.sent + c.rewound ==
                 c.messages + c.acknowledged + c.expired + c.dead_lettered + c.redriven + c.purged,
             "what came is not what is there and what went");
    }

    void check_recollections(Table table) {
        std::string split;
        const bool has_split = kv_.get(key_of(Table::kSplit), split);
        DedupArrivalNumbers range;
        get_row(kv_, key_of(table), range);
        need((range.first_number == range.end_number) == (range.next_erasure_at == 0),
             "the timer of remembered ids");
        std::set<std::string, std::less<>> listed;
        std::map<std::string, std::uint64_t> bytes;  // by scope
        each(key_of(table, "n"), [&](std::string_view key, std::string_view row) {
            const std::uint64_t n = number(key.substr(1), 0);
            need(has_split ? n >= range.first_number : n == range.first_number,
                 "a gap among remembered ids");
            range.first_number = n + 1;
            ByteReader in(row);
            in.varint();
            listed.emplace(in.rest());
            bytes[std::string(in.rest().substr(2, 8))] += 64 + 2 * (in.rest().size() - 10);
        });
        need(has_split ? range.first_number <= range.end_number
                       : range.first_number == range.end_number,
             "the number of remembered ids");
        each(key_of(table, "i"),
             [&](auto key, auto) { need(listed.contains(key), "an id stays for ever"); });
        each(key_of(table, "t"), [&](std::string_view key, std::string_view row) {
            DedupScopeBytes tally;
            need(read_row(row, tally) && tally.bytes != 0 &&
                     tally.bytes <= bytes[std::string(key.substr(2))],
                 "an owner is charged for ids that are forgotten");
        });
    }

    void check_rows() {
        const auto compare = [&](Table table, bool owned) {
            each(key_of(table), [&](std::string_view key, std::string_view) {
                if (expected_.erase(std::string(key)) == 0 &&
                    !(owned && found_.trash.contains(number(key, 0)))) {
                    need(false, "a row is left over in table " + key_of(table));
                }
            });
        };
        for (const Table table :
             {Table::kBlock, Table::kMarks, Table::kAttempts, Table::kDueList, Table::kKey,
              Table::kTransaction, Table::kPrepared, Table::kTransactionId}) {
            compare(table, true);
        }
        for (const Table table : {Table::kDefinition, Table::kJobs, Table::kSharedBody,
                                  Table::kBodyUsers, Table::kTopicCounts}) {
            compare(table, false);
        }
        for (const std::string& key : expected_) {
            need(false, "a row is missing in table " + key.substr(0, 1));
        }
    }

    Kv& kv_;
    QueueTables found_;
    std::set<std::string> expected_;
    std::map<std::uint64_t, std::uint64_t> users_;  // by shared body
    std::set<std::uint64_t> leases_;
    // Of the part at hand.
    QueuePart part_;
    mq::Counts counted_;
    std::map<std::uint64_t, Line> lines_;
    SetMs due_ = 0;
    std::uint64_t last_ = 0;  // of the block at hand
};

}  // namespace

QueueTables audit_queues(Kv& kv) { return QueueAuditor(kv).run(); }

}  // namespace causeway::state
