// What each node says of its sealing keys, and what follows from all of that for the cluster. The
// keeper acts on it, and GET /v1/sealing shows it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/keyring/keyring.h"

namespace causeway::sealing {

struct NodeReport {
    std::string name;
    bool answers = false;
    std::vector<std::string> keys;       // the ids of the keys that the node was given
    std::string seals_with;              // the agreed key, as far as it has heard
    bool scrubbed = false;               // the disk is scrubbed as far as was asked
    std::string scrub_waits;             // why the disk is not scrubbed yet
    std::vector<std::string> steps;      // what the cluster is doing, if this node leads that
    std::vector<std::string> leftovers;  // folders of DATA that the hub neither reads nor seals
};
[[nodiscard]] std::string to_text(const NodeReport& report);
// `text`: nullopt if the node is silent. A program that cannot seal has no keys.
[[nodiscard]] NodeReport report_of(const std::string& node, const std::optional<std::string>& text);

enum class State : std::uint8_t {
    kOff,
    kWaiting,  // Some node has a new first key, on which the cluster has not agreed.
    kSealing,
    kSealed,
};
[[nodiscard]] std::string_view name_of(State state);
// `wanted`: the first key of some node, or empty.
[[nodiscard]] State state_of(const keyring::Agreement& agreement, const std::string& wanted);

struct Progress {
    State state = State::kOff;
    std::optional<keyring::Agreement> next;  // The agreement for which all nodes are ready.
    std::vector<std::string> waits;          // Lines for a person, with the remedy if there is one.
};
// `nodes` has every member.
[[nodiscard]] Progress progress_of(const keyring::Agreement& agreement,
                                   const std::vector<NodeReport>& nodes);

}  // namespace causeway::sealing
