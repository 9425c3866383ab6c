// Keeps a client's QoS 0 publishes in order with its logged commands, at the leader of a set
// (INV-in-turn, docs/decisions/0042). QoS 0 that comes after an uncommitted command waits for that
// entry. An entry with a command that comes after QoS 0 waits until apply has delivered the QoS 0.
// For a client that does not mix the two, neither waits.
//
// A client is known by hashes. Two clients that share a hash only wait for each other. What waits
// is bounded by the windows of the gateways, and by the caller for other sets. Deterministic; the
// lane's loop only.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/replica/replica.h"
#include "core/replica/set_state.h"

namespace causeway::node {

class Qos0CommandOrder {
public:
    // A command names its client by the id or by the epoch of its session, and QoS 0 by both.
    using Key = std::uint64_t;
    using Keys = std::array<Key, 2>;
    [[nodiscard]] static Key key_of(std::string_view client_id);

    using SubmitToApply = absl::AnyInvocable<void(replica::Work)>;
    Qos0CommandOrder(replica::Replica& replica, SubmitToApply apply)
        : replica_(replica), submit_to_apply_(std::move(apply)) {}

    // Call when the replica has begun or ceased to lead.
    void drop_waiting_qos0();

    // Returns whether the client's QoS 0 waits for the last entry, which its commands must avoid.
    [[nodiscard]] bool qos0_waits_for_last_entry(Key client) const;
    // Returns the entry for a command of this client, which comes after the client's QoS 0.
    std::string& open_entry(Key client, SetMs now);
    // Proposes the command in an entry of its own, before which apply delivers all earlier QoS 0.
    void propose_after_all_qos0(std::string_view command, SetMs now);
    // Notes that the last entry has a command of this client. Precondition: no QoS 0 of the client
    // waits for that entry.
    void note_logged_command(Key client);

    // Begins a batch of framed QoS 0 publishes from a command channel or, with 0, from another set.
    // Until the batch ends, each `command` is a view into those frames, in their order.
    void begin_qos0_batch(StreamId stream);
    void defer_if_client_uncommitted(const Keys& client, std::string_view command);
    // Removes a logged publish from the batch. Its gateway is credited when the entry is applied.
    void remove_logged_publish(std::string_view command);
    std::string_view take_frame_from_batch(std::string_view command);
    // Gives the rest of the batch to apply. `frames` may be moved from.
    void end_qos0_batch(std::string& frames);

    // Gives the entries to apply, and between them the QoS 0 that waited for each.
    void on_entries_committed(std::vector<raft::Entry> entries);

    [[nodiscard]] std::size_t waiting_peer_qos0_bytes() const { return waiting_peer_qos0_bytes_; }

private:
    struct ClientPosition {
        std::uint64_t entry = 0;  // The client's last command is in it, or its QoS 0 waits for it.
        std::uint64_t batch = 0;  // The client's last QoS 0 is in it; 0: a command followed.
    };
    struct Qos0Batch {
        StreamId channel = 0;  // It is a command channel, or 0 for another set.
        std::uint64_t number = 0;
        std::string frames;
        std::size_t bytes_moved_to_log = 0;
    };
    struct Qos0BatchesAroundEntry {
        std::uint64_t batch_number_before = 0;  // 0: none
        std::vector<Qos0Batch> batches_after;
    };
    Qos0Batch& batch_after_entry(std::uint64_t entry);
    void give_to_apply(Qos0Batch batch);

    replica::Replica& replica_;
    SubmitToApply submit_to_apply_;
    std::vector<ClientPosition> position_by_client_hash_;  // It is empty on a follower.
    std::map<std::uint64_t, Qos0BatchesAroundEntry> batches_by_entry_number_;
    std::uint64_t last_committed_entry_ = 0;
    std::uint64_t last_batch_number_ = 0;
    Qos0Batch open_batch_;  // The caller keeps this batch's frames until it ends.
    std::vector<std::string_view> frames_removed_from_batch_;
    std::size_t waiting_peer_qos0_bytes_ = 0;
};

}  // namespace causeway::node
