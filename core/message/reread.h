// The command by which a gateway that is short of memory reads again what it was pushed and did not
// keep (docs/decisions/0087-memory-of-clients.md). command.cc and content.cc write and read it.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/inlined_vector.h>

#include "core/message/command.h"

namespace causeway {

// From this level on a set answers Reread, and sends a large message through an inbox.
inline constexpr std::uint32_t kLevelOfRereads = 22;

// It changes nothing, so it may be repeated. The detail of kOk is a RereadAnswer. kStale: the
// connection does not own its session. kMoved: the topic belongs to another set.
struct Reread {
    // Either the items `first` to `last` that are in flight from the inbox of this connection,
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::uint64_t bytes_max = 0;  // of RereadMessage::bytes(); the first item may have more
    // or, if `topic` is not empty, its retained message, as long as the body has this hash64().
    std::string_view topic{};
    std::uint64_t hash = 0;
};

// Of a retained message it has only the body.
struct RereadMessage {
    std::uint64_t n = 0;
    bool retain = false;
    absl::InlinedVector<std::uint32_t, 2> subscription_ids{};
    SetMs expires_at = 0;
    std::string_view topic{};
    std::string_view body{};

    // About what it takes while it waits in a gateway.
    [[nodiscard]] std::uint64_t bytes() const { return 160 + topic.size() + body.size(); }
};

struct RereadAnswer {
    std::uint64_t upto = 0;  // Any item up to this number that is not listed is gone.
    std::vector<RereadMessage> messages{};
};

void encode(const CommandHeader& header, const Reread& command, std::string& out);
bool decode(ByteReader& in, Reread& out);
void encode(const RereadAnswer& answer, std::string& out);
// The views of `out` point into `in`.
bool decode(std::string_view in, RereadAnswer& out);

}  // namespace causeway
