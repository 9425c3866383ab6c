#include "gateway/access/auth/acl.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/message/read_filter.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/access/auth/device.h"

namespace causeway::auth {
namespace {

constexpr std::uint8_t bit(std::size_t variable) {
    return static_cast<std::uint8_t>(1U << variable);
}

constexpr std::uint8_t kAnyQos = 0b111;
// It goes into the log with each CONNECT. Long client ids in many rules could make it any size.
constexpr std::size_t kReadFilterBytesMax = std::size_t{256} * 1024;

std::string_view level_of(std::string_view filter, std::size_t from) {
    return filter.substr(from, filter.find('/', from) - from);
}

bool wildcard(std::string_view level) { return level == "+" || level == "#"; }

// The first eight bytes, or fewer and zeros.
std::uint64_t front_bytes(std::string_view text) {
    std::uint64_t word = 0;
    if (text.size() >= sizeof word) {
        std::memcpy(&word, text.data(), sizeof word);
    } else {
        std::memcpy(&word, text.data(), text.size());
    }
    return word;
}

// The filter of the topics that both match. Precondition: filters_overlap().
std::string common_filter(std::string_view left, std::string_view right) {
    std::string both;
    for (std::size_t a = 0, b = 0; a <= left.size() && b <= right.size();) {
        const std::string_view x = level_of(left, a);
        const std::string_view y = level_of(right, b);
        both += a == 0 ? "" : "/";
        if (x == "#" || y == "#") {
            return both.append(x == "#" ? right.substr(b) : left.substr(a));
        }
        both += x == "+" ? y : x;
        a += x.size() + 1;
        b += y.size() + 1;
    }
    return both;
}

}  // namespace

// A wildcard in the first level does not stand for a name that begins with "$" [MQTT-4.7.2-1].
bool filter_covers(std::string_view outer, std::string_view inner) {
    std::size_t a = 0;
    std::size_t b = 0;
    while (true) {
        const std::string_view x = level_of(outer, a);
        const std::string_view y = level_of(inner, b);
        const bool hidden = b == 0 && wildcard(x) && y.starts_with('$');
        if (hidden) {
            return false;
        }
        if (x == "#") {
            return true;
        }
        if (y == "#" || (x != "+" && x != y)) {
            return false;
        }
        a += x.size() + 1;
        b += y.size() + 1;
        const bool a_ends = a > outer.size();
        const bool b_ends = b > inner.size();
        if (a_ends || b_ends) {
            return b_ends && (a_ends || outer.substr(a) == "#");
        }
    }
}

bool filters_overlap(std::string_view left, std::string_view right) {
    std::size_t a = 0;
    std::size_t b = 0;
    while (true) {
        const std::string_view x = level_of(left, a);
        const std::string_view y = level_of(right, b);
        const bool hidden =
            a == 0 && ((wildcard(x) && y.starts_with('$')) || (wildcard(y) && x.starts_with('$')));
        if (hidden) {
            return false;
        }
        if (x == "#" || y == "#") {
            return true;
        }
        if (x != "+" && y != "+" && x != y) {
            return false;
        }
        a += x.size() + 1;
        b += y.size() + 1;
        const bool a_ends = a > left.size();
        const bool b_ends = b > right.size();
        if (a_ends || b_ends) {
            return (a_ends || left.substr(a) == "#") && (b_ends || right.substr(b) == "#");
        }
    }
}

std::shared_ptr<const Policy> Policy::compile(std::span<const List> lists, Mode mode) {
    auto policy = std::make_shared<Policy>();
    policy->mode_ = mode;
    std::size_t lists_after = lists.size();
    for (const List& list : lists) {
        Rule origin;
        origin.list = std::min(--lists_after, kUnnamedList) & 0b11U;
        for (const Permission& permission : list) {
            for (const std::string& topic : permission.topics) {
                policy->add(permission, topic, origin);
            }
            ++origin.index;
        }
    }
    return policy;
}

std::shared_ptr<const Policy> Policy::within(std::shared_ptr<const Policy> outer, List list) {
    auto policy = std::make_shared<Policy>(*compile({&list, 1}, outer->mode_));
    policy->used_ |= outer->used_;
    policy->used_by_deny_ |= outer->used_by_deny_;
    policy->outer_ = std::move(outer);
    return policy;
}

void Policy::add(const Permission& permission, std::string_view topic, Rule rule) {
    rule.first = static_cast<std::uint32_t>(pieces_.size());
    rule.allow = permission.allow;
    rule.qos = permission.qos;
    rule.retain = permission.retain ? (*permission.retain ? 0b10 : 0b01) : 0b11;
    std::string_view rest = topic;
    TemplatePiece piece;
    while (next_piece(rest, piece)) {
        if (!piece.variable) {
            add_text(piece.text, rest.empty());
            continue;
        }
        const auto variable = static_cast<std::uint8_t>(*piece.variable);
        pieces_.push_back(Piece{Kind::kVariable, variable, 0, 0});
        used_ |= bit(variable);
        used_by_deny_ |= permission.allow ? 0 : bit(variable);
    }
    rule.count = static_cast<std::uint16_t>(pieces_.size() - rule.first);
    for (std::uint16_t i = 0; i < rule.count; ++i) {
        const Kind kind = pieces_[rule.first + i].kind;
        if (kind == Kind::kVariable) {
            rule.head = static_cast<std::uint16_t>(i + 1);
        } else if (kind != Kind::kText) {
            break;
        }
    }
    if (permission.publish) {
        add_to(publish_, rule);
    }
    if (permission.subscribe) {
        add_to(subscribe_, rule);
    }
}

void Policy::add_to(Rules& to, const Rule& rule) const {
    if (!to.rules.empty() && !begin_alike(to.rules.back(), rule)) {
        to.last = to.rules.size();
    }
    to.rules.push_back(rule);
    to.fronts.push_back(front_of(rule));
    to.rules[to.last].next = static_cast<std::uint32_t>(to.rules.size());
}

// Text between variables: each "+" in it is a level of its own, a "#" its end.
void Policy::add_text(std::string_view text, bool last) {
    bool tail = false;
    bool all = false;
    if (last && text.ends_with("/#")) {
        tail = true;
        text.remove_suffix(2);
    } else if (last && text == "#") {
        all = true;
        text = {};
    }
    while (!text.empty()) {
        const std::size_t size = std::min(text.find('+'), text.size());
        if (size != 0) {
            pieces_.push_back(Piece{Kind::kText, 0, static_cast<std::uint16_t>(size),
                                    static_cast<std::uint32_t>(text_.size())});
            text_.append(text.substr(0, size));
            text.remove_prefix(size);
        } else {
            pieces_.push_back(Piece{Kind::kLevel, 0, 0, 0});
            text.remove_prefix(1);
        }
    }
    if (tail || all) {
        pieces_.push_back(Piece{tail ? Kind::kTail : Kind::kAll, 0, 0, 0});
    }
}

Policy::Front Policy::front_of(const Rule& rule) const {
    Front front;
    if (rule.head == rule.count || pieces_[rule.first + rule.head].kind != Kind::kText) {
        return front;  // anything may be there
    }
    const Piece& piece = pieces_[rule.first + rule.head];
    const std::string_view text = std::string_view(text_).substr(piece.at, piece.size);
    front.text = front_bytes(text);
    front.mask = front_bytes(std::string(std::min(text.size(), sizeof front.mask), '\xFF'));
    return front;
}

bool Policy::begin_alike(const Rule& a, const Rule& b) const {
    const std::string_view text = text_;
    const auto begin = [this](const Rule& rule) { return pieces_.begin() + rule.first; };
    return std::equal(begin(a), begin(a) + a.head, begin(b), begin(b) + b.head,
                      [text](const Piece& x, const Piece& y) {
                          return x.kind == y.kind && x.variable == y.variable &&
                                 text.substr(x.at, x.size) == text.substr(y.at, y.size);
                      });
}

inline bool Policy::take(const Piece& piece, const Values& values, std::string_view& rest) const {
    const std::string_view text = text_;
    const std::string_view part =
        piece.kind == Kind::kText ? text.substr(piece.at, piece.size) : values[piece.variable];
    if (part.empty() || !rest.starts_with(part)) {
        return false;
    }
    rest.remove_prefix(part.size());
    return true;
}

inline bool Policy::matches(const Rule& rule, const Values& values, std::string_view topic,
                            std::string_view rest) const {
    const Piece* piece = pieces_.data() + rule.first + rule.head;
    const Piece* const end = pieces_.data() + rule.first + rule.count;
    const bool wild = rule.head == 0 && (piece->kind == Kind::kLevel || piece->kind == Kind::kAll);
    if (wild && topic.starts_with('$')) {
        return false;
    }
    for (; piece != end; ++piece) {
        switch (piece->kind) {
            case Kind::kText:
            case Kind::kVariable:
                if (!take(*piece, values, rest)) {
                    return false;
                }
                break;
            case Kind::kLevel:
                rest.remove_prefix(std::min(rest.find('/'), rest.size()));
                break;
            case Kind::kAll:
                return true;
            case Kind::kTail:
                return rest.empty() || rest.front() == '/';
        }
    }
    return rest.empty();
}

template <typename Decides>
inline void Policy::for_matching(const Rules& of, const Values& values, std::string_view topic,
                                 Decides decides) const {
    const std::size_t count = of.rules.size();
    for (std::size_t i = 0; i < count;) {
        const Rule& first = of.rules[i];
        std::string_view rest = topic;
        std::uint16_t taken = 0;
        while (taken < first.head && take(pieces_[first.first + taken], values, rest)) {
            ++taken;
        }
        if (taken < first.head) {
            i = first.next;
            continue;
        }
        const std::uint64_t front = front_bytes(rest);
        for (const std::size_t next = first.next; i < next; ++i) {
            if (((front ^ of.fronts[i].text) & of.fronts[i].mask) == 0 &&
                matches(of.rules[i], values, topic, rest) && decides(of.rules[i])) {
                return;
            }
        }
    }
}

std::optional<std::string> Policy::expand(const Rule& rule, const Values& values) const {
    std::string filter;
    for (std::size_t i = rule.first; i < std::size_t{rule.first} + rule.count; ++i) {
        const Piece& piece = pieces_[i];
        switch (piece.kind) {
            case Kind::kText:
                filter.append(text_, piece.at, piece.size);
                break;
            case Kind::kVariable:
                if (values[piece.variable].empty()) {
                    return std::nullopt;
                }
                filter.append(values[piece.variable]);
                break;
            case Kind::kLevel:
                filter.push_back('+');
                break;
            case Kind::kAll:
                filter.push_back('#');
                break;
            case Kind::kTail:
                filter.append("/#");
                break;
        }
    }
    return filter;
}

bool Policy::binds(const Values& values) const {
    for (std::size_t i = 0; i < kVariables; ++i) {
        if ((used_ & bit(i)) == 0) {
            continue;
        }
        if (values[i].empty() ? (used_by_deny_ & bit(i)) != 0 : !may_substitute(values[i])) {
            return false;
        }
    }
    return true;
}

Policy::Rules Policy::narrowed(const Rules& rules, const Values& values) const {
    Rules kept;
    for (const Rule& rule : rules.rules) {
        bool usable = true;
        for (std::size_t i = rule.first; i < std::size_t{rule.first} + rule.count; ++i) {
            if (pieces_[i].kind != Kind::kVariable) {
                continue;
            }
            const std::string_view value = values[pieces_[i].variable];
            if (!rule.allow && value.find_first_of("+#") != std::string_view::npos) {
                return kept;  // without a rule, the answer is no
            }
            usable = usable && (rule.allow ? may_substitute(value) : !value.empty());
        }
        if (usable) {
            add_to(kept, rule);
        }
    }
    return kept;
}

std::shared_ptr<const Policy> Policy::narrowed(const Values& values) const {
    auto policy = std::make_shared<Policy>(*this);
    policy->publish_ = narrowed(publish_, values);
    policy->subscribe_ = narrowed(subscribe_, values);
    policy->outer_ = outer_ == nullptr ? nullptr : outer_->narrowed(values);
    return policy;
}

void Policy::append_outer_rules(const Values& values, std::uint8_t qos, std::string_view topics,
                                std::string& filter) const {
    for (const Rule& rule : outer_->subscribe_.rules) {
        const auto own = (rule.qos & qos) == 0 ? std::nullopt : outer_->expand(rule, values);
        if (const std::string both =
                own && filters_overlap(*own, topics) ? common_filter(*own, topics) : "";
            !both.empty()) {
            append_read_rule(rule.allow, static_cast<std::uint8_t>(rule.qos & qos), both, filter);
        }
    }
}

std::string Policy::read_filter(const Values& values) const {
    std::string filter;
    for (const Rule& rule : subscribe_.rules) {
        if (const auto topics = expand(rule, values)) {
            // Where this rule allows, the outer ones decide, and without one the answer is no.
            if (rule.allow && outer_ != nullptr) {
                append_outer_rules(values, rule.qos, *topics, filter);
            }
            append_read_rule(rule.allow && outer_ == nullptr, rule.qos, *topics, filter);
        }
        if (filter.size() > kReadFilterBytesMax) {
            return {};
        }
    }
    if (filter.empty()) {  // which would let everything pass
        append_read_rule(false, kAnyQos, "#", filter);
    }
    return filter;
}

bool Policy::may_publish(const Values& values, std::string_view topic, std::uint8_t qos,
                         bool retain) const {
    const auto qos_bit = static_cast<std::uint8_t>(1U << qos);
    const std::uint8_t retain_bit = retain ? 0b10 : 0b01;
    bool allowed = false;
    for_matching(publish_, values, topic, [&](const Rule& rule) {
        if ((rule.qos & qos_bit) == 0 || (rule.retain & retain_bit) == 0) {
            return false;
        }
        allowed = rule.allow;
        return true;
    });
    return allowed && (outer_ == nullptr || outer_->may_publish(values, topic, qos, retain));
}

// What is delivered at one QoS may be of a subscription at that or a higher one, and is not told
// which: it comes if at least one of them is allowed now.
bool Policy::may_receive(const Values& values, std::string_view topic, std::uint8_t qos) const {
    auto open = static_cast<std::uint8_t>(kAnyQos & (kAnyQos << qos));  // not denied so far
    bool allowed = false;
    for_matching(subscribe_, values, topic, [&](const Rule& rule) {
        allowed = rule.allow && (rule.qos & open) != 0;
        open &= static_cast<std::uint8_t>(~rule.qos);
        return allowed || open == 0;
    });
    return allowed && (outer_ == nullptr || outer_->may_receive(values, topic, qos));
}

bool Policy::may_subscribe(const Values& values, std::string_view filter, std::uint8_t qos) const {
    const auto qos_bit = static_cast<std::uint8_t>(1U << qos);
    for (const Rule& rule : subscribe_.rules) {
        if ((rule.qos & qos_bit) == 0) {
            continue;
        }
        const auto own = expand(rule, values);
        if (own && (rule.allow ? filter_covers(*own, filter) : filters_overlap(*own, filter))) {
            return rule.allow && (outer_ == nullptr || outer_->may_subscribe(values, filter, qos));
        }
    }
    return false;
}

Objection Policy::attribute(Objection objection, const Rule* rule, const Values& values,
                            std::string& matched) const {
    using Source = Objection::Source;
    const bool of_device = !values[static_cast<std::size_t>(Variable::kProduct)].empty();
    objection.source = of_device ? Source::kProduct : Source::kListener;
    if (rule != nullptr) {
        objection.source = static_cast<Source>(rule->list);
        objection.permission = static_cast<std::uint8_t>(rule->index + 1);
        matched = expand(*rule, values).value_or("");
    }
    if (outer_ != nullptr) {
        objection.source = Source::kLogin;
    }
    return objection;
}

Objection Policy::objection_to_publish(const Values& values, std::string_view topic,
                                       std::uint8_t qos, bool retain, std::string& matched) const {
    if (outer_ != nullptr && !outer_->may_publish(values, topic, qos, retain)) {
        return outer_->objection_to_publish(values, topic, qos, retain, matched);
    }
    Objection objection{.kind = Objection::Kind::kNotAllowed, .qos = qos, .retain = retain};
    const Rule* named = nullptr;
    for_matching(publish_, values, topic, [&](const Rule& rule) {
        const bool has_qos = (rule.qos & bit(qos)) != 0;
        if (!rule.allow && has_qos && (rule.retain & bit(retain ? 1 : 0)) != 0) {
            objection.kind = Objection::Kind::kDenied;
            named = &rule;
            return true;
        }
        if (rule.allow && named == nullptr && rule.list != kUnnamedList) {
            objection.kind = has_qos ? Objection::Kind::kRetain : Objection::Kind::kQos;
            named = &rule;
        }
        return false;
    });
    return attribute(objection, named, values, matched);
}

Objection Policy::objection_to_subscribe(const Values& values, std::string_view filter,
                                         std::uint8_t qos, std::string& matched) const {
    if (outer_ != nullptr && !outer_->may_subscribe(values, filter, qos)) {
        return outer_->objection_to_subscribe(values, filter, qos, matched);
    }
    Objection objection{.kind = Objection::Kind::kNotAllowed, .qos = qos};
    const Rule* named = nullptr;
    for (const Rule& rule : subscribe_.rules) {
        const auto own = rule.list == kUnnamedList ? std::nullopt : expand(rule, values);
        if (!own || !filters_overlap(*own, filter)) {
            continue;
        }
        if (!rule.allow && (rule.qos & bit(qos)) != 0) {
            objection.kind = Objection::Kind::kDenied;
            named = &rule;
            break;
        }
        // An "allow" that lacks only the QoS says more than one that is too narrow.
        const auto lack =
            filter_covers(*own, filter) ? Objection::Kind::kQos : Objection::Kind::kTooWide;
        if (rule.allow && objection.kind != Objection::Kind::kQos && objection.kind != lack) {
            objection.kind = lack;
            named = &rule;
        }
    }
    return attribute(objection, named, values, matched);
}

Access::Access(Subject subject) : subject_(std::move(subject)) {
    const auto set = [this](Variable variable, std::string_view value) {
        values_[static_cast<std::size_t>(variable)] = value;
    };
    if (const auto key = parse_device_key(subject_.device_key)) {
        set(Variable::kProduct, key->product);
        set(Variable::kDevice, key->name);
    }
    set(Variable::kClientId, subject_.client_id);
    set(Variable::kUserName, subject_.user_name);
    set(Variable::kCertificateName, subject_.certificate_name);
}

std::unique_ptr<Access> Access::bind(std::shared_ptr<const Policy> policy, Subject subject) {
    std::unique_ptr<Access> access(new Access(std::move(subject)));
    return access->replace(std::move(policy)) ? std::move(access) : nullptr;
}

bool Access::replace(std::shared_ptr<const Policy> policy) {
    if (policy->binds(values_)) {
        policy_ = std::move(policy);
    } else if (policy->mode() != Policy::Mode::kStrict) {
        policy_ = policy->narrowed(values_);
    } else {
        return false;
    }
    return true;
}

std::string Access::read_filter() const {
    return wants_read_filter_ || policy_->mode() == Policy::Mode::kFiltering
               ? policy_->read_filter(values_)
               : std::string();
}

bool Access::may_subscribe(std::string_view filter, std::uint8_t qos) const {
    // The messages of a queue are not checked by their topics.
    if (policy_->mode() == Policy::Mode::kFiltering && !is_queue_filter(filter)) {
        return true;
    }
    if (!is_shared_filter(filter)) {
        return policy_->may_subscribe(values_, filter, qos);
    }
    const auto shared = parse_shared_filter(filter);
    return shared && policy_->may_subscribe(values_, shared->filter, qos);
}

Objection Access::objection_to_subscribe(std::string_view filter, std::uint8_t qos,
                                         std::string& matched) const {
    const auto shared = is_shared_filter(filter) ? parse_shared_filter(filter) : std::nullopt;
    return policy_->objection_to_subscribe(values_, shared ? shared->filter : filter, qos, matched);
}

}  // namespace causeway::auth
