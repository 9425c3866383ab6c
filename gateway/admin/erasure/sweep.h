// Takes EraseDevices through all its slices in every set. Admin loop.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/message/erasure.h"
#include "gateway/calls/set_client.h"

namespace causeway::erasure {

struct Removed {
    std::uint64_t sessions = 0;
    std::uint64_t retained = 0;
    std::uint64_t rule_keys = 0;
    std::uint64_t job_rows = 0;
    std::set<std::string> rules_left;
};

// Effect: adds what the sets remove to `removed`, which must live until `done` is called. That gets
// the sets that did not come to the end.
void sweep_sets(SetClient& sets, std::vector<ErasedDevice> devices, Removed& removed,
                absl::AnyInvocable<void(const std::vector<GroupId>& missing)> done);

}  // namespace causeway::erasure
