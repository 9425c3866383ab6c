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
    // Whether the topic is a device's key, or goes on below it.
    [[nodiscard]] bool owns_topic(std::string_view topic) const {
        return begins_with_levels(topic, keys_);
    }
    // The same for a client id, which may also be the device's own.
    [[nodiscard]] bool owns(std::string_view client_id) const {
        return client_ids_.contains(client_id) || owns_topic(client_id);
    }
    // Whether the key of a rule can stand only for one of the devices.
    [[nodiscard]] bool owns_rule_key(std::string_view key) const {
        return client_ids_.contains(key) || unique_names_.contains(key) || has_levels(key, keys_);
    }
    // Whether it has the name of one of them, which something else may have too.
    [[nodiscard]] bool may_own_rule_key(std::string_view key) const {
        return has_levels(key, names_);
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
