// Describes what is full in a set, as the set stores and sends it (shortages.h). Plain data.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"
#include "core/base/tagged.h"
#include "core/message/command.h"
#include "core/message/usage_fields.h"

namespace causeway::state {

// This names a queue, outbox or stream that a rule with memory has filled beyond its limit.
struct FullRuleTarget {
    std::string rule;
    std::uint64_t rule_version = 0;
    RouteKind kind{};
    std::string name;

    friend bool operator==(const FullRuleTarget&, const FullRuleTarget&) = default;
};

// This names a full inbox that makes publishes fail, by its product's `refuse_when_full` or by
// overflow.h.
struct FullInbox {
    std::uint64_t session_id = 0;
    std::string encoded_filters;  // This lists the filters that are subscribed above QoS 0.
    std::string read_filter;      // core/message/read_filter.h has the encoding.

    friend bool operator==(const FullInbox&, const FullInbox&) = default;
};

// This names an owner, or one of its devices or streams, that has used up its share or quota, from
// level 21 on.
struct ExhaustedOwnerShare {
    Budget budget{};  // This is kStreamBytes, or kRetainedMessages for their count or bytes.
    std::string owner_and_member;

    friend bool operator==(const ExhaustedOwnerShare&, const ExhaustedOwnerShare&) = default;
};

struct Shortage {
    static constexpr std::size_t kExhaustedSharesMax = 256;  // A further share replaces the oldest.

    bool is_disk_low = false;  // The disk of the set's leader is nearly full.
    bool has_full_peer_channel = false;
    bool is_retained_table_full = false;  // Retained messages without an owner exceed their share.
    bool are_all_inboxes_full = false;    // The inboxes have used up their reserve too.
    std::vector<FullRuleTarget> full_rule_targets;
    std::vector<FullInbox> full_inboxes;
    std::vector<ExhaustedOwnerShare> exhausted_owner_shares;

    [[nodiscard]] bool empty() const {
        return !is_disk_low && !has_full_peer_channel && !is_retained_table_full &&
               !are_all_inboxes_full && full_rule_targets.empty() && full_inboxes.empty() &&
               exhausted_owner_shares.empty();
    }
    [[nodiscard]] bool refuses(Budget budget, std::string_view owner_and_member) const {
        return std::ranges::any_of(exhausted_owner_shares, [&](const ExhaustedOwnerShare& full) {
            return full.budget == budget && (full.owner_and_member == owner_and_member ||
                                             full.owner_and_member == owner_in(owner_and_member));
        });
    }
};

struct ShortageRow {
    struct PeerShortage {
        GroupId set;
        Shortage shortage;
    };
    Shortage own_shortage;
    std::uint64_t notified_set_count = 0;      // So many other sets were sent `own_shortage`.
    std::vector<PeerShortage> peer_shortages;  // An empty shortage is not listed.

    [[nodiscard]] bool has_any_shortage() const {
        return !peer_shortages.empty() || !own_shortage.empty();
    }
    [[nodiscard]] const Shortage& shortage_reported_by(GroupId set) const {
        static const Shortage none;
        for (const PeerShortage& one : peer_shortages) {
            if (one.set == set) {
                return one.shortage;
            }
        }
        return none;
    }
};

void fields(auto& a, flat::Is<Shortage> auto& v) {
    bool has_shares = !v.exhausted_owner_shares.empty();
    a.packed(flat::bits<0x01>("the disk is nearly full", v.is_disk_low),
             flat::bits<0x02>("a way is full", v.has_full_peer_channel),
             flat::bits<0x04>("the table of retained messages is full", v.is_retained_table_full),
             flat::bits<0x08>("has full shares, from level 17", has_shares),
             flat::bits<0x10>("all inboxes are full, from level 22", v.are_all_inboxes_full));
    a.when("has full shares", has_shares, [&] {
        a.list("full shares", v.exhausted_owner_shares, Shortage::kExhaustedSharesMax,
               [&](auto& full) {
                   budget_field(a, full.budget);
                   a.string("holder", full.owner_and_member);
               });
    });
    a.list("full targets of rules with memory", v.full_rule_targets, flat::kAnyCount,
           [&](auto& target) {
               a.string("rule", target.rule);
               a.varint("version of the rules", target.rule_version);
               a.fixed("kind of output", target.kind);
               a.string("name", target.name);
           });
    a.list("full inboxes that refuse", v.full_inboxes, flat::kAnyCount, [&](auto& inbox) {
        a.varint("session", inbox.session_id);
        a.string("filters (a string each)", inbox.encoded_filters);
        a.string("read filter", inbox.read_filter);
    });
}

void fields(auto& a, flat::Is<ShortageRow> auto& v) {
    fields(a, v.own_shortage);
    a.varint("sets that were told", v.notified_set_count);
    a.list("other sets", v.peer_shortages, flat::kAnyCount, [&](auto& one) {
        a.varint("set", one.set);
        fields(a, one.shortage);
    });
}

}  // namespace causeway::state
