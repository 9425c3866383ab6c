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

    // Makes later notifications belong to the trace of this body, if it has one.
    void set_trace(std::string_view body) {
        mark_ = body.substr(0, body.size() - unmarked(body).size());
    }
    // The topic must belong to this set.
    void publish(const std::string& topic, Text text, std::uint8_t qos = 1);
    void publish(const Outgoing& message);
    void emit(EventKind kind, std::string_view device, const std::string& topic, Text text);

    // Sends the request to its subject's set, once and in order. This set's go to next_posted().
    void post(const shadow::Request& request);
    // Posts a request that is already encoded.
    void post(std::string_view subject, std::string_view request);
    [[nodiscard]] std::optional<std::string> next_posted();
    // Returns whether the peer channel to the subject's set is so full that jobs should wait.
    [[nodiscard]] bool is_channel_busy(std::string_view subject) const;

    // Counts the entry's output, since small requests can have large answers that wait in memory.
    void count_output(std::size_t bytes) { output_bytes_ += bytes; }
    [[nodiscard]] bool exceeds_output(std::uint64_t bytes) const { return output_bytes_ > bytes; }
    void end_entry() { output_bytes_ = 0; }

private:
    Context& context_;
    Fanout& fanout_;
    Queues& queues_;
    Peers& peers_;
    std::string mark_;
    std::deque<std::string> own_;  // requests to this set: a slice of a job, and what it causes
    std::uint64_t output_bytes_ = 0;
};

}  // namespace causeway::state
