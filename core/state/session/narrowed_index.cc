#include "core/state/session/narrowed_index.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/message/read_filter.h"
#include "core/message/topic.h"

namespace causeway::state {
namespace {

// Subscriptions times permission rules could make too many parts. So a session gets this much
// memory, and some more for each byte of its read filter.
constexpr std::size_t kNarrowedBytesMin = 16U << 10;
constexpr std::size_t kNarrowedBytesPerRuleByte = 16;

// Takes the first topic level off. `rest` is nullopt behind the last one.
std::string_view take_topic_level(std::optional<std::string_view>& rest) {
    const std::string_view all = *rest;
    const std::size_t slash = all.find('/');
    rest = slash == std::string_view::npos ? std::nullopt : std::optional(all.substr(slash + 1));
    return all.substr(0, slash);
}

}  // namespace

std::string common_filter(std::string_view a, std::string_view b) {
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

bool NarrowedIndex::add(std::string_view filter, const Target& target, std::string_view readable) {
    const std::uint64_t session = target.session->id;
    const auto used = bytes_of_sessions_.find(session);
    const std::size_t used_bytes = used == bytes_of_sessions_.end() ? 0 : used->second;
    const std::size_t bytes_max = kNarrowedBytesMin + kNarrowedBytesPerRuleByte * readable.size();
    Narrowed narrowed{.target = target, .bytes = sizeof(Narrowed) + filter.size()};
    for (ByteReader in(readable); !in.at_end() && !in.failed();) {
        const bool allows = (in.u8() & kReadRuleAllows) != 0;
        const std::string_view topics = in.string();
        if (!valid_topic_filter(topics)) {
            return false;
        }
        std::string part = allows ? common_filter(filter, topics) : std::string();
        if (part.empty()) {
            continue;
        }
        narrowed.bytes += sizeof(Part) + part.size();
        if (part == filter || !valid_topic_filter(part) ||
            used_bytes + narrowed.bytes > bytes_max) {
            return false;
        }
        narrowed.parts.push_back(Part{std::move(part)});
    }
    Subscribers& subscribers = filters_[std::string(filter)];
    if (subscribers.by_session.empty()) {
        subscribers.place = by_filter_.insert(filter, &subscribers);
    }
    Narrowed& held = subscribers.by_session.emplace(session, std::move(narrowed)).first->second;
    for (Part& part : held.parts) {
        part.place = by_part_.insert(part.filter, &held);
        wide_.added(by_part_, part.filter, [](const Narrowed*) { return true; });
    }
    bytes_of_sessions_[session] += held.bytes;
    bytes_ += held.bytes;
    return true;
}

bool NarrowedIndex::remove(std::string_view filter, const Session& session) {
    const auto subscribers = filters_.find(filter);
    if (subscribers == filters_.end()) {
        return false;
    }
    const auto held = subscribers->second.by_session.extract(session.id);
    if (!held) {
        return false;
    }
    for (const Part& part : held.mapped().parts) {
        by_part_.erase_at(part.filter, part.place);
        wide_.removed(part.filter);
    }
    bytes_ -= held.mapped().bytes;
    const auto used = bytes_of_sessions_.find(session.id);
    used->second -= held.mapped().bytes;
    if (used->second == 0) {
        bytes_of_sessions_.erase(used);
    }
    if (subscribers->second.by_session.empty()) {
        by_filter_.erase_at(filter, subscribers->second.place);
        filters_.erase(subscribers);
    }
    return true;
}

const Session* NarrowedIndex::other_subscriber(std::string_view filter,
                                               const Session& session) const {
    const auto subscribers = filters_.find(filter);
    if (subscribers == filters_.end()) {
        return nullptr;
    }
    for (const auto& [id, one] : subscribers->second.by_session) {
        if (id != session.id) {
            return one.target.session;
        }
    }
    return nullptr;
}

void NarrowedIndex::match(std::string_view topic, bool all, std::vector<Target>& out) {
    if (filters_.empty()) {
        return;
    }
    ++matches_;
    const auto append = [&](Narrowed* one) {
        if (std::exchange(one->matched_in, matches_) != matches_) {
            out.push_back(one->target);
        }
    };
    by_part_.match(topic, append);
    // The reason code 0x10 (no matching subscribers) must consider sessions that may not read. Two
    // of each filter are enough, since only one can be the publisher with No Local.
    by_filter_.match(topic, [&](Subscribers* subscribers) {
        const std::size_t size = subscribers->by_session.size();
        std::for_each_n(subscribers->by_session.begin(),
                        all ? size : std::min<std::size_t>(size, 2),
                        [&](auto& one) { append(&one.second); });
    });
}

}  // namespace causeway::state
