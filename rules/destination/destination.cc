#include "rules/destination/destination.h"

#include <algorithm>
#include <charconv>

#include "rules/sink/delivery_ids.h"

namespace causeway::rules {

std::string_view Record::property(std::string_view name) const {
    const auto at = std::ranges::find(properties, name, &HttpHeaderView::name);
    return at == properties.end() ? std::string_view() : at->value;
}

std::optional<Record> parse_record(std::string_view bytes, std::string_view key) {
    auto request = parse_http_request(bytes);
    if (!request || request->headers.size() < 2 || request->headers[0].name != kIdProperty ||
        request->headers[1].name != kMadeAtProperty) {
        return std::nullopt;
    }
    Record record{request->headers[0].value, 0, key, request->body, {}, bytes};
    const std::string_view digits = request->headers[1].value;
    std::from_chars(digits.data(), digits.data() + digits.size(), record.made_at_ms);
    record.properties = std::move(request->headers);
    record.properties.erase(record.properties.begin(), record.properties.begin() + 2);
    return record;
}

}  // namespace causeway::rules
