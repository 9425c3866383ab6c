#include "core/state/session/permitted_filter_index.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/message/read_filter.h"
#include "core/message/topic.h"

namespace causeway::state {
namespace {

// Subscriptions times permission rules could make too many parts. So a session gets this much
// memory, and some more for each byte of its read filter.
constexpr std::size_t kSessionIndexBytesMin = 16U << 10;
constexpr std::size_t kIndexBytesPerRuleByte = 16;

// Takes the first topic level off. `rest` is nullopt behind the last one.
std::string_view take_topic_level(std::optional<std::string_view>& rest) {
    const std::string_view all = *rest;
    const std::size_t slash = all.find('/');
    rest = slash == std::string_view::npos ? std::nullopt : std::optional(all.substr(slash + 1));
    return all.substr(0, slash);
}

}  // namespace

std::string intersect_filters(std::string_view a, std::string_view b) {
    if (a.starts_with('$') != b.starts_with('$')) {  // [MQTT-4.7.2-1]
        return {};
    }
    std::string common;
    std::optional<std::string_view> rest_a = a;
    std::optional<std::string_view> rest_b = b;
    while (rest_a && rest_b) {
        if (*rest_a == "#" || *rest_b == "#") {
            common += *rest_a == "#" ? *rest_b : *rest_a;
            return common;
        }
        const std::string_view of_a = take_topic_level(rest_a);
        const std::string_view of_b = take_topic_level(rest_b);
        if (of_a != of_b && of_a != "+" && of_b != "+") {
            return {};
        }
        common.append(of_a == "+" ? of_b : of_a).push_back('/');
    }
    if (rest_a.value_or("#") != "#" || rest_b.value_or("#") != "#") {  // "a/#" also matches "a".
        return {};
    }
    common.pop_back();
    return common;
}

bool PermittedFilterIndex::try_add_subscription(std::string_view filter, const MatchTarget& target,
                                                std::string_view read_filter) {
    const std::uint64_t session = target.session->id;
    const auto used = memory_bytes_by_session_id_.find(session);
    const std::size_t used_bytes = used == memory_bytes_by_session_id_.end() ? 0 : used->second;
    const std::size_t bytes_max =
        kSessionIndexBytesMin + kIndexBytesPerRuleByte * read_filter.size();
    IndexedSubscription narrowed{.target = target,
                                 .memory_bytes = sizeof(IndexedSubscription) + filter.size()};
    for (ByteReader in(read_filter); !in.at_end() && !in.failed();) {
        const bool allows = (in.u8() & kReadRuleAllows) != 0;
        const std::string_view topics = in.string();
        if (!valid_topic_filter(topics)) {
            return false;
        }
        std::string part = allows ? intersect_filters(filter, topics) : std::string();
        if (part.empty()) {
            continue;
        }
        narrowed.memory_bytes += sizeof(PermittedFilter) + part.size();
        if (part == filter || !valid_topic_filter(part) ||
            used_bytes + narrowed.memory_bytes > bytes_max) {
            return false;
        }
        narrowed.permitted_filters.push_back(PermittedFilter{std::move(part)});
    }
    FilterSubscribers& subscribers = subscribers_by_filter_[std::string(filter)];
    if (subscribers.by_session_id.empty()) {
        subscribers.trie_position = subscribed_filter_trie_.insert(filter, &subscribers);
    }
    IndexedSubscription& held =
        subscribers.by_session_id.emplace(session, std::move(narrowed)).first->second;
    for (PermittedFilter& part : held.permitted_filters) {
        part.trie_position = permitted_filter_trie_.insert(part.filter, &held);
        filters_with_many_subscribers_.on_subscription_added(
            permitted_filter_trie_, part.filter, [](const IndexedSubscription*) { return true; });
    }
    memory_bytes_by_session_id_[session] += held.memory_bytes;
    subscription_memory_bytes_ += held.memory_bytes;
    return true;
}

bool PermittedFilterIndex::remove_subscription(std::string_view filter, const Session& session) {
    const auto subscribers = subscribers_by_filter_.find(filter);
    if (subscribers == subscribers_by_filter_.end()) {
        return false;
    }
    const auto held = subscribers->second.by_session_id.extract(session.id);
    if (!held) {
        return false;
    }
    for (const PermittedFilter& part : held.mapped().permitted_filters) {
        permitted_filter_trie_.erase_at(part.filter, part.trie_position);
        filters_with_many_subscribers_.on_subscription_removed(part.filter);
    }
    subscription_memory_bytes_ -= held.mapped().memory_bytes;
    const auto used = memory_bytes_by_session_id_.find(session.id);
    used->second -= held.mapped().memory_bytes;
    if (used->second == 0) {
        memory_bytes_by_session_id_.erase(used);
    }
    if (subscribers->second.by_session_id.empty()) {
        subscribed_filter_trie_.erase_at(filter, subscribers->second.trie_position);
        subscribers_by_filter_.erase(subscribers);
    }
    return true;
}

const Session* PermittedFilterIndex::other_subscriber(std::string_view filter,
                                                      const Session& session) const {
    const auto subscribers = subscribers_by_filter_.find(filter);
    if (subscribers == subscribers_by_filter_.end()) {
        return nullptr;
    }
    for (const auto& [id, one] : subscribers->second.by_session_id) {
        if (id != session.id) {
            return one.target.session;
        }
    }
    return nullptr;
}

void PermittedFilterIndex::match(std::string_view topic, bool also_denied,
                                 std::vector<MatchTarget>& out) {
    if (subscribers_by_filter_.empty()) {
        return;
    }
    ++match_count_;
    const auto append = [&](IndexedSubscription* one) {
        if (std::exchange(one->last_returned_by_match_call, match_count_) != match_count_) {
            out.push_back(one->target);
        }
    };
    permitted_filter_trie_.match(topic, append);
    // The reason code 0x10 (no matching subscribers) must consider sessions that may not read. Two
    // of each filter are enough, since only one can be the publisher with No Local.
    subscribed_filter_trie_.match(topic, [&](FilterSubscribers* subscribers) {
        const std::size_t size = subscribers->by_session_id.size();
        std::for_each_n(subscribers->by_session_id.begin(),
                        also_denied ? size : std::min<std::size_t>(size, 2),
                        [&](auto& one) { append(&one.second); });
    });
}

}  // namespace causeway::state
