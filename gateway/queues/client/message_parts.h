// Receipts, ids and attributes of queue messages, which all protocols share. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/tagged.h"
#include "core/queue/attributes.h"
#include "core/queue/command.h"

namespace causeway::queues {

struct SetReceipt {
    GroupId set;
    mq::Receipt receipt;
};

// "SET.N.LEASE"
[[nodiscard]] std::string receipt_text(GroupId set, const mq::Held& held);
[[nodiscard]] std::optional<SetReceipt> parse_receipt(std::string_view text);

}  // namespace causeway::queues
