// What handlers have in common: finding the streams that a request names, waiting for several
// answers, and Kafka's words for a fault. The loop's thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/streams/kafka/call.h"

namespace causeway::broker {

using streaming::Fault;

struct Refusal {
    kafka::Error error{};
    kafka::NullableString message{};
};
// For a request about a partition. A set without a leader makes clients try again.
[[nodiscard]] Refusal refusal_of(Fault fault);
// For a request about a stream's definition.
[[nodiscard]] Refusal admin_refusal_of(Fault fault);
[[nodiscard]] Refusal refusal_of_right(std::string_view verb);

struct Found {
    partitions::StreamPtr stream{};  // null: see `denied` and `fault`
    bool denied = false;
    Fault fault{};

    // kNone if the stream is there and has that partition.
    [[nodiscard]] kafka::Error error_of(std::int32_t index) const;
};
struct Lookup {
    std::vector<std::string> names{};
    std::optional<Right> right{};  // nothing: any right is enough
    bool fresh = false;            // the cache is not asked
};
// Effect: `done` gets one item for each name, perhaps at once. It is not called if the call is gone
// by then.
void find_streams(const CallPtr& call, Lookup lookup,
                  absl::AnyInvocable<void(std::vector<Found>)> done);

[[nodiscard]] std::vector<std::string> names_of(const auto& topics) {
    std::vector<std::string> names;
    names.reserve(topics.size());
    for (const auto& topic : topics) {
        names.push_back(topic.name);
    }
    return names;
}

// Effect: begins `work` for each place below `count` in order, with a few in progress at a time, so
// that one request cannot swamp the sets. Each calls its Next once, at once or later, and `done`
// follows the last. Nothing more happens once the call is gone.
using Next = absl::AnyInvocable<void()>;
void for_each_place(const CallPtr& call, std::size_t count,
                    absl::AnyInvocable<void(std::size_t place, Next next)> work, Next done);

}  // namespace causeway::broker
