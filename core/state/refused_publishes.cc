#include "core/state/refused_publishes.h"

#include <algorithm>
#include <string>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Row keys are reused in a ring, because these rows are written when the disk is nearly full.
std::string key_of_refusal(std::uint64_t n) {
    return key_of(Table::kRefused, n % RefusedPublishes::kRememberedMax);
}

}  // namespace

bool RefusedPublishes::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kRefused);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view value) {
        RefusedRow row;
        ok = decode(value, row) && !rows_.contains(row.n) &&
             !by_identity_.contains(identity_of(row));
        add_to_indexes(row);
        return ok;
    });
    return ok;
}

bool RefusedPublishes::is_overtaken(const PublishMark& mark) const {
    const auto is_passed = [this](const Identities::value_type& refusal) {
        const std::uint64_t flow = std::get<2>(refusal.first);
        const auto passed = overtaken_.lower_bound(Place{flow, refusal.second});
        return passed != overtaken_.end() && passed->first == flow;
    };
    return mark.resent &&
           std::any_of(by_identity_.lower_bound({mark.packet, mark.content, 0}),
                       by_identity_.upper_bound({mark.packet, mark.content, ~std::uint64_t{0}}),
                       is_passed);
}

auto RefusedPublishes::first_of(std::uint64_t packet) const -> Identities::const_iterator {
    const auto at = by_identity_.lower_bound({packet, 0, 0});
    return at != by_identity_.end() && std::get<0>(at->first) == packet ? at : by_identity_.end();
}

void RefusedPublishes::on_refused(const PublishMark& mark) {
    if (mark.packet == 0 || context_.below_level_3() || is_overtaken(mark)) {
        return;
    }
    forget_packet(mark.packet);
    append({mark.packet, mark.flow, mark.content, false});
}

void RefusedPublishes::append(const RefusalMark& mark) {
    const std::uint64_t n = rows_.empty() ? 0 : rows_.rbegin()->first + 1;
    if (!rows_.empty() && rows_.begin()->first + kRememberedMax <= n) {
        forget(rows_.begin()->first);
    }
    write(RefusedRow{n, mark.packet, mark.flow, mark.content, mark.overtaken});
}

std::vector<RefusalMark> RefusedPublishes::newest(std::size_t count) const {
    std::vector<RefusalMark> marks;
    for (auto at = rows_.rbegin(); at != rows_.rend() && marks.size() < count; ++at) {
        const RefusedRow& row = at->second;
        marks.push_back({row.packet, row.flow, row.content, row.overtaken});
    }
    std::ranges::reverse(marks);
    return marks;
}

std::vector<RefusalMark> RefusedPublishes::overtaken_by(const Publish& publish,
                                                        std::size_t count) const {
    const PublishMark own = mark_of(publish);
    std::vector<RefusalMark> marks;
    auto at = by_flow_.lower_bound({own.flow, ~std::uint64_t{0}});
    while (marks.size() < count && at != by_flow_.begin() && (--at)->first == own.flow &&
           !overtaken_.contains(*at)) {
        if (const RefusedRow& row = rows_.at(at->second); row.packet != own.packet) {
            marks.push_back({row.packet, row.flow, row.content, true});
        }
    }
    std::ranges::reverse(marks);
    return marks;
}

void RefusedPublishes::adopt(const RefusalMark& mark) {
    const auto known = context_.below_level_21()
                           ? first_of(mark.packet)
                           : std::as_const(by_identity_).find(identity_of(mark));
    if (known == by_identity_.cend()) {
        append(mark);
    } else if (RefusedRow row = rows_.at(known->second);
               row.flow == mark.flow && mark.overtaken && !std::exchange(row.overtaken, true)) {
        write(row);  // It came with an earlier try of the owner.
    }
}

void RefusedPublishes::on_accepted(const Publish& publish) {
    if (publish.packet_id != 0) {
        forget_packet(packet_of(publish));
        overtake_before({flow_of(publish), ~std::uint64_t{0}});
    }
}

void RefusedPublishes::overtake_before(const Place& place) {
    auto before = by_flow_.lower_bound(place);
    if (before == by_flow_.begin() || (--before)->first != place.first) {
        return;
    }
    RefusedRow row = rows_.at(before->second);
    if (!std::exchange(row.overtaken, true)) {
        write(row);
    }
}

void RefusedPublishes::add_to_indexes(const RefusedRow& row) {
    rows_[row.n] = row;
    by_identity_[identity_of(row)] = row.n;
    by_flow_.emplace(row.flow, row.n);
    if (row.overtaken) {
        overtaken_.emplace(row.flow, row.n);
    }
}

void RefusedPublishes::write(const RefusedRow& row) {
    add_to_indexes(row);
    std::string value;
    encode(row, value);
    context_.kv.put(key_of_refusal(row.n), value);
}

void RefusedPublishes::forget_packet(std::uint64_t packet) {
    for (auto at = first_of(packet); at != by_identity_.cend(); at = first_of(packet)) {
        forget(at->second);
    }
}

void RefusedPublishes::forget(std::uint64_t n) {
    const RefusedRow& row = rows_.at(n);
    const Place place{row.flow, n};
    by_identity_.erase(identity_of(row));
    rows_.erase(n);
    by_flow_.erase(place);
    context_.kv.erase(key_of_refusal(n));
    if (overtaken_.erase(place) != 0) {
        overtake_before(place);
    }
}

}  // namespace causeway::state
