#include "cluster/client/crossing.h"

#include <algorithm>
#include <utility>

#include "core/message/run.h"

namespace causeway::node {

Crossing::Meaning Crossing::meaning_of(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    ByteReader in(command.substr(1));
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return {run.at_home ? Way::kForwarded : Way::kDirect, run.client_id, {run.topic}};
    }
    if (Publish one; kind == CommandKind::kPublish && decode(in, one) && one.epoch != 0) {
        return {one.qos == 2 || one.at_home ? Way::kForwarded : Way::kDirect,
                one.client_id,
                {one.topic}};
    }
    if (Subscribe subscribe; kind == CommandKind::kSubscribe && decode(in, subscribe)) {
        Meaning meaning{Way::kFilter};
        for (const SubscriptionRequest& request : subscribe.filters) {
            meaning.names.push_back(request.filter);
        }
        return meaning;
    }
    if (Unsubscribe leave; kind == CommandKind::kUnsubscribe && decode(in, leave)) {
        return {Way::kFilter, {}, {leave.filters.begin(), leave.filters.end()}};
    }
    if (Close close; kind == CommandKind::kClose && decode(in, close)) {
        return {close.reason == CloseReason::kNormal ? Way::kNone : Way::kBehind};
    }
    if (kind == CommandKind::kBarrier) {
        return {Way::kBehind};
    }
    if (Open open; kind == CommandKind::kOpen && decode(in, open)) {
        return {Way::kNone, open.client_id};
    }
    return {};
}

bool Crossing::note(Line& line, const Meaning& meaning) const {
    UnderWay& before = line.under_way;
    switch (meaning.way) {
        case Way::kNone:
            return true;
        case Way::kBehind:
            return before.abroad.empty();
        case Way::kFilter:
            if (!before.abroad.empty() || std::ranges::any_of(meaning.names, [&](auto filter) {
                    return before.filters.contains(filter);
                })) {
                return false;
            }
            for (const std::string_view filter : meaning.names) {
                before.filters.emplace(filter);
            }
            return true;
        case Way::kDirect:
        case Way::kForwarded:
            break;
    }
    const std::string_view topic = meaning.names.front();
    return before.filters.empty() &&
           (slots_.set_of(topic) == slots_.owner(line.home) ||
            before.abroad.emplace(topic, meaning.way).first->second == meaning.way);
}

std::vector<Unnumbered> Crossing::begin(const std::vector<GroupId>& halves, MonoMs now) {
    dividing_ = true;
    begun_at_ = now;
    halves_.insert(halves.begin(), halves.end());
    held_clients_.clear();
    return take_if([](const Unnumbered&) { return true; });
}

void Crossing::end() {
    dividing_ = false;
    drop_idle_lines();
}

void Crossing::drop_idle_lines() {
    std::erase_if(lines_, [](const auto& item) { return item.second.held.empty(); });
    std::erase_if(held_clients_,
                  [this](const auto& item) { return !lines_.contains(item.second); });
    if (lines_.empty()) {
        halves_.clear();
    }
}

bool Crossing::holds(Unnumbered& one) {
    const Meaning meaning = meaning_of(one.command);
    std::uint64_t connection = connection_of(one.tag);
    // The client's next OPEN must not pass the end of its last connection.
    if (const auto earlier = held_clients_.find(meaning.client_id);
        meaning.way == Way::kNone && earlier != held_clients_.end()) {
        connection = earlier->second;
    }
    if (!lines_.contains(connection) && (!dividing_ || meaning.way == Way::kNone)) {
        return false;
    }
    Line& line = lines_[connection];
    if (!meaning.client_id.empty()) {
        line.client_id = meaning.client_id;
        line.home = slot_of(meaning.client_id);
    } else if (meaning.way != Way::kNone && one.slot != kNoSlot) {
        line.home = one.slot;
    }
    if (line.held.empty()) {
        if (note(line, meaning)) {
            return false;
        }
        line.stage = Stage::kAnswers;
        line.since = begun_at_;
    }
    if (!line.client_id.empty()) {
        held_clients_[line.client_id] = connection;
    }
    line.held.push_back(std::move(one));
    return true;
}

void Crossing::add_barriers(std::uint64_t connection, Line& line,
                            std::vector<Unnumbered>& out) const {
    const bool outward = line.stage == Stage::kAnswers;
    line.stage = outward ? Stage::kOutward : Stage::kBack;
    const CommandTag tag{static_cast<std::uint32_t>(connection >> 32U), 0,
                         static_cast<std::uint32_t>(connection)};
    const GroupId home = slots_.owner(line.home);
    for (const GroupId other : halves_) {
        if (other != home) {
            const Barrier barrier{line.client_id, {outward ? other : home}};
            out.push_back({tag, kept_form(barrier), kNoSlot, outward ? home : other});
        }
    }
}

std::vector<Unnumbered> Crossing::go_on(const std::set<std::uint64_t>& busy, MonoMs now) {
    std::vector<Unnumbered> out;
    for (auto& [connection, line] : lines_) {
        const bool gives_way = now - line.since >= kWaitMs;
        if (busy.contains(connection) && !gives_way) {
            continue;
        }
        line.since = now;
        if (line.stage != Stage::kBack && !gives_way) {
            add_barriers(connection, line, out);
            continue;
        }
        line.stage = Stage::kAnswers;
        line.under_way = {};
        while (!line.held.empty() &&
               (gives_way || note(line, meaning_of(line.held.front().command)))) {
            out.push_back(std::move(line.held.front()));
            line.held.pop_front();
        }
    }
    drop_idle_lines();
    return out;
}

std::vector<Unnumbered> Crossing::take_if(const std::function<bool(const Unnumbered&)>& chosen) {
    std::vector<Unnumbered> taken;
    for (auto& [connection, line] : lines_) {
        for (Unnumbered& one : std::exchange(line.held, {})) {
            if (chosen(one)) {
                taken.push_back(std::move(one));
            } else {
                line.held.push_back(std::move(one));
            }
        }
    }
    if (!dividing_) {
        drop_idle_lines();
    }
    return taken;
}

}  // namespace causeway::node
