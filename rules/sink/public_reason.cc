#include "rules/sink/public_reason.h"

#include <algorithm>
#include <array>

namespace causeway::rules {
namespace {

// The classes of reasons that go on with words about the message.
constexpr std::array<std::string_view, 9> kClassesThatQuote = {
    "row", "server", "point", "record", "partition", "message", "broker", "key", "object"};

// The SQLSTATE or error number in the parentheses at the end; empty: there is none.
std::string_view database_code(std::string_view words) {
    constexpr std::size_t kCodeBytesMax = 5;
    const std::size_t open = words.rfind(" (");
    if (open == std::string_view::npos || !words.ends_with(')')) {
        return {};
    }
    const std::string_view code = words.substr(open + 2, words.size() - open - 3);
    return code.size() <= kCodeBytesMax ? code : std::string_view();
}

}  // namespace

std::string public_reason(std::string_view reason) {
    constexpr std::string_view kColon = ": ";
    const std::size_t colon = reason.find(kColon);
    if (colon == std::string_view::npos) {
        return std::string(reason);
    }
    std::string head(reason.substr(0, colon));
    const std::string_view words = reason.substr(colon + kColon.size());
    if (head.ends_with(" attempts")) {
        return head.append(kColon).append(public_reason(words));
    }
    if (head.starts_with("http ")) {
        return head;
    }
    if (std::ranges::count(kClassesThatQuote, head) == 0) {
        return std::string(reason);
    }
    const std::string_view code = head == "row" || head == "server" ? database_code(words) : "";
    return head.append(code.empty() ? ": not accepted" : ": error ").append(code);
}

std::string public_error(const DeliveryOutcome& outcome) {
    return public_reason(outcome.reason) + (outcome.detail.empty() ? "" : "; " + outcome.detail);
}

}  // namespace causeway::rules
