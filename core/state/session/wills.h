// Keeps the wills of sessions (MQTT 5.0 §3.1.2.5). A fired will becomes an item of the set's
// channel to itself, where the rules see it, unless none of them reads messages. Apply thread only.
//
// Invariants:
// - A will fires at most once, and never after a normal DISCONNECT.
// - Session::will_at is set exactly while the will of a detached session waits for its delay, and
//   then a timer is set for that time. An expiry at the same time shares the timer.
// - Firing delivers nothing, so it is safe while a session is half ended. The machine publishes
//   what take_fired_wills() gives before it applies the next command.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <absl/container/btree_set.h>

#include "core/state/session/session_table.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Wills {
public:
    Wills(Context& context, SessionTable& table, Queues& queues, const SessionUsers& users)
        : context_(context), session_table_(table), queues_(queues), session_users_(users) {}

    // Sets the timer of a will that waits for its delay. Call it for a loaded session too.
    void set_delay_timer(const Session& session);
    // Replaces a will that waits for its delay by the will of the new connection, or by none.
    void on_attached(Session& session, const Open& command);
    // Lets cancel_wills_of_device() find the session's will, if that has a delay. Call it once for
    // each will, when the session's owner is stored, and for a session that was loaded.
    void index_by_device(Session& session);
    // Drops the delayed wills of the device's persistent sessions.
    void cancel_wills_of_device(std::string_view device);
    // Drops the will, fires it, or lets it wait for its delay, counted from `at`.
    void on_detached(Session& session, CloseReason reason, SetMs at);
    void fire_will(Session& session);
    void fire_if_due(Session& session);
    void cancel_will(Session& session);
    // Returns the wills that fired since the last call, each as an encoded Item. There are none at
    // level 0, where a will is published after the rules have seen it.
    [[nodiscard]] std::vector<std::string> take_fired_wills() {
        return std::exchange(encoded_wills_to_publish_, {});
    }
    [[nodiscard]] bool has_fired_wills() const { return !encoded_wills_to_publish_.empty(); }

private:
    void clear_delay_timer(Session& session);
    void erase_will_keeping_timer(Session& session);

    Context& context_;
    SessionTable& session_table_;
    Queues& queues_;
    const SessionUsers& session_users_;
    std::vector<std::string> encoded_wills_to_publish_;
    // This index has the delayed wills, by a hash of the device's key and the session's id.
    absl::btree_set<std::pair<std::uint64_t, std::uint64_t>> delayed_wills_by_device_hash_;
};

}  // namespace causeway::state
