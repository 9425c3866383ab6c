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
    MonoMs round_ms = 500;                   // so often a second campus asks for a cut
    std::size_t piece_bytes = 512U << 10;    // of a chunk, and of the entries in one answer
    std::size_t order_bytes_max = 8U << 20;  // that this node's log takes
    std::uint64_t seed = 1;
};

// With a real implementation (cluster/node) and a simulated one. Every call returns at once, and
// is answered once, in a later turn of the core loop.
class Ports {
public:
    virtual ~Ports() = default;
    // Effect: some node of the other campus takes the request.
    virtual void call_other(const Request& request, Answered answered) = 0;
    // Effect: `reading` runs on the set's apply thread. Error: the node has no replica.
    using Reading = absl::AnyInvocable<Result<std::string>(replica::SetState&)>;
    virtual void with_state(GroupId set, Reading reading, Answered answered) = 0;
    // Effect: `work` runs on a thread that may wait for the store, in order with all other such.
    using Work = absl::AnyInvocable<Result<std::string>()>;
    virtual void on_reader(Work work, Answered answered) = 0;
    // On that thread.
    virtual std::unique_ptr<state::SnapshotReader> open_table(GroupId set) = 0;
    // Empty if this node's sealing keys open what that cluster has sealed. Else as lack_of_keys().
    [[nodiscard]] virtual std::string lacks_keys(const control::Model& other) const = 0;
    virtual void note(const std::string& line) = 0;
};

// All must outlive the parts that get it.
struct Site {
    const Options& options;
    node::Core& core;
    node::Control& control;
    Ports& ports;
    Random& random;
    // Effect: the node of this campus that the request names takes it. The answer may come from
    // within.
    std::function<void(Request, MonoMs limit_ms, Answered)> ask;

    [[nodiscard]] MonoMs now() const { return core.clock().mono_ms(); }
    [[nodiscard]] const control::Model& model() const { return control.model(); }
    [[nodiscard]] const control::Campus& campus() const { return control.model().campus; }
};

// A coordinator ends with the leadership, while answers may still be on their way to it.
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
