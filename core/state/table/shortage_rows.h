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

// A queue, outbox or stream that a rule with memory has filled beyond its limit.
struct FullTarget {
    std::string rule;
    std::uint64_t rule_version = 0;
    RouteKind kind{};
    std::string name;

    friend bool operator==(const FullTarget&, const FullTarget&) = default;
};

// A full inbox that makes publishes fail, by its product's `refuse_when_full` or by Overflow.
struct FullInbox {
    std::uint64_t session = 0;
    std::string filters;   // { string }, of its subscriptions above QoS 0
    std::string readable;  // core/message/read_filter.h

    friend bool operator==(const FullInbox&, const FullInbox&) = default;
};

// A tenant or member (core/message/usage.h) that has used up its share or quota, from level 21 on.
struct FullShare {
    Budget budget{};  // kRetainedMessages, which stands for their bytes too, or kStreamBytes
    std::string tenant_member;

    friend bool operator==(const FullShare&, const FullShare&) = default;
};

struct Shortage {
    static constexpr std::size_t kSharesMax = 256;  // The oldest makes way for one more.

    bool disk = false;           // the disk of the set's leader is nearly full
    bool peer_channels = false;  // a peer channel to another set is beyond its share
    bool retained = false;       // the retained messages without an owner are beyond their share
    bool backlogs = false;       // the inboxes have used up their reserve too; from level 22 on
    std::vector<FullTarget> targets;
    std::vector<FullInbox> inboxes;
    std::vector<FullShare> shares;

    [[nodiscard]] bool empty() const {
        return !disk && !peer_channels && !retained && !backlogs && targets.empty() &&
               inboxes.empty() && shares.empty();
    }
    [[nodiscard]] bool refuses(Budget budget, std::string_view tenant_member) const {
        return std::ranges::any_of(shares, [&](const FullShare& full) {
            return full.budget == budget && (full.tenant_member == tenant_member ||
                                             full.tenant_member == owner_in(tenant_member));
        });
    }
};

struct ShortageRow {
    struct Reported {
        GroupId set;
        Shortage shortage;
    };
    Shortage own;
    std::uint64_t sets_notified = 0;  // how many other sets there were when they were told
    std::vector<Reported> reported;   // none of them is empty

    [[nodiscard]] bool any() const { return !reported.empty() || !own.empty(); }
    // Returns the Shortage that `set` has reported last.
    [[nodiscard]] const Shortage& of(GroupId set) const {
        static const Shortage none;
        for (const Reported& one : reported) {
            if (one.set == set) {
                return one.shortage;
            }
        }
        return none;
    }
};

void fields(auto& a, flat::Is<Shortage> auto& v) {
    bool has_shares = !v.shares.empty();
    a.packed(flat::bits<0x01>("the disk is nearly full", v.disk),
             flat::bits<0x02>("a way is full", v.peer_channels),
             flat::bits<0x04>("the table of retained messages is full", v.retained),
             flat::bits<0x08>("has full shares, from level 17", has_shares),
             flat::bits<0x10>("all inboxes are full, from level 22", v.backlogs));
    a.when("has full shares", has_shares, [&] {
        a.list("full shares", v.shares, Shortage::kSharesMax, [&](auto& full) {
            budget_field(a, full.budget);
            a.string("holder", full.tenant_member);
        });
    });
    a.list("full targets of rules with memory", v.targets, flat::kAnyCount, [&](auto& target) {
        a.string("rule", target.rule);
        a.varint("version of the rules", target.rule_version);
        a.fixed("kind of output", target.kind);
        a.string("name", target.name);
    });
    a.list("full inboxes that refuse", v.inboxes, flat::kAnyCount, [&](auto& inbox) {
        a.varint("session", inbox.session);
        a.string("filters (a string each)", inbox.filters);
        a.string("read filter", inbox.readable);
    });
}

void fields(auto& a, flat::Is<ShortageRow> auto& v) {
    fields(a, v.own);
    a.varint("sets that were told", v.sets_notified);
    a.list("other sets", v.reported, flat::kAnyCount, [&](auto& one) {
        a.varint("set", one.set);
        fields(a, one.shortage);
    });
}

}  // namespace causeway::state
