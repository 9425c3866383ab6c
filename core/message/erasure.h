// The command by which a set removes what erased devices have left beside their records
// (docs/decisions/0106-erasure.md). command.cc writes and reads it. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"
#include "core/message/command.h"

namespace causeway {

inline constexpr std::uint32_t kLevelOfErasure = 22;

struct ErasedDevice {
    std::string key;
    std::string client_id{};      // that its record gives it; empty: none
    bool name_is_unique = false;  // No other product has a device of this name.
};

// How far a set has come. It goes through the stages in this order.
struct ErasureCursor {
    enum class Stage : std::uint8_t { kSessions, kRetained, kRules, kJobs, kInboxes, kDone };

    Stage stage = Stage::kSessions;
    std::uint64_t number = 0;  // the last session id; for kInboxes, the first work that is not ours
    std::string after{};       // the last row or job
};

// Each command examines a bounded slice, and is answered with an ErasedSlice. The sender repeats it
// with the cursor of the answer until that is at kDone. Any slice may be performed again.
struct EraseDevices {
    static constexpr std::size_t kDevicesMax = 500;

    std::vector<ErasedDevice> devices;
    ErasureCursor cursor{};
};

struct ErasedSlice {
    static constexpr std::size_t kRulesMax = 64;

    ErasureCursor cursor{};
    std::uint64_t sessions = 0;
    std::uint64_t retained = 0;
    std::uint64_t rule_keys = 0;
    std::uint64_t job_rows = 0;
    // Rules with a key that is kept because it may be of other devices too.
    std::vector<std::string> rules_left{};
};

void fields(auto& a, flat::Is<ErasureCursor> auto& v) {
    a.fixed("stage (0 sessions, 1 retained, 2 rules, 3 jobs, 4 inboxes, 5 done)", v.stage);
    a.check("one of these", v.stage <= ErasureCursor::Stage::kDone);
    a.varint("session id or number of work", v.number);
    a.string("last row or job", v.after);
}

void fields(auto& a, flat::Is<ErasedSlice> auto& v) {
    fields(a, v.cursor);
    a.varint("sessions", v.sessions);
    a.varint("retained messages", v.retained);
    a.varint("keys of rules", v.rule_keys);
    a.varint("rows of jobs", v.job_rows);
    a.list("rules with keys that are left", v.rules_left, ErasedSlice::kRulesMax);
}

void encode(const CommandHeader& header, const EraseDevices& command, std::string& out);
bool decode(ByteReader& in, EraseDevices& out);
void encode(const ErasedSlice& slice, std::string& out);
bool decode(std::string_view in, ErasedSlice& out);

}  // namespace causeway
