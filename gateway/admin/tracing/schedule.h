// The traces that operators have started, which are documents of the control group, and when they
// end. A node measures a trace's time from when it hears of it, so its wall clock does not matter.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/control/command.h"
#include "core/base/time.h"
#include "core/trace/trace.h"

namespace causeway::tracing {

inline constexpr const char* kTraceDocuments = "trace";
inline constexpr std::size_t kRunningMax = 16;
// Callers with a scope leave half of the running traces to the platform.
inline constexpr std::size_t kRunningOfScopesMax = 8;
inline constexpr std::size_t kRunningOfScopeMax = 2;
inline constexpr std::size_t kEndedMax = 32;
inline constexpr MonoMs kEndedKeptMs = 3'600'000;

struct Trace {
    trace::Selection::Wanted wanted;
    std::uint64_t started_ms = 0;
    std::uint64_t ends_ms = 0;
    bool running = true;
    std::string by{};
    // Only if a caller with a scope has started it: Scope::text(), and the key of the device that
    // the client then was.
    std::string scope{};
    std::string device{};
};

// A trace as JSON, both for its document and for the API's answer.
[[nodiscard]] std::string trace_json(const Trace& trace);
[[nodiscard]] control::PutDocument put_trace(const Trace& trace, std::uint64_t expected);

class Schedule {
public:
    // A document that cannot be read counts as absent.
    void update(const control::Documents& documents, MonoMs now, std::uint64_t wall_ms);

    // The newest first.
    [[nodiscard]] std::vector<Trace> traces(MonoMs now) const;
    // Commands that end and erase traces. Any node may propose them, since they name revisions.
    [[nodiscard]] std::vector<control::Command> due(MonoMs now) const;
    // When the result of traces() or due() changes next; nullopt: never.
    [[nodiscard]] std::optional<MonoMs> next_change(MonoMs now) const;

private:
    struct Known {
        Trace trace;
        MonoMs marks_until = 0;
        MonoMs due_at = 0;
    };
    std::map<std::uint64_t, Known> by_revision_;
    bool updated_ = false;
};

}  // namespace causeway::tracing
