// Named queues of a set with a row for each item (item.h): the outbox of each sink, the set's
// stream to itself, and below level 3 operator queues. From then on core/state/queue has those.
//
// An operator queue is received with a visibility timeout: a received item is leased until then and
// comes back unless it is acknowledged with the receipt of that very lease. Fresh items come in
// order behind `cursor`; leased and delayed ones wait in the due table by the time they become
// visible, so memory does not grow with the number of messages. An outbox and the self stream are
// read in order by the leader and taken out when done.
//
// At a split an outbox stays with the parent. The child's is held back until the parent has ended
// what it had then, or lets it be overtaken, so that a sink gets the deliveries of one key in
// order.
//
// Not safe for concurrent use: apply thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include "core/state/table/due.h"
#include "core/state/table/item.h"
#include "core/state/table/delivery_size_cache.h"

namespace causeway::state {

enum class QueueKind : char { kOperator = 'q', kOutbox = 'o', kSelf = 's' };

class Peers;

// A set that waits for what an outbox held at their split, or when this set spread a prefix.
struct OutboxHeir {
    GroupId set;
    std::uint64_t upto = 0;
    std::uint64_t left = 0;  // items up to that number
};

struct Queue {
    std::uint64_t id = 0;
    QueueKind kind{};
    std::string name;
    std::uint64_t tail = 0;    // number of the newest item
    std::uint64_t cursor = 0;  // items up to here were received, or are delayed
    std::uint64_t messages = 0;
    std::uint64_t leased = 0;  // leased or delayed
    std::uint64_t bytes = 0;
    std::uint64_t sent = 0;
    std::uint64_t acknowledged = 0;
    std::uint64_t expired = 0;
    std::uint64_t dead_lettered = 0;
    // Declared; else the set's defaults.
    struct {
        std::uint64_t messages_max = 0;
        std::uint64_t bytes_max = 0;
        std::uint32_t visibility_timeout_s = 30;
        std::uint32_t retention_s = 0;  // of an outbox: Outboxes::set_parking_age()
        std::uint32_t receive_count_max = 0;
        std::string dead_letter;
    } declared{};
    SetMs timer_at = 0;  // of the retention; 0: not armed
    GroupId awaits{};    // an outbox is not read before this set's kOutboxClear; 0: it is
    std::vector<OutboxHeir> heirs{};  // at most one for each other set
    DeliverySizeCache read{};
    bool dirty = false;
    // In memory only; both spare the store what was taken out lately.
    std::uint64_t front = 0;  // no item up to here
    DueTimeIndex due;
};

struct OutboxItem {
    std::uint64_t n = 0;
    SetMs sent_at = 0;
    std::string key;
    std::string request;
};

// What keeps operator queues from level 3 on.
class OperatorQueues {
public:
    virtual ~OperatorQueues() = default;
    [[nodiscard]] virtual bool has_room(std::string_view name, std::uint64_t messages,
                                        std::uint64_t bytes) const = 0;
    [[nodiscard]] virtual bool forwards(std::string_view name) const = 0;
    [[nodiscard]] virtual bool is_ordered(std::string_view name) const = 0;
    // `sink`: the one that has given the item up, if any.
    virtual void put(std::string_view name, const Item& item, std::uint32_t delay_s,
                     std::string_view sink) = 0;
    // Effect: the delivery is in the parking queue of its sink.
    virtual void park(std::string_view sink, const Item& item, std::string_view reason) = 0;
    // Effect: performs those of the outputs that are kParked. `message` is what they were made of.
    virtual void park_failures(std::string_view outputs, const ItemMessage& message) = 0;
    // Effect: the redrive that has made this item of the self stream counts what the rule made of
    // it. `perform` performs those outputs, and is called unless the redrive discards them.
    virtual void end_rerun(const Item& item, std::string_view outputs,
                           absl::FunctionRef<void()> perform) = 0;
    // Effect: steps erase the items of the queue with this id.
    virtual void discard(std::uint64_t id) = 0;
};

// Large because it also performs the operator queues of the levels below 3.
class Queues {
public:
    Queues(Context& context, Items& items) : context_(context), items_(items) {}
    void attach(OperatorQueues& successor, Peers& peers) {
        successor_ = &successor;
        peers_ = &peers;
    }
    // Effect: forgets the operator queues. The rows of their items stay.
    std::vector<std::unique_ptr<Queue>> hand_over();

    // At start: reads the queue records. False: a record is damaged.
    bool load();
    // Writes the records that changed.
    void flush();

    Queue& open(QueueKind kind, std::string_view name);
    [[nodiscard]] Queue* find(QueueKind kind, std::string_view name);
    [[nodiscard]] Queue* find(std::uint64_t id);

    void declare(const QueueDeclare& command);
    // See Machine::skip_numbers().
    void skip_numbers(std::uint64_t count);

    // Whether `messages` more with `bytes` bytes fit.
    [[nodiscard]] bool has_room(QueueKind kind, std::string_view name, std::uint64_t messages,
                                std::uint64_t bytes) const;

    // Whether what is put into it travels to the set of its name.
    [[nodiscard]] bool forwards(QueueKind kind, std::string_view name) const;
    [[nodiscard]] OperatorQueues& operator_queues() const { return *successor_; }
    // Effect: send() to the queue of that name, which is made if there is none.
    void put(QueueKind kind, std::string_view name, const Item& item, std::uint32_t delay_s);
    // Effect: appends an item and says to the leader that something is ready.
    std::uint64_t send(Queue& queue, Item item, std::uint32_t delay_s);
    // Effect: leases up to `command.max` items (at most 256) into `answer`, encoded QueueMessages
    // behind a varint: in how many ms the next leased or delayed item is due (0: none).
    ResultCode receive(const QueueReceive& command, std::string& answer);
    // `answer` gets one ResultCode byte a receipt.
    ResultCode acknowledge(const QueueAck& command, std::string& answer);
    // Effect: the event becomes an item of the self stream, if the rules ask for it; too many that
    // wait are dropped and counted. `holder` is the device of its session, if that is known.
    void emit(const Event& event, std::string_view holder = {});

    // Effect: removes up to `budget` items older than the retention; sets the queue's next timer.
    void expire(Queue& queue, std::uint32_t budget);

    // For the leader's dispatchers: items behind `after`, up to `bytes_max` (one at least). None
    // of an outbox that awaits its parent.
    void read(Queue& queue, std::uint64_t after, std::uint64_t bytes_max,
              absl::FunctionRef<void(std::uint64_t n, const Item& item)> visit) const;
    [[nodiscard]] bool get(const Queue& queue, std::uint64_t n, std::string& record,
                           Item& item) const {
        return items_.get(queue.id, n, record, item);
    }
    // Takes an item out for good.
    void remove(Queue& queue, std::uint64_t n, const Item& item);

    // Sorted by name.
    [[nodiscard]] std::vector<QueueStatus> status(QueueKind kind) const;

    // At a split, in both halves. Effect: the outboxes stay with the parent, and each item of the
    // self stream with one half.
    void divide();
    // Effect: the sink is called from now on, if it waited for that set.
    void take_clear(GroupId from, std::string_view sink);
    // For a recovery, which may have lost a kOutboxClear. Effect: take_clear() of all that `set`,
    // whose queues are `theirs`, has no longer to tell.
    void catch_up(GroupId set, Queues& theirs);
    // One more event or run of a rule can wait, though the bounds of older levels are reached.
    // Commands and the items of other sets wait behind what the rules have yet to see, so only
    // entries that are already proposed can add to it. This protects the leader's memory from
    // those. Beyond its own bounds it borrows `bytes` from the reserve, for the holder or client.
    [[nodiscard]] bool keeps_more_for_rules(std::string_view holder, std::string_view client_id,
                                            std::uint64_t bytes);

private:
    friend class Outboxes;

    void divide_self(Queue& self);
    void remove(Queue& queue, std::uint64_t n, std::uint64_t bytes);
    void leave_to_parent(Queue& outbox);
    void clear_heirs(Queue& outbox);
    bool lease(Queue& queue, std::uint64_t n, std::uint32_t visibility_s, std::string& answer);
    // True: there may be more that was not looked at.
    bool take_fresh(Queue& queue, std::uint32_t max, std::uint32_t visibility_s,
                    std::string& messages);
    void scan(Queue& queue, std::uint64_t after, Items::Visitor visitor) const;
    void move_to_dead_letter(const Queue& from, std::string_view queue, const Item& item,
                             std::string_view reason);
    // Sets the timer by the oldest item, unless it is set.
    void arm_retention(Queue& queue, SetMs sent_at);
    void set_timer(Queue& queue, SetMs at);
    void mark(Queue& queue);

    Context& context_;
    Items& items_;
    OperatorQueues* successor_ = nullptr;
    Peers* peers_ = nullptr;
    // By kind and name, so that status and flush go in an order of content.
    absl::btree_map<std::string, std::unique_ptr<Queue>> by_name_;
    absl::flat_hash_map<std::uint64_t, Queue*> by_id_;
    std::vector<Queue*> dirty_;
};

}  // namespace causeway::state
