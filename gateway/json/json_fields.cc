#include "gateway/json/json_fields.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>

#include <absl/time/time.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/queue/name.h"

namespace causeway::api {
namespace {

constexpr std::size_t kMemberNameBytesMax = 256;

std::string range_text(std::uint64_t min, std::uint64_t max) {
    return std::to_string(min) + " to " + std::to_string(max);
}

// "1h30m"
std::optional<std::uint64_t> span_ms_of(std::string_view text) {
    constexpr std::string_view kUnits = "dhms";
    constexpr std::array<std::uint64_t, 4> kUnitMs = {86'400'000, 3'600'000, 60'000, 1'000};
    std::optional<std::uint64_t> sum;
    for (std::size_t unit = 0; !text.empty(); ++unit) {
        std::uint32_t count = 0;
        const auto [at, fault] = std::from_chars(text.data(), text.data() + text.size(), count);
        text.remove_prefix(at - text.data());
        unit = fault != std::errc{} || text.empty() ? kUnits.size() : kUnits.find(text[0], unit);
        if (unit >= kUnits.size()) {
            return std::nullopt;
        }
        sum = sum.value_or(0) + count * kUnitMs[unit];
        text.remove_prefix(1);
    }
    return sum;
}

std::optional<std::uint64_t> date_ms_of(std::string text) {
    std::replace(text.begin(), text.end(), ' ', '+');  // as a query has decoded the offset's sign
    absl::Time at;
    if (text.starts_with("inf") || !absl::ParseTime(absl::RFC3339_full, text, &at, nullptr)) {
        return std::nullopt;
    }
    return std::max<std::int64_t>(absl::ToUnixMillis(at), 0);
}

}  // namespace

const JsonView* JsonView::find(std::string_view name) const {
    for (const JsonView& item : items) {
        if (item.key == name) {
            return &item;
        }
    }
    return nullptr;
}

std::string item_place(std::string_view list, std::size_t index) {
    return concat(list, "[", std::to_string(index), "]");
}

JsonFields::JsonFields(const JsonView& object, std::string place, std::string& problem, Form form)
    : object_(object), place_(std::move(place)), problem_(problem), form_(form) {
    if (object.kind == JsonView::Kind::kObject || failed()) {
        return;
    }
    problem_ = form == Form::kRegistry
                   ? at_place("must be an object")
                   : (place_.empty() ? "the body" : place_) + " must be a JSON object";
}

std::string JsonFields::at_place(std::string_view what) const {
    return concat(place_, place_.empty() ? "" : ": ", what);
}

std::string JsonFields::place_of(std::string_view key) const {
    return concat(place_, place_.empty() ? "" : ".", key.substr(0, kMemberNameBytesMax));
}

void JsonFields::refuse(std::string_view key, std::string_view what) {
    if (!failed()) {
        problem_ = concat(place_of(key), form_ == Form::kRegistry ? ": " : " ", what);
    }
}

JsonFields& JsonFields::only_of(std::span<const std::string_view> keys) {
    std::uint64_t seen = 0;
    for (auto item = object_.items.begin(); item != object_.items.end() && !failed(); ++item) {
        const auto known = std::find(keys.begin(), keys.end(), item->key);
        if (known == keys.end()) {
            problem_ = form_ == Form::kRegistry
                           ? at_place("holds a key that is not known; ")
                           : concat("unknown key \"", place_of(item->key), "\": ");
            problem_ += keys.empty() ? "this takes none" : "use ";
            for (const std::string_view key : keys) {
                problem_.append(key == keys.front() ? "" : ", ").append(key);
            }
            break;
        }
        const std::uint64_t bit = std::uint64_t{1} << (known - keys.begin());
        if ((seen & bit) != 0) {
            problem_ = concat("the key ", place_of(item->key), " is given twice");
        }
        seen |= bit;
    }
    return *this;
}

void JsonFields::require(std::string_view key) {
    if (find(key) == nullptr) {
        refuse(key, form_ == Form::kRegistry ? "is missing" : "is required");
    }
}

const JsonView* JsonFields::find(std::string_view key) const {
    const JsonView* value = object_.find(key);
    const bool is_null = value != nullptr && value->kind == JsonView::Kind::kNull;
    return is_null && form_ == Form::kRequest ? nullptr : value;
}

std::string_view JsonFields::text(std::string_view key, std::size_t bytes_max) {
    const JsonView* value = find(key);
    if (value == nullptr) {
        return {};
    }
    if (value->kind != JsonView::Kind::kText) {
        refuse(key, "must be a string");
    } else if (value->text.size() > bytes_max) {
        refuse(key, "must have at most " + std::to_string(bytes_max) + " bytes");
        return {};
    }
    return value->text;
}

std::string JsonFields::base64(std::string_view key) {
    std::string bytes;
    if (!decode_base64(text(key), bytes)) {
        refuse(key, "must be base64");
    }
    return bytes;
}

std::string_view JsonFields::queue_name(std::string_view key) {
    const std::string_view name = text(key);
    if (name.empty() || is_queue_name(name)) {
        return name;
    }
    refuse(key, "must be a queue name, which is 1 to 128 of A-Z a-z 0-9 - _ .");
    return {};
}

std::optional<std::uint64_t> JsonFields::wide(std::string_view key, std::uint64_t min,
                                              std::uint64_t max) {
    const JsonView* value = find(key);
    if (value == nullptr) {
        return std::nullopt;
    }
    if (value->number && *value->number >= min && *value->number <= max) {
        return value->number;
    }
    refuse(key, "must be a whole number from " + range_text(min, max));
    return std::nullopt;
}

std::optional<std::uint32_t> JsonFields::number(std::string_view key, std::uint32_t min,
                                                std::uint32_t max) {
    const auto value = wide(key, min, max);
    return value ? std::optional(static_cast<std::uint32_t>(*value)) : std::nullopt;
}

bool JsonFields::flag(std::string_view key) {
    const JsonView* value = find(key);
    const JsonView::Kind kind = value == nullptr ? JsonView::Kind::kFalse : value->kind;
    if (kind != JsonView::Kind::kTrue && kind != JsonView::Kind::kFalse) {
        refuse(key, "must be true or false");
    }
    return kind == JsonView::Kind::kTrue;
}

bool JsonFields::switched_on(std::string_view key) {
    const std::string_view value = names(key) ? text(key) : "0";
    const bool on = value.empty() || value == "true" || value == "1";
    if (!on && value != "false" && value != "0") {
        refuse(key, "must stand alone, or be true or false");
    }
    return on;
}

std::span<const JsonView> JsonFields::list(std::string_view key, std::size_t min, std::size_t max) {
    const JsonView* value = find(key);
    if (value != nullptr && value->kind == JsonView::Kind::kList && value->items.size() >= min &&
        value->items.size() <= max) {
        return value->items;
    }
    if (value != nullptr || min != 0) {
        refuse(key, form_ == Form::kRegistry && min == 0
                        ? concat("must be an array of at most ", max)
                        : "must be a list of " + range_text(min, max) + " entries");
    }
    return {};
}

std::vector<std::string_view> JsonFields::texts(std::string_view key, std::size_t max,
                                                std::size_t bytes_max) {
    std::vector<std::string_view> all;
    for (const JsonView& item : list(key, 0, max)) {
        if (item.text.empty() || item.text.size() > bytes_max) {
            refuse(item_place(key, all.size()),
                   "must be a string of " + range_text(1, bytes_max) + " bytes");
            return {};
        }
        all.push_back(item.text);
    }
    return all;
}

std::span<const JsonView> JsonFields::members(std::string_view key, std::size_t max) {
    const JsonView* value = find(key);
    if (value == nullptr) {
        return {};
    }
    if (value->kind != JsonView::Kind::kObject || value->items.size() > max) {
        refuse(key, "must be an object with at most " + std::to_string(max) + " keys");
        return {};
    }
    std::set<std::string_view> seen;
    for (const JsonView& item : value->items) {
        if (item.key.empty() || item.key.size() > kMemberNameBytesMax) {
            refuse(key, "must have keys of " + range_text(1, kMemberNameBytesMax) + " bytes");
        } else if (!seen.insert(item.key).second) {
            inner(key).refuse(item.key, "is given twice");
        }
    }
    return value->items;
}

JsonFields JsonFields::inner(std::string_view key) {
    static const JsonView absent{JsonView::Kind::kObject, {}, {}, {}, {}, 0};
    const JsonView* value = find(key);
    return {value == nullptr ? absent : *value, place_of(key), problem_, form_};
}

JsonFields JsonFields::item(std::string_view key, std::size_t index) {
    return {find(key)->items[index], place_of(item_place(key, index)), problem_, form_};
}

PastTime JsonFields::time(std::string_view key, std::uint64_t now_ms) {
    // A smaller number is seconds by mistake, and would rewind to 1970.
    constexpr std::uint64_t kLeastMs = 100'000'000'000;
    const JsonView* value = find(key);
    if (value == nullptr) {
        return {};
    }
    // Neither member is left at 0, which would ask for nothing.
    if (const auto ago = span_ms_of(value->text)) {
        return {now_ms > *ago ? now_ms - *ago : 1, std::max<std::uint64_t>(*ago, 1)};
    }
    const bool counted = value->number && (*value->number == 0 || *value->number >= kLeastMs);
    if (const auto at = counted ? value->number : date_ms_of(std::string(value->text))) {
        return {std::max<std::uint64_t>(*at, 1), 0};
    }
    refuse(key,
           "must be a time: how long ago, such as 90s, 10m, 1h30m or 2d, a date such as "
           "2026-03-01T12:00:00Z, or milliseconds since 1970");
    return {};
}

}  // namespace causeway::api
