// What a session may publish, subscribe to and receive. Pure; a Policy is immutable and shared by
// threads, an Access belongs to one session.
//
// A Policy holds the rules of a device, its product and its listener, in this order, with their
// variables: it is compiled once for all devices of a product that have no rules of their own. An
// Access is a Policy and one client's values. A check compares the topic with the pieces of a rule
// one behind the other; nothing is built and nothing allocated for a publish or a delivery. Rules
// of one product mostly begin alike and differ in a word behind their variables: the begin is
// compared once for all that follow each other, and of the rest first its first eight bytes.
//
// What decides: the first rule that applies; without one, no. For a publish or a delivery a rule
// applies when its filter matches the topic. For a SUBSCRIBE, which stands for many topics, "allow"
// applies when its filter covers the whole of the asked one and "deny" when they have a topic in
// common: so whatever an allowed subscription can bring is allowed, topic by topic (acl_test proves
// it against all topics of a small alphabet).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/auth/objection.h"
#include "gateway/access/auth/permission.h"
#include "gateway/access/auth/topic_template.h"

namespace causeway::auth {

// One client's values of the variables; empty: it has none.
using Values = std::array<std::string_view, kVariables>;

class Policy {
public:
    using List = std::span<const Permission>;
    enum class Mode : std::uint8_t {
        kStrict,     // a client whose values do not bind is refused
        kLenient,    // it gets the narrowed() policy instead
        kFiltering,  // the same, and every SUBSCRIBE is granted but those of queues
    };
    // Precondition: each template is one (check_topic_template()). An Objection takes the last
    // list for the listener's, the one before it for the product's, and the one before that for the
    // device's. It never names an earlier list, which may therefore only allow.
    static std::shared_ptr<const Policy> compile(std::span<const List> lists,
                                                 Mode mode = Mode::kStrict);
    // Allows what both `outer` and the list allow, in the mode of `outer`. Preconditions: as for
    // compile(), which has made `outer`.
    static std::shared_ptr<const Policy> within(std::shared_ptr<const Policy> outer, List list);
    [[nodiscard]] Mode mode() const { return mode_; }
    // For values that do not bind; it allows nothing by them. An "allow" that uses one is left
    // out. A "deny" takes it as the text that it is, is left out if the value is missing, and
    // denies all that is still undecided if the value holds a wildcard.
    [[nodiscard]] std::shared_ptr<const Policy> narrowed(const Values& values) const;

    // False: a value could reach beyond its level or make a wildcard, or a "deny" needs one that
    // the client does not have. Such a client is not let in.
    [[nodiscard]] bool binds(const Values& values) const;

    // may_receive() as core/message/read_filter.h has it.
    [[nodiscard]] std::string read_filter(const Values& values) const;

    // Preconditions: binds(values), or it was narrowed() for them; a valid topic name.
    [[nodiscard]] bool may_publish(const Values& values, std::string_view topic, std::uint8_t qos,
                                   bool retain) const;
    [[nodiscard]] bool may_receive(const Values& values, std::string_view topic,
                                   std::uint8_t qos) const;
    // `filter`: valid, without "$share/GROUP/".
    [[nodiscard]] bool may_subscribe(const Values& values, std::string_view filter,
                                     std::uint8_t qos) const;

    // Why may_publish() or may_subscribe() has said no to the same arguments. If the result names a
    // permission, `matched` gets the filter of it that matched, with the client's values.
    [[nodiscard]] Objection objection_to_publish(const Values& values, std::string_view topic,
                                                 std::uint8_t qos, bool retain,
                                                 std::string& matched) const;
    [[nodiscard]] Objection objection_to_subscribe(const Values& values, std::string_view filter,
                                                   std::uint8_t qos, std::string& matched) const;

private:
    enum class Kind : std::uint8_t {
        kText,
        kVariable,
        kLevel,  // "+"
        kAll,    // "#" alone
        kTail,   // "/#", which matches the parent too
    };
    struct Piece {
        Kind kind{};
        std::uint8_t variable = 0;
        std::uint16_t size = 0;
        std::uint32_t at = 0;  // of the text, in text_
    };
    struct Rule {
        std::uint32_t first = 0;  // of its pieces
        std::uint16_t count = 0;
        std::uint16_t head = 0;  // as many of them are its begin: up to the last variable
        // Of the first of those that begin alike: where the next ones begin that do not.
        std::uint32_t next = 0;
        bool allow = false;
        std::uint8_t qos = 0;
        std::uint8_t retain = 0;  // bit 0: without, bit 1: with RETAIN
        std::uint8_t list : 2 = 0;   // of its permission, counted from the last list
        std::uint8_t index : 6 = 0;  // of its permission in that list
    };
    static_assert(kPermissionsMax <= 64 && sizeof(Rule) == 16);
    static constexpr std::size_t kUnnamedList = 3;
    // The text behind the begin of a rule, as far as it fits: a topic that has something else there
    // needs no further look.
    struct Front {
        std::uint64_t text = 0;
        std::uint64_t mask = 0;
    };
    struct Rules {
        std::vector<Rule> rules;
        std::vector<Front> fronts;  // of each
        std::size_t last = 0;       // the first of those at the end that begin alike
    };

    // `rule` has only its list and its index so far.
    void add(const Permission& permission, std::string_view topic, Rule rule);
    void add_text(std::string_view text, bool last);
    [[nodiscard]] Front front_of(const Rule& rule) const;
    [[nodiscard]] bool begin_alike(const Rule& a, const Rule& b) const;
    void add_to(Rules& to, const Rule& rule) const;
    [[nodiscard]] Rules narrowed(const Rules& rules, const Values& values) const;
    // Takes text or a variable off the front of `rest`. False: something else is there.
    [[nodiscard]] bool take(const Piece& piece, const Values& values, std::string_view& rest) const;
    // `rest`: of the topic, behind the begin of the rule.
    [[nodiscard]] bool matches(const Rule& rule, const Values& values, std::string_view topic,
                               std::string_view rest) const;
    // Effect: calls `decides` with each rule that matches the topic, in order, until it says true.
    template <typename Decides>
    void for_matching(const Rules& of, const Values& values, std::string_view topic,
                      Decides decides) const;
    // Appends the rules of outer_ to a read filter, as far as they concern these topics and QoS.
    void append_outer_rules(const Values& values, std::uint8_t qos, std::string_view topics,
                            std::string& filter) const;
    // nullopt: it needs a value that is not there.
    [[nodiscard]] std::optional<std::string> expand(const Rule& rule, const Values& values) const;
    // Completes `objection` with the source and the permission of `rule`, which may be null.
    [[nodiscard]] Objection attribute(Objection objection, const Rule* rule, const Values& values,
                                      std::string& matched) const;

    std::shared_ptr<const Policy> outer_;  // must allow it too; null: there is none
    Rules publish_;
    Rules subscribe_;
    std::vector<Piece> pieces_;
    std::string text_;
    std::uint8_t used_ = 0;  // bit n: variable n
    std::uint8_t used_by_deny_ = 0;
    Mode mode_ = Mode::kStrict;
};

// Whether every topic that `inner` matches is matched by `outer`; may say no where the answer is
// yes ("+/#" and "#"), never the other way round. Valid filters.
[[nodiscard]] bool filter_covers(std::string_view outer, std::string_view inner);
// Whether some topic is matched by both.
[[nodiscard]] bool filters_overlap(std::string_view a, std::string_view b);

// Who a session belongs to.
struct Subject {
    std::string device_key;  // empty: a client that is no device
    std::string client_id;
    std::string user_name;
    std::string certificate_name;
};

// Not movable: the values are views into its own strings.
class Access {
public:
    // Null: the policy is strict, and does not bind these values.
    static std::unique_ptr<Access> bind(std::shared_ptr<const Policy> policy, Subject subject);
    Access(const Access&) = delete;
    Access& operator=(const Access&) = delete;

    // Effect: from now on `policy`. False, and nothing is changed: as for bind().
    bool replace(std::shared_ptr<const Policy> policy);

    [[nodiscard]] bool may_publish(std::string_view topic, std::uint8_t qos, bool retain) const {
        return policy_->may_publish(values_, topic, qos, retain);
    }
    // `qos`: of the delivery, which is at most that of its subscription.
    [[nodiscard]] bool may_receive(std::string_view topic, std::uint8_t qos) const {
        return policy_->may_receive(values_, topic, qos);
    }
    // A whole filter as SUBSCRIBE has it, shared ones too.
    [[nodiscard]] bool may_subscribe(std::string_view filter, std::uint8_t qos) const;
    // As those of Policy.
    [[nodiscard]] Objection objection_to_publish(std::string_view topic, std::uint8_t qos,
                                                 bool retain, std::string& matched) const {
        return policy_->objection_to_publish(values_, topic, qos, retain, matched);
    }
    [[nodiscard]] Objection objection_to_subscribe(std::string_view filter, std::uint8_t qos,
                                                   std::string& matched) const;
    // For the session's set. Empty: the policy does not filter, or the set is to leave it to the
    // gateway, because the filter would take more than 256 KiB.
    [[nodiscard]] std::string read_filter() const;
    // Effect: read_filter() answers from now on, although the policy does not filter.
    void want_read_filter() { wants_read_filter_ = true; }
    [[nodiscard]] const std::string& device_key() const { return subject_.device_key; }

private:
    explicit Access(Subject subject);

    std::shared_ptr<const Policy> policy_;
    Subject subject_;
    Values values_;
    bool wants_read_filter_ = false;
};

}  // namespace causeway::auth
