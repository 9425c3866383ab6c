// Keeps a client's QoS 0 in its place among its logged commands, at the leader of a set
// (INV-in-turn, docs/decisions/0042). QoS 0 behind a command that is not committed waits for that
// entry. An entry with a command behind QoS 0 waits until apply has handed that out. Of a client
// that does not mix the two, neither waits.
//
// A client is known by hashes. Two that share one wait for each other, and nothing worse. What
// waits is bounded by the windows of the gateways, and by the caller for other sets.
// Deterministic; core loop only.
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

class UnloggedOrder {
public:
    // A command names its client by the id or by the epoch of its session, and QoS 0 by both.
    using Key = std::uint64_t;
    using Keys = std::array<Key, 2>;
    [[nodiscard]] static Key key_of(std::string_view client_id);

    // `apply` gives work to the applied side.
    using Apply = absl::AnyInvocable<void(replica::Work)>;
    UnloggedOrder(replica::Replica& replica, Apply apply)
        : replica_(replica), apply_(std::move(apply)) {}

    // Effect: what waits is dropped, because the replica has begun or ceased to lead.
    void reset();

    // Whether QoS 0 of this client waits for the last entry, which can then take no more of it.
    [[nodiscard]] bool waits_for_last_entry(Key client) const;
    // Replica::open_entry() for a command of this client.
    std::string& open_entry(Key client, SetMs now);
    // Effect: the command gets an entry of its own, before which apply hands out all QoS 0 it has.
    void propose_behind_all(std::string_view command, SetMs now);
    // Effect: the last entry has a command of this client. Precondition: no QoS 0 of it waits
    // there.
    void note_logged(Key client);

    // A batch of framed QoS 0 publishes, of a gateway's stream or, with 0, of another set. Between
    // begin() and end() each `command` is a view into those frames, in their order.
    void begin(StreamId stream);
    // Effect: it leaves the batch if it must wait for an entry.
    void place(const Keys& client, std::string_view command);
    // Effect: it leaves the batch, and is credited when the last entry is applied.
    void was_logged(std::string_view command);
    // Effect: it leaves the batch. Returns its frame.
    std::string_view take_out(std::string_view command);
    // Effect: gives what is left of it to apply. `frames` may be moved from.
    void end(std::string& frames);

    // Effect: gives the entries to apply, and what waits for them in between.
    void committed(std::vector<raft::Entry> entries);

    // Of other sets, that wait here.
    [[nodiscard]] std::size_t peer_bytes() const { return peer_bytes_; }

private:
    struct Last {
        std::uint64_t entry = 0;  // with its last command, or for which its last QoS 0 waits
        std::uint64_t batch = 0;  // with its last QoS 0; 0: a command came behind that
    };
    struct Batch {
        StreamId stream = 0;
        std::uint64_t number = 0;
        std::string frames;
        std::size_t logged_bytes = 0;
    };
    struct Around {
        std::uint64_t first = 0;  // the batch that goes in front of the entry; 0: none
        std::vector<Batch> behind;
    };
    [[nodiscard]] Last& last_of(Key client) { return last_[client % last_.size()]; }
    Batch& batch_behind(std::uint64_t entry);
    void give(Batch batch);

    replica::Replica& replica_;
    Apply apply_;
    std::vector<Last> last_;                  // by hash; empty while it does not lead
    std::map<std::uint64_t, Around> around_;  // by the number of the entry
    std::uint64_t committed_ = 0;             // the number of the last entry given to apply
    std::uint64_t batches_ = 0;
    Batch open_;  // between begin() and end(), without its frames
    std::vector<std::string_view> taken_out_;
    std::size_t peer_bytes_ = 0;
};

}  // namespace causeway::node
