// Tells which keys, client ids and topics belong to the devices of one erasure. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "core/message/erasure.h"
#include "core/message/usage.h"

namespace causeway::state {

class ErasedNames {
public:
    // The devices must outlive this object.
    explicit ErasedNames(const std::vector<ErasedDevice>& devices) {
        for (const ErasedDevice& device : devices) {
            keys_.insert(device.key);
            names_.insert(member_in(device.key));
            key_bytes_max_ = std::max(key_bytes_max_, device.key.size());
            if (!device.client_id.empty()) {
                client_ids_.insert(device.client_id);
            }
            if (device.name_is_unique) {
                unique_names_.insert(member_in(device.key));
            }
        }
    }

    [[nodiscard]] bool has_key(std::string_view key) const { return keys_.contains(key); }
    // Whether it is the client id that a device's record gives it.
    [[nodiscard]] bool has_client_id(std::string_view id) const { return client_ids_.contains(id); }
    // Whether the topic is a device's key, or goes on below it.
    [[nodiscard]] bool owns_topic(std::string_view topic) const {
        return begins_with_levels(topic, keys_);
    }
    // The same for a client id, which may also be the device's own.
    [[nodiscard]] bool owns(std::string_view client_id) const {
        return client_ids_.contains(client_id) || owns_topic(client_id);
    }
    // Whether the text has a device's key as whole levels.
    [[nodiscard]] bool has_key_within(std::string_view text) const {
        return has_levels(text, keys_);
    }
    // Whether it is a device's client id or name, and no other registered device's.
    [[nodiscard]] bool has_short_name(std::string_view text) const {
        return has_client_id(text) || unique_names_.contains(text);
    }
    // Whether the key of a rule has the name of one of them, which something else may have too.
    [[nodiscard]] bool may_own_rule_key(std::string_view key) const {
        return has_client_id(key) || has_levels(key, names_);
    }

private:
    using Texts = absl::flat_hash_set<std::string_view>;

    [[nodiscard]] bool begins_with_levels(std::string_view text, const Texts& wanted) const {
        for (std::size_t end = text.find('/'); end <= key_bytes_max_;
             end = text.find('/', end + 1)) {
            if (wanted.contains(text.substr(0, end))) {
                return true;
            }
        }
        return wanted.contains(text);
    }
    [[nodiscard]] bool has_levels(std::string_view text, const Texts& wanted) const {
        while (!begins_with_levels(text, wanted)) {
            const std::size_t slash = text.find('/');
            if (slash == std::string_view::npos) {
                return false;
            }
            text.remove_prefix(slash + 1);
        }
        return true;
    }

    Texts keys_;
    Texts names_;
    Texts unique_names_;
    Texts client_ids_;
    std::size_t key_bytes_max_ = 0;
};

}  // namespace causeway::state
