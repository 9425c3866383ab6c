// Sends the notifications of shadows, commands and jobs: as messages, as events, and as requests to
// the set of another subject (a device or a job). Apply thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/shadow/model.h"
#include "core/state/session/fanout.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class ShadowNotifier {
public:
    // Makes a notification's payload. It is called only if there is a receiver.
    using Text = absl::FunctionRef<std::string()>;

    ShadowNotifier(Context& context, Fanout& fanout, Queues& queues, Peers& peers)
        : context_(context), fanout_(fanout), queues_(queues), peers_(peers) {}

    // Effect: what is published from now on belongs to the trace of this body, if it has one.
    void follow(std::string_view body) {
        mark_ = body.substr(0, body.size() - unmarked(body).size());
    }
    // The topic must belong to this set.
    void publish(const std::string& topic, Text text, std::uint8_t qos = 1);
    void publish(const Outgoing& message);
    void emit(EventKind kind, std::string_view device, const std::string& topic, Text text);

    // Effect: the subject's set applies the request once and in order; this set does so by next().
    void post(const shadow::Request& request);
    // Posts a request that is already encoded.
    void post(std::string_view subject, std::string_view request);
    [[nodiscard]] std::optional<std::string> next();
    // Whether the peer channel to the subject's set is so full that deferrable work should wait.
    [[nodiscard]] bool is_crowded(std::string_view subject) const;

    // Small requests can have large answers, and those of an entry all wait in memory.
    void count(std::size_t bytes) { said_bytes_ += bytes; }
    [[nodiscard]] bool has_said(std::uint64_t bytes) const { return said_bytes_ > bytes; }
    void end_entry() { said_bytes_ = 0; }

private:
    Context& context_;
    Fanout& fanout_;
    Queues& queues_;
    Peers& peers_;
    std::string mark_;
    std::deque<std::string> own_;  // requests to this set: a slice of a job, and what it causes
    std::uint64_t said_bytes_ = 0;
};

}  // namespace causeway::state
