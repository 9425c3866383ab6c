#include "core/shadow/topics.h"

#include <algorithm>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/message/command.h"
#include "core/message/topic.h"

namespace causeway::shadow {

std::optional<Address> address_of(std::string_view topic) {
    if (topic.find('$') == std::string_view::npos) {
        return std::nullopt;
    }
    const std::string_view device = device_key(topic);
    const std::string_view behind = topic.substr(std::min(topic.size(), device.size() + 1));
    const std::string_view level = behind.substr(0, behind.find('/'));
    if (level != "$shadow" && level != "$commands") {
        return std::nullopt;
    }
    return Address{device.substr(0, device.find('/')), device,
                   level == "$shadow" ? Area::kShadow : Area::kCommands,
                   behind.substr(std::min(behind.size(), level.size() + 1))};
}

std::string_view id_of_request(const std::optional<Address>& address) {
    if (!address || address->area != Area::kCommands) {
        return {};
    }
    const std::string_view id = address->rest.substr(0, address->rest.find('/'));
    return address->rest.substr(id.size()) == "/request" ? id : std::string_view();
}

bool is_reserved(std::string_view topic, const FeaturesOf& features_of) {
    const auto address = address_of(topic);
    return address && features_of && features_of(address->product).has(address->area);
}

bool is_name(std::string_view name) {
    constexpr std::size_t kBytesMax = 64;
    return !name.empty() && name.size() <= kBytesMax && std::ranges::all_of(name, [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' ||
               c == ':' || c == '-';
    });
}

bool is_addressable(std::string_view device) {
    const std::size_t slash = device.find('/');
    return device.size() <= kRecordKeyBytesMax && valid_topic_name(device) &&
           topic_level_count(device) == 2 && is_name(device.substr(0, slash)) &&
           slash + 1 < device.size() && device[slash + 1] != '$';
}

std::string shadow_topic(std::string_view device, std::string_view name, std::string_view rest) {
    return name.empty() ? concat(device, "/$shadow/", rest)
                        : concat(device, "/$shadow/name/", name, "/", rest);
}

std::string command_topic(std::string_view device, std::string_view id, std::string_view last) {
    return concat(device, "/$commands/", id, "/", last);
}

}  // namespace causeway::shadow
