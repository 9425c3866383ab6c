#include "rules/sink/http_response.h"

#include <algorithm>
#include <charconv>

#include "core/base/one_line.h"
#include "core/curl/url.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kWordsBytesMax = 160;  // of an answer

std::string_view trimmed(std::string_view text) {
    const auto blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
    while (!text.empty() && blank(text.front())) {
        text.remove_prefix(1);
    }
    while (!text.empty() && blank(text.back())) {
        text.remove_suffix(1);
    }
    return text;
}

bool all_digits(std::string_view text) {
    return !text.empty() &&
           std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

bool is_retried(std::uint32_t status, const RetryClasses& classes) {
    const bool login_refused = status == 401 || status == 407;
    return login_refused || (status >= 500 && status <= 599) ||
           std::ranges::count(classes.statuses, status) != 0;
}

std::string_view advice_on(std::uint32_t status) {
    switch (status) {
        case 401:
        case 403:
            return R"(; check the sink's credentials: "headers", "signature", "tls")";
        case 404:
        case 410:
            return R"(; check the sink's "url" and the action's "path")";
        case 405:
            return R"(; check "method")";
        case 413:
            return R"(; send less at once: "batch" of the sink, "body" of the action)";
        case 400:
        case 415:
        case 422:
            return R"(; check what the action sends: "body" and "headers")";
        default:
            return "";
    }
}

std::string remedy_for(const curl::Reply& reply, bool path_hidden) {
    if (reply.status < 300 || reply.status > 399) {
        return std::string(advice_on(reply.status));
    }
    const std::string to = curl::shown_url(reply.location, path_hidden);
    return "; redirects are not followed: the sink's \"url\" must be the new one" +
           (to.empty() ? "" : ", " + to);
}

}  // namespace

std::optional<std::uint64_t> parse_retry_after(std::string_view value, std::uint64_t now_s) {
    constexpr std::uint64_t kSecondsMax = 1'000'000'000;
    value = trimmed(value);
    if (all_digits(value)) {
        std::uint64_t seconds = 0;
        const auto parsed = std::from_chars(value.data(), value.data() + value.size(), seconds);
        return (parsed.ec == std::errc() ? std::min(seconds, kSecondsMax) : kSecondsMax) * 1000;
    }
    // parse_date() takes more than HTTP dates; all of those begin with the name of a day.
    if (value.size() < 8 || value.size() > 40 || value.front() < 'A' || value.front() > 'Z') {
        return std::nullopt;
    }
    const auto at_s = curl::parse_date(std::string(value));
    if (!at_s) {
        return std::nullopt;
    }
    return *at_s > now_s ? std::min(*at_s - now_s, kSecondsMax) * 1000 : 0;
}

DeliveryOutcome classify_status(std::uint32_t status, std::string_view retry_after,
                                const RetryClasses& classes, std::uint64_t now_s) {
    if (status >= 200 && status <= 299) {
        return {OutcomeKind::kDelivered, 0, {}};
    }
    std::string reason = "http " + std::to_string(status);
    if (!is_retried(status, classes)) {
        return {OutcomeKind::kPermanent, 0, std::move(reason)};
    }
    const std::uint64_t after = parse_retry_after(retry_after, now_s).value_or(0);
    return {OutcomeKind::kRetry, std::min(after, classes.after_max_ms), std::move(reason)};
}

DeliveryOutcome classify_transport(curl::Fault fault, std::string_view why) {
    const auto with = [&](OutcomeKind kind, std::string_view group) {
        return DeliveryOutcome{kind, 0, printable_reason(std::string(group) + std::string(why))};
    };
    switch (fault) {
        case curl::Fault::kTimeout:
            return with(OutcomeKind::kRetry, "timeout: ");
        case curl::Fault::kConnect:
            return with(OutcomeKind::kRetry, "connect: ");
        case curl::Fault::kTls:
        case curl::Fault::kOwnCertificate:
            return with(OutcomeKind::kRetry, "tls: ");
        case curl::Fault::kRequest:
            return with(OutcomeKind::kPermanent, "request: ");
        case curl::Fault::kNone:
        case curl::Fault::kTransport:
            break;
    }
    return with(OutcomeKind::kRetry, "transport: ");
}

std::string public_detail_of(const curl::Reply& reply, const std::string& url) {
    return curl::shown_url(url, true) + remedy_for(reply, true);
}

std::string detail_of(const curl::Reply& reply, const std::string& url, bool url_secret) {
    std::string detail = curl::shown_url(url, url_secret);
    if (reply.status == 0) {
        return detail;
    }
    const std::string words = first_words(reply.body, kWordsBytesMax);
    detail += words.empty() ? " gave no reason" : " said \"" + words + "\"";
    return detail + remedy_for(reply, url_secret);
}

std::string printable_reason(std::string_view text) {
    std::string out(trimmed(text).substr(0, kReasonBytesMax));
    std::replace_if(
        out.begin(), out.end(), [](char c) { return c < 0x20 || c > 0x7E; }, '?');
    return out;
}

}  // namespace causeway::rules
