// The routes of streams and their consumer groups (docs/reference/stream-api.md). One loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "gateway/http/authorizer.h"
#include "gateway/streams/client/client.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

// A StreamsApi and its parts must live while the client has requests in flight.
struct StreamsApi {
    partitions::Client& client;
    Authorizer& authorizer;
    std::function<std::shared_ptr<const rules::RuleSet>()> active_rules;  // null: none
    std::function<std::uint32_t()> level;                                 // the format level

    // The long polls by the number of their fetch, each with what answers it at once.
    std::map<std::uint64_t, absl::AnyInvocable<void()>> polls{};
    std::size_t appending_bytes = 0;                    // of batches that no set has answered yet
    std::map<std::string, std::size_t> appending_of{};  // the same by caller; none has 0
    std::uint32_t appends = 0;  // records without a key go to the partitions in turn
    bool stopping = false;      // no read waits any more

    // Effect: the long poll is answered soon, unless it has ended by then.
    void end_poll(std::uint64_t fetch);
    void end_polls();
};

void add_stream_routes(StreamsApi& api, Routes& routes);

}  // namespace causeway::api
