#include "core/trace/trace.h"

#include <algorithm>

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

namespace causeway::trace {
namespace {

constexpr std::size_t kTraceparentBytes = 55;

bool is_lower_hex(std::string_view text) {
    return text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

Mark mark_from(std::string_view bytes) {
    Mark mark;
    std::copy_n(bytes.begin(), mark.trace.size(), mark.trace.begin());
    for (const char byte : bytes.substr(mark.trace.size(), sizeof mark.message)) {
        mark.message = mark.message << 8U | static_cast<std::uint8_t>(byte);
    }
    return mark;
}

}  // namespace

Mark read_mark(std::string_view body) { return mark_from(body.substr(kMarkPrefix.size())); }

void append_mark(const Mark& mark, std::string& out) {
    out.append(kMarkPrefix).append(mark.trace.begin(), mark.trace.end());
    for (int shift = 56; shift >= 0; shift -= 8) {
        out.push_back(static_cast<char>(mark.message >> shift));
    }
}

// «W3C Trace Context §3.2». A later version may add fields behind these four.
std::optional<Parent> parse_traceparent(std::string_view text) {
    if (text.size() < kTraceparentBytes || text[2] != '-' || text[35] != '-' || text[52] != '-' ||
        text.starts_with("ff") ||
        (text.size() > kTraceparentBytes &&
         (text.starts_with("00") || text[kTraceparentBytes] != '-'))) {
        return std::nullopt;
    }
    std::string digits(text.substr(3, 32));
    digits.append(text.substr(36, 16)).append(text.substr(53, 2));
    if (!is_lower_hex(digits) || !is_lower_hex(text.substr(0, 2))) {
        return std::nullopt;
    }
    const std::string bytes = absl::HexStringToBytes(digits);
    const Parent parent{mark_from(bytes), (bytes.back() & 1) != 0};
    if (parent.span.message == 0 || parent.span.trace == Mark{}.trace) {
        return std::nullopt;
    }
    return parent;
}

std::string traceparent_of(const Mark& mark) {
    return absl::StrCat("00-",
                        absl::BytesToHexString(std::string(mark.trace.begin(), mark.trace.end())),
                        "-", absl::Hex(mark.message, absl::kZeroPad16), "-01");
}

std::string cut_text(std::string_view text) {
    std::size_t size = std::min(text.size(), kStepTextBytesMax);
    while (size != 0 && size < text.size() &&
           (static_cast<std::uint8_t>(text[size]) & 0xC0U) == 0x80U) {
        --size;
    }
    return std::string(text.substr(0, size));
}

Step make_step(const Mark& mark, StepKind kind, Copy copy, std::string_view detail,
               Outcome outcome) {
    return {mark, kind, copy.branch, outcome, cut_text(copy.subject), cut_text(detail)};
}

}  // namespace causeway::trace
