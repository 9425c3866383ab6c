// What a query with memory keeps, as it is compiled. Internal to rules/engine. Numbers of nodes are
// those of the query's Program. Source: docs/rules/rules.md, "Rules with memory".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/keyed/model.h"

namespace causeway::rules {

class Zone;

// How long a function waits.
struct Period {
    SetMs fixed = 0;
    std::optional<std::uint32_t> node{};  // an expression in place of `fixed`
    std::uint64_t fingerprint = 0;        // of `node`

    [[nodiscard]] bool given() const { return fixed != 0 || node; }
};

// The state behind one or more calls: avg(x) and max(x) share a cell.
struct KeptCell {
    std::uint64_t id = 0;
    keyed::StatefulFunction function = keyed::StatefulFunction::kChanged;
    Period period;
    std::optional<std::uint32_t> value;
    std::optional<std::uint32_t> second;  // what changed() starts from; when a counter starts anew
    std::string text;                     // the first call, for people
};

// What a call reads of its cell.
enum class Reading : std::uint8_t {
    kFlag,
    kPrevious,
    kCounter,
    kCount,
    kSum,
    kAverage,
    kMin,
    kMax,
    kFirst,
    kLast,
    kPercentile,
    kWindowStart,
    kWindowEnd,
};

struct KeptCall {
    Reading reading = Reading::kFlag;
    std::uint32_t cell = 0;
    double fraction = 0;  // of a percentile
};

struct Keeping {
    std::uint64_t grouping = 0;
    std::vector<std::uint32_t> key;
    std::string key_text;
    bool key_is_of_one_client = false;  // a part is the whole topic, the client or the device
    std::vector<KeptCell> cells;        // with a window, the first counts all messages
    std::vector<KeptCall> calls;
    keyed::Window window;        // without a size, only `late` counts
    const Zone* zone = nullptr;  // the window's time zone, if that is a named one
    std::optional<std::uint32_t> time;
    std::optional<std::uint32_t> distinct;
    std::optional<std::uint32_t> having;
    Period once_per;
    bool uses_chance = false;
    bool needs_payload = false;  // when the rule runs again
    keyed::RuleStateLimits budget;

    // How long after a key's last message one of its functions may still need it, apart from
    // periods that the message gives.
    [[nodiscard]] SetMs longest() const;
};

}  // namespace causeway::rules
