#include "gateway/http/setting_json.h"

#include <algorithm>
#include <type_traits>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "core/base/check.h"

namespace causeway::api {
namespace {

constexpr std::size_t kListEntriesMax = 32;

using Limit = std::optional<std::uint64_t>;

std::vector<std::uint32_t> read_numbers(JsonFields& body, const Setting& setting) {
    const auto [min, max] = setting.range;
    std::vector<std::uint32_t> numbers;
    for (const JsonView& item : body.list(setting.key, 0, kListEntriesMax)) {
        if (!item.number || *item.number < min || *item.number > max) {
            body.refuse(item_place(setting.key, numbers.size()),
                        absl::StrCat("must be a whole number from ", min, " to ", max));
        }
        numbers.push_back(static_cast<std::uint32_t>(item.number.value_or(0)));
    }
    return numbers;
}

}  // namespace

Json json_of_table(std::span<const Setting> table) {
    Json json = Json::object();
    for (const Setting& setting : table) {
        const std::string key(setting.key);
        const auto write = [&]<typename Held>(const Held& held) {
            if constexpr (std::is_same_v<Held, Setting::Choice>) {
                json[key] = held.words[*held.index];
            } else if constexpr (std::is_same_v<Held, Limit*>) {
                json[key] = *held ? Json(**held) : Json();
            } else if constexpr (std::is_pointer_v<Held>) {
                json[key] = *held;
            }
        };
        std::visit(write, setting.member);
    }
    return json;
}

void read_setting(JsonFields& body, const Setting& setting, const Setting& usual) {
    const JsonView* given = body.find(setting.key);
    if (const auto number = usual.number()) {
        setting.set_number(
            given == nullptr || given->number == number
                ? *number
                : body.wide(setting.key, setting.range.min, setting.range.max).value_or(0));
    } else if (auto* flag = setting.as<bool>()) {
        *flag = given == nullptr ? *usual.as<bool>() : body.flag(setting.key);
    } else if (auto* text = setting.as<std::string>()) {
        *text = given == nullptr ? *usual.as<std::string>() : body.text(setting.key);
    } else if (auto* numbers = setting.as<std::vector<std::uint32_t>>()) {
        *numbers = read_numbers(body, setting);
    } else {
        CW_CHECK(std::holds_alternative<Setting::Custom>(setting.member), setting.key);
    }
}

std::string shape_of(const Setting& setting) {
    if (const auto* custom = std::get_if<Setting::Custom>(&setting.member)) {
        return std::string(custom->shape);
    }
    if (const auto* choice = std::get_if<Setting::Choice>(&setting.member)) {
        return absl::StrJoin(
            std::vector<std::string>(choice->words.begin() + 1, choice->words.end()), "|");
    }
    const auto [min, max] = setting.range;
    std::string number =
        max == Setting::Range{}.max
            ? "int"
            : absl::StrCat(std::min(min, setting.number().value_or(min)), "..", max);
    if (setting.number()) {
        return number;
    }
    return setting.as<Limit>() != nullptr                        ? number + "?"
           : setting.as<std::vector<std::uint32_t>>() != nullptr ? "[" + number + "]"
           : setting.as<std::vector<std::string>>() != nullptr   ? "[text]"
           : setting.as<bool>() != nullptr                       ? "bool"
                                                                 : "text";
}

}  // namespace causeway::api
