// command.cc writes and reads the command.
#include "core/message/usage.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/usage_fields.h"

namespace causeway {
namespace {

constexpr std::array<std::string_view, kBudgets> kBudgetNames = {
    "retained_messages", "retained_bytes", "devices",      "device_bytes", "shadow_bytes",
    "sessions",          "inbox_bytes",    "stream_bytes", "groups",       "group_member_bytes",
    "offset_bytes",      "queue_bytes",    "topics",       "queues",       "streams",
    "partitions",        "births",         "birth_bytes"};

}  // namespace

std::string_view name(Budget budget) { return kBudgetNames.at(static_cast<std::size_t>(budget)); }

std::optional<Budget> parse_budget(std::string_view text) {
    const auto* found = std::ranges::find(kBudgetNames, text);
    return found == kBudgetNames.end()
               ? std::nullopt
               : std::optional(static_cast<Budget>(found - kBudgetNames.begin()));
}

std::string owner_for_caller(std::string_view caller) {
    std::string owner = std::string("@").append(caller);
    std::ranges::replace(owner, '/', '_');
    return owner;
}

void encode(const UsageView& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, UsageView& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

}  // namespace causeway
