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
    using PayloadMaker = absl::FunctionRef<std::string()>;

    ShadowNotifier(Context& context, Fanout& fanout, Queues& queues, Peers& peers)
        : context_(context), fanout_(fanout), queues_(queues), peers_(peers) {}

    void continue_trace_of_body(std::string_view body) {
        trace_id_body_prefix_ = body.substr(0, body.size() - unmarked(body).size());
    }
    // The topic must belong to this set.
    void publish(const std::string& topic, PayloadMaker text, std::uint8_t qos = 1);
    void publish(const Outgoing& message);
    void emit_event(EventKind kind, std::string_view device, const std::string& topic,
                    PayloadMaker text);

    // Sends the request to its subject's set, once and in order. If that is this set, the request
    // waits for take_request_for_this_set().
    void send_request(const shadow::Request& request);
    void send_request(std::string_view subject, std::string_view encoded);
    [[nodiscard]] std::optional<std::string> take_request_for_this_set();
    [[nodiscard]] bool is_peer_channel_nearly_full(std::string_view subject) const;

    // Counts the entry's output, since small requests can have large answers that wait in memory.
    void count_output_bytes(std::size_t bytes) { entry_output_bytes_ += bytes; }
    [[nodiscard]] bool entry_output_exceeds(std::uint64_t bytes) const {
        return entry_output_bytes_ > bytes;
    }
    void reset_entry_output_bytes() { entry_output_bytes_ = 0; }

private:
    Context& context_;
    Fanout& fanout_;
    Queues& queues_;
    Peers& peers_;
    std::string trace_id_body_prefix_;
    std::deque<std::string> requests_for_this_set_;  // It holds at most one slice of a job's work.
    std::uint64_t entry_output_bytes_ = 0;
};

}  // namespace causeway::state
