#include "rules/kinds/settings.h"

#include <charconv>

#include "core/base/check.h"

namespace causeway::rules {
namespace {

template <typename T>
const T& setting_in(const SinkSettings::ByName<T>& all, std::string_view name) {
    const auto at = all.find(name);
    CW_CHECK(at != all.end(), "no such setting: " + std::string(name));
    return at->second;
}

}  // namespace

const std::string& SinkSettings::text(std::string_view name) const {
    return setting_in(values, name);
}

std::uint32_t SinkSettings::number(std::string_view name) const {
    const std::string& digits = text(name);
    std::uint32_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
}

const std::vector<std::string>& SinkSettings::list(std::string_view name) const {
    return setting_in(lists, name);
}

const std::vector<TopicMap>& SinkSettings::topic_maps(std::string_view name) const {
    return setting_in(maps, name);
}

}  // namespace causeway::rules
