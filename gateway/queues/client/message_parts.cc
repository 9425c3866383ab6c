#include "gateway/queues/client/message_parts.h"

#include <absl/strings/str_cat.h>

#include "core/base/digits.h"

namespace causeway::queues {

std::string receipt_text(GroupId set, const mq::Held& held) {
    return absl::StrCat(set.value(), ".", held.n, ".", held.lease);
}

std::optional<SetReceipt> parse_receipt(std::string_view text) {
    const std::size_t first = text.find('.');
    const std::size_t last = text.rfind('.');
    const auto set = whole_number<std::uint32_t>(text.substr(0, first));
    const auto n = whole_number(text.substr(first + 1, last - first - 1));
    const auto lease = whole_number<decltype(mq::Receipt::lease)>(text.substr(last + 1));
    if (first == last || !set || !n || !lease) {
        return std::nullopt;
    }
    return SetReceipt{GroupId(*set), {*n, *lease, {}, 0, {}}};
}

}  // namespace causeway::queues
