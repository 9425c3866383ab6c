// This is the state machine's interface to a set's queues and fan-out topics, from level 3 on.
// docs/decisions/0028-queues-in-blocks.md says why they are made as they are. Apply thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

struct AlarmSurvey;

class QueueService final : OperatorQueues {
public:
    QueueService(Context& context, Items& items, Queues& legacy_queues, Peers& peers);
    ~QueueService() override;

    // Returns false if a row is damaged. The time it takes depends on queues, not on messages.
    bool load();
    void flush();
    // Raises the set to level 3 at least, and takes over its operator queues.
    void upgrade_legacy_queues();
    // Raises each queue's next message number by `count`, so that a restore reuses no number.
    void skip_message_numbers(std::uint64_t count);
    // Runs in both halves of a split, and leaves each part and each topic with one of them.
    void apply_split();
    // Erases a slice of the rows that a split gave to the other half. Returns true if none is left.
    bool erase_orphaned_rows(std::string& cursor);

    // Applies kQueue, or one of the four queue commands that every format level has.
    ResultCode apply(CommandKind kind, ByteReader& in, std::string& detail);
    void receive_from_peer(std::string_view bytes);
    // Returns whether the current send, which `partner` has held, is in order. It is not if an
    // ordered queue got a send via another set later, or less than `apart_ms` before.
    bool record_standby_send_and_check_order(std::string_view name, GroupId partner,
                                             SetMs apart_ms);
    // Does a bounded slice of the work that is due.
    void run_due_work();
    void end_entry();
    [[nodiscard]] SetMs next_timer() const;
    [[nodiscard]] bool has_due_work() const;

    // Returns the encoded mq::View; nullopt if the key is no query, or the set is below level 3.
    [[nodiscard]] std::optional<std::string> answer_query(std::string_view record_key) const;
    // Returns the status of all queues, sorted by name.
    [[nodiscard]] std::vector<QueueStatus> queue_statuses() const;
    void scan_next_queues_for_alarms(AlarmSurvey& survey) const;
    [[nodiscard]] std::uint64_t parked_bytes() const;

private:
    [[nodiscard]] bool has_room(std::string_view name, std::uint64_t messages,
                                std::uint64_t bytes) const override;
    [[nodiscard]] bool forwards(std::string_view name) const override;
    [[nodiscard]] bool is_ordered(std::string_view name) const override;
    void put(std::string_view name, const Item& item, std::uint32_t delay_s,
             std::string_view sink) override;
    void park(std::string_view sink, const Item& item, std::string_view reason) override;
    void park_failures(std::string_view outputs, const ItemMessage& message) override;
    void end_rerun(const Item& item, std::string_view outputs,
                   absl::FunctionRef<void()> apply) override;
    void discard(std::uint64_t id) override;

    struct Components;
    std::unique_ptr<Components> components_;
};

}  // namespace causeway::state
