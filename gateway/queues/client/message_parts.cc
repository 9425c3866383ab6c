#include "gateway/queues/client/message_parts.h"

#include <charconv>

#include <absl/strings/str_cat.h>

namespace causeway::queues {

std::string receipt_text(GroupId set, const mq::Held& held) {
    return absl::StrCat(set.value(), ".", held.n, ".", held.lease);
}

std::optional<SetReceipt> parse_receipt(std::string_view text) {
    const auto take = [&text](auto& number, std::string_view behind) {
        const auto [at, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
        text.remove_prefix(at - text.data());
        const bool good = fault == std::errc{} && text.starts_with(behind);
        text.remove_prefix(good ? behind.size() : 0);
        return good;
    };
    std::uint32_t set = 0;
    mq::Receipt receipt;
    if (take(set, ".") && take(receipt.n, ".") && take(receipt.lease, "") && text.empty()) {
        return SetReceipt{GroupId(set), receipt};
    }
    return std::nullopt;
}

std::string uid_text(std::uint64_t uid) { return absl::StrCat(absl::Hex(uid, absl::kZeroPad16)); }

}  // namespace causeway::queues
