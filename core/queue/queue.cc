#include "core/queue/queue.h"

#include <algorithm>

#include "core/queue/command.h"

namespace causeway::mq {
namespace {

// The words of a key. The empty key has none.
struct Words {
    explicit Words(std::string_view key) : rest(key), over(key.empty()) {}

    [[nodiscard]] std::string_view first() const { return rest.substr(0, rest.find('.')); }
    void next() {
        const std::size_t dot = rest.find('.');
        over = dot == std::string_view::npos;
        rest.remove_prefix(over ? rest.size() : dot + 1);
    }

    std::string_view rest;
    bool over;
};

}  // namespace

bool has_tag(std::string_view tags, std::string_view tag) {
    for (ByteReader in(tags); !in.at_end();) {
        if (in.string() == tag) {
            return true;
        }
    }
    return false;
}

// Only the last `#` ever has to take more words, so the time is never exponential.
bool binds(std::string_view binding_key, std::string_view routing_key) {
    Words pattern(binding_key);
    Words key(routing_key);
    bool has_hash = false;
    Words behind_hash = pattern;
    Words not_taken = key;
    while (!key.over || pattern.first() == "#") {
        if (pattern.first() == "#") {
            pattern.next();
            has_hash = true;
            behind_hash = pattern;
            not_taken = key;
        } else if (!pattern.over && (pattern.first() == "*" || pattern.first() == key.first())) {
            pattern.next();
            key.next();
        } else if (has_hash) {
            not_taken.next();
            pattern = behind_hash;
            key = not_taken;
        } else {
            return false;
        }
    }
    return pattern.over;
}

bool wants(const Subscription& subscription, const Message& message) {
    const auto any = [](const std::vector<std::string>& all, auto holds) {
        return all.empty() || std::any_of(all.begin(), all.end(), holds);
    };
    return any(subscription.tags, [&](const auto& tag) { return has_tag(message.tags, tag); }) &&
           any(subscription.binding_keys,
               [&](const auto& key) { return binds(key, message.topic); });
}

std::uint32_t retry_delay_s(const Settings& settings, std::uint32_t receive_count) {
    constexpr std::size_t kDoublingsMax = 9;
    const std::size_t before = std::max(receive_count, 1U) - 1;
    return settings.retry_s.empty()
               ? 1U << std::min(before, kDoublingsMax)
               : settings.retry_s[std::min(before, settings.retry_s.size() - 1)];
}

bool takes_space(const Command& command) {
    const auto* settle = std::get_if<Settle>(&command.action);
    return std::holds_alternative<Send>(command.action) ||
           std::holds_alternative<Prepare>(command.action) ||
           std::holds_alternative<FanOut>(command.action) ||
           (settle != nullptr && !settle->sends.empty());
}

}  // namespace causeway::mq
