// The options, the I/O and the shared context of cluster/campus. Core loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "cluster/campus/messages.h"
#include "cluster/members/control.h"
#include "core/base/random.h"
#include "core/state/table/snapshot.h"

namespace causeway::campus {

struct Options {
    std::string name{};              // the name of this campus; empty: none is configured
    std::string server_reference{};  // the address to which its devices connect
    MonoMs session_grace_ms = 120'000;
    MonoMs cut_request_interval_ms = 500;
    std::size_t piece_bytes = 512U << 10;    // the size of a chunk, or of one answer's entries
    std::size_t order_bytes_max = 8U << 20;  // the largest order that this node's log takes
    std::uint64_t random_seed = 1;
};

// The I/O of cluster/campus, with a real implementation (cluster/node) and a simulated one. Every
// call returns at once, and is answered once, in a later turn of the core loop.
class Ports {
public:
    virtual ~Ports() = default;
    // Sends the request to any node of the other campus.
    virtual void call_other_campus(const Request& request, AnswerCallback answered) = 0;
    // Runs `reading` on the set's apply thread. Fails if this node has no replica of the set.
    using StateRead = absl::AnyInvocable<Result<std::string>(replica::SetState&)>;
    virtual void read_set_state(GroupId set, StateRead reading, AnswerCallback answered) = 0;
    // Runs `work` on a thread that may wait for the store. Tasks run in the order of the calls.
    using ReaderTask = absl::AnyInvocable<Result<std::string>()>;
    virtual void run_on_reader_thread(ReaderTask work, AnswerCallback answered) = 0;
    // Opens a snapshot of the set's table. Call it only within run_on_reader_thread().
    virtual std::unique_ptr<state::SnapshotReader> open_table_snapshot(GroupId set) = 0;
    // Returns a text on the keys that this node lacks to open the secrets of `other`, if any.
    [[nodiscard]] virtual std::string missing_sealing_keys(const control::Model& other) const = 0;
    virtual void log_line(const std::string& line) = 0;
};

// What the parts of cluster/campus share. All members must outlive those parts.
struct CampusContext {
    const Options& options;
    node::Core& core;
    node::Control& control;
    Ports& ports;
    Random& random;
    // The node belongs to this campus. It may answer at once.
    std::function<void(Request, MonoMs limit_ms, AnswerCallback)> send_to_node;

    [[nodiscard]] MonoMs now() const { return core.clock().mono_ms(); }
    [[nodiscard]] const control::Model& model() const { return control.model(); }
    [[nodiscard]] const control::Campus& campus() const { return control.model().campus; }
};

// Guards callbacks: a coordinator ends with the leadership, while answers may still be in flight.
class CallbackGuard {
public:
    // Returns a callback that does nothing once this guard is gone.
    template <typename Callback>
    [[nodiscard]] auto operator()(Callback callback) const {
        return [alive = std::weak_ptr<void>(alive_),
                callback = std::move(callback)](auto&&... values) mutable {
            if (!alive.expired()) {
                callback(std::forward<decltype(values)>(values)...);
            }
        };
    }

private:
    std::shared_ptr<void> alive_ = std::make_shared<char>();
};

}  // namespace causeway::campus
