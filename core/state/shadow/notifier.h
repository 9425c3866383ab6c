// How shadows, commands and jobs are heard of: by messages, by events, and by requests to the set
// of another subject. Apply thread only.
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
    // It is asked for only if somebody would get it.
    using Text = absl::FunctionRef<std::string()>;

    ShadowNotifier(Context& context, Fanout& fanout, Queues& queues, Peers& peers)
        : context_(context), fanout_(fanout), queues_(queues), peers_(peers) {}

    // Effect: what is published from now on belongs to the trace of this body, if it has one.
    void follow(std::string_view body) {
        mark_ = body.substr(0, body.size() - unmarked(body).size());
    }
    // The topic is this set's.
    void publish(const std::string& topic, Text text, std::uint8_t qos = 1);
    void publish(const Outgoing& message);
    void emit(EventKind kind, std::string_view device, const std::string& topic, Text text);

    // Effect: the set of its subject performs it, once and in order. This set does so by next().
    void post(const shadow::Request& request);
    // The same for an encoded one.
    void post(std::string_view subject, std::string_view request);
    [[nodiscard]] std::optional<std::string> next();
    // The way to the subject's set is so full that what can wait should.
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
    std::deque<std::string> own_;  // a slice of a job, and what that leads to
    std::uint64_t said_bytes_ = 0;
};

}  // namespace causeway::state
