// What the parts of cluster/campus work with. Core loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "cluster/campus/words.h"
#include "cluster/members/control.h"
#include "core/base/random.h"
#include "core/state/table/snapshot.h"

namespace causeway::campus {

struct Options {
    std::string name{};       // of this campus; empty: none is configured
    std::string reference{};  // where its devices connect
    MonoMs grace_ms = 120'000;
    MonoMs round_ms = 500;                   // the interval at which a second campus asks for a cut
    std::size_t piece_bytes = 512U << 10;    // of a chunk, and of the entries in one answer
    std::size_t order_bytes_max = 8U << 20;  // the largest order that this node's log takes
    std::uint64_t seed = 1;
};

// The I/O of cluster/campus, with a real implementation (cluster/node) and a simulated one. Every
// call returns at once, and is answered once, in a later turn of the core loop.
class Ports {
public:
    virtual ~Ports() = default;
    // Effect: some node of the other campus takes the request.
    virtual void call_other(const Request& request, Answered answered) = 0;
    // Effect: `reading` runs on the set's apply thread. Error: the node has no replica.
    using Reading = absl::AnyInvocable<Result<std::string>(replica::SetState&)>;
    virtual void with_state(GroupId set, Reading reading, Answered answered) = 0;
    // Effect: `work` runs on the reader thread, which may wait for the store, in order of calls.
    using Work = absl::AnyInvocable<Result<std::string>()>;
    virtual void on_reader(Work work, Answered answered) = 0;
    // Call only on the reader thread, that is within on_reader().
    virtual std::unique_ptr<state::SnapshotReader> open_table(GroupId set) = 0;
    // Empty if this node's sealing keys open what `other` has sealed, else as lack_of_keys().
    [[nodiscard]] virtual std::string lacks_keys(const control::Model& other) const = 0;
    virtual void note(const std::string& line) = 0;
};

// What the parts of cluster/campus share. All members must outlive those parts.
struct Site {
    const Options& options;
    node::Core& core;
    node::Control& control;
    Ports& ports;
    Random& random;
    // Effect: sends the request to the node of this campus that it names. The answer may come
    // before the call returns.
    std::function<void(Request, MonoMs limit_ms, Answered)> ask;

    [[nodiscard]] MonoMs now() const { return core.clock().mono_ms(); }
    [[nodiscard]] const control::Model& model() const { return control.model(); }
    [[nodiscard]] const control::Campus& campus() const { return control.model().campus; }
};

// Guards callbacks: a coordinator ends with the leadership, while answers may still be in flight.
class Guard {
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
