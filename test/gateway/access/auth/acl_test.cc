// Permissions: what decides, what may be put in for a variable, and two properties against naive
// answers over every filter and topic of a small alphabet.
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/read_filter.h"
#include "core/message/topic.h"
#include "gateway/access/auth/acl.h"

namespace causeway::auth {
namespace {

Permission rule(bool allow, std::vector<std::string> topics, bool publish = true,
                bool subscribe = true) {
    Permission permission;
    permission.allow = allow;
    permission.publish = publish;
    permission.subscribe = subscribe;
    permission.topics = std::move(topics);
    return permission;
}

std::shared_ptr<const Policy> policy_of(const std::vector<Permission>& rules) {
    const Policy::List lists[] = {rules};
    return Policy::compile(lists);
}

std::unique_ptr<Access> access_of(const std::vector<Permission>& rules, Subject subject = {}) {
    return Access::bind(policy_of(rules), std::move(subject));
}

const Subject kDevice{"thermo/d1", "thermo/d1", "user", "cn-1"};

TEST(Acl, NothingIsAllowedByItself) {
    const auto access = access_of({}, kDevice);
    ASSERT_NE(access, nullptr);
    EXPECT_FALSE(access->may_publish("a", 0, false));
    EXPECT_FALSE(access->may_subscribe("a", 0));
    EXPECT_FALSE(access->may_receive("a", 0));
}

TEST(Acl, ADeviceIsKeptToItsOwnTopics) {
    const auto access = access_of({rule(true, {"${product}/${device}/#"})}, kDevice);
    ASSERT_NE(access, nullptr);
    EXPECT_TRUE(access->may_publish("thermo/d1", 1, false));
    EXPECT_TRUE(access->may_publish("thermo/d1/up", 1, true));
    EXPECT_FALSE(access->may_publish("thermo/d10/up", 1, false));
    EXPECT_FALSE(access->may_publish("thermo/d2/up", 1, false));
    EXPECT_TRUE(access->may_subscribe("thermo/d1/+/x", 1));
    EXPECT_TRUE(access->may_subscribe("$share/g/thermo/d1/#", 1));
    EXPECT_FALSE(access->may_subscribe("$share/g/thermo/d2/#", 1));
    EXPECT_FALSE(access->may_subscribe("$share/thermo/d1/#", 1));
    for (const char* filter : {"#", "+/#", "thermo/#", "thermo/+/up", "+/d1/up", "$SYS/#"}) {
        EXPECT_FALSE(access->may_subscribe(filter, 0)) << filter;
    }
}

using Objected = std::tuple<Objection::Kind, Objection::Source, int, std::string>;

Objected to_publish(const Access& access, std::string_view topic, std::uint8_t qos = 0,
                    bool retain = false) {
    EXPECT_FALSE(access.may_publish(topic, qos, retain)) << topic;
    std::string matched;
    const Objection found = access.objection_to_publish(topic, qos, retain, matched);
    return {found.kind, found.source, found.permission, matched};
}

Objected to_subscribe(const Access& access, std::string_view filter, std::uint8_t qos = 0) {
    EXPECT_FALSE(access.may_subscribe(filter, qos)) << filter;
    std::string matched;
    const Objection found = access.objection_to_subscribe(filter, qos, matched);
    return {found.kind, found.source, found.permission, matched};
}

TEST(Acl, AnObjectionNamesThePermissionThatDecidedOrNearlyAllowed) {
    using Kind = Objection::Kind;
    using Source = Objection::Source;
    const std::vector<Permission> given = {rule(true, {"${product}/${device}/$shadow/#"})};
    const std::vector<Permission> own = {rule(false, {"own/no"})};
    std::vector<Permission> product = {rule(true, {"x", "up/${device}/#"}), rule(false, {"no/+"})};
    product[0].qos = 0b011;
    product[0].retain = false;
    const std::vector<Permission> listener = {rule(true, {"y"}), rule(false, {"z"})};
    const Policy::List lists[] = {given, own, product, listener};
    const auto access = Access::bind(Policy::compile(lists), kDevice);
    const Objected none{Kind::kNotAllowed, Source::kProduct, 0, ""};
    EXPECT_EQ(to_publish(*access, "other"), none);
    EXPECT_EQ(to_publish(*access, "own/no"), Objected(Kind::kDenied, Source::kDevice, 1, "own/no"));
    EXPECT_EQ(to_publish(*access, "no/1"), Objected(Kind::kDenied, Source::kProduct, 2, "no/+"));
    EXPECT_EQ(to_publish(*access, "z"), Objected(Kind::kDenied, Source::kListener, 2, "z"));
    EXPECT_EQ(to_publish(*access, "up/d1", 2),
              Objected(Kind::kQos, Source::kProduct, 1, "up/d1/#"));
    EXPECT_EQ(to_publish(*access, "x", 1, true), Objected(Kind::kRetain, Source::kProduct, 1, "x"));
    EXPECT_EQ(to_subscribe(*access, "thermo/#"), none);
    EXPECT_EQ(to_subscribe(*access, "x", 2), Objected(Kind::kQos, Source::kProduct, 1, "x"));
    EXPECT_EQ(to_subscribe(*access, "up/#"),
              Objected(Kind::kTooWide, Source::kProduct, 1, "up/d1/#"));
    EXPECT_EQ(to_subscribe(*access, "$share/g/no/#"),
              Objected(Kind::kDenied, Source::kProduct, 2, "no/+"));
    EXPECT_EQ(to_publish(*access_of({}), "a"),
              Objected(Kind::kNotAllowed, Source::kListener, 0, ""));

    const std::vector<Permission> brought = {rule(false, {"x"})};
    const auto narrower = Access::bind(Policy::within(Policy::compile(lists), brought), kDevice);
    EXPECT_EQ(to_publish(*narrower, "other"), none);
    EXPECT_EQ(to_publish(*narrower, "x"), Objected(Kind::kDenied, Source::kLogin, 1, "x"));
    EXPECT_EQ(to_subscribe(*narrower, "y"), Objected(Kind::kNotAllowed, Source::kLogin, 0, ""));
}

std::unique_ptr<Access> filtering(const std::vector<Permission>& rules, Subject subject) {
    const Policy::List lists[] = {rules};
    return Access::bind(Policy::compile(lists, Policy::Mode::kFiltering), std::move(subject));
}

TEST(Acl, FilteringGrantsEverySubscriptionButThoseOfQueues) {
    const auto access = filtering({}, kDevice);
    EXPECT_TRUE(access->may_subscribe("#", 2));
    EXPECT_TRUE(access->may_subscribe("$share/g/#", 1));
    EXPECT_FALSE(access->may_subscribe("$queue/q", 1));
    EXPECT_FALSE(access->may_receive("a", 0));
    EXPECT_FALSE(read_filter_passes(access->read_filter(), "a", 0));
    EXPECT_FALSE(read_filter_passes(access->read_filter(), "$SYS/a", 0));
}

TEST(Acl, AValueThatCannotBePutInAllowsNothing) {
    const std::vector<Permission> rules = {rule(true, {"c/${clientid}/#", "${clientid}/x", "all"})};
    for (const char* id : {"+", "#", "bob/x", "$SYS", ""}) {
        const auto access = filtering(rules, Subject{"", id, "", ""});
        ASSERT_NE(access, nullptr) << id;
        for (const char* topic : {"c/bob/x", "c/bob/x/y", "c//x", "$SYS/x", "bob/x/x"}) {
            EXPECT_FALSE(access->may_publish(topic, 0, false)) << id << " " << topic;
            EXPECT_FALSE(read_filter_passes(access->read_filter(), topic, 0)) << id << " " << topic;
        }
        EXPECT_TRUE(access->may_publish("all", 0, false)) << id;
    }
}

TEST(Acl, AValueThatCannotBePutInLiftsNoDenial) {
    const std::vector<Permission> rules = {rule(true, {"own"}), rule(false, {"c/${clientid}"}),
                                           rule(true, {"#"})};
    const auto slashed = filtering(rules, Subject{"", "a/b", "", ""});
    EXPECT_FALSE(slashed->may_publish("c/a/b", 0, false));
    EXPECT_TRUE(slashed->may_publish("c/a", 0, false));
    const auto wild = filtering(rules, Subject{"", "+", "", ""});
    EXPECT_FALSE(wild->may_publish("c/a", 0, false));
    EXPECT_TRUE(wild->may_publish("own", 0, false));
}

// Of the text behind the variables the first eight bytes are compared before the rest.
TEST(Acl, WordsThatBeginAlikeAreToldApart) {
    const auto access = access_of(
        {rule(true, {"${product}/${device}/services1", "${product}/${device}/services22/#",
                     "${product}/${device}/s", "plant/${device}/services3", "${product}/${device}",
                     "x/services4", "x/s/+/y"})},
        kDevice);
    for (const char* topic :
         {"thermo/d1/services1", "thermo/d1/services22", "thermo/d1/services22/x", "thermo/d1/s",
          "plant/d1/services3", "thermo/d1", "x/services4", "x/s//y"}) {
        EXPECT_TRUE(access->may_publish(topic, 0, false)) << topic;
        EXPECT_TRUE(access->may_receive(topic, 0)) << topic;
    }
    for (const char* topic : {"thermo/d1/services2", "thermo/d1/services", "thermo/d1/service",
                              "thermo/d1/services11", "thermo/d1/", "thermo/d1/services3",
                              "thermo/d2/s", "x/services", "x/s/y", "x", "thermo/d1/services221"}) {
        EXPECT_FALSE(access->may_publish(topic, 0, false)) << topic;
        EXPECT_FALSE(access->may_receive(topic, 0)) << topic;
    }
}

TEST(Acl, TheFirstRuleThatAppliesDecides) {
    const auto narrow_first =
        access_of({rule(true, {"a/ok"}), rule(false, {"a/#"}), rule(true, {"#"})});
    EXPECT_TRUE(narrow_first->may_publish("a/ok", 0, false));
    EXPECT_FALSE(narrow_first->may_publish("a/other", 0, false));
    EXPECT_TRUE(narrow_first->may_publish("b", 0, false));
    EXPECT_TRUE(narrow_first->may_subscribe("a/ok", 0));
    EXPECT_FALSE(narrow_first->may_subscribe("a/+", 0));
    EXPECT_FALSE(narrow_first->may_subscribe("#", 0));  // it would bring a/other
    EXPECT_TRUE(narrow_first->may_subscribe("b/#", 0));
}

TEST(Acl, QosAndRetain) {
    Permission at_most_1 = rule(true, {"t"});
    at_most_1.qos = 0b011;
    at_most_1.retain = false;
    const auto access = access_of({at_most_1});
    EXPECT_TRUE(access->may_publish("t", 1, false));
    EXPECT_FALSE(access->may_publish("t", 2, false));
    EXPECT_FALSE(access->may_publish("t", 1, true));
    EXPECT_TRUE(access->may_subscribe("t", 1));
    EXPECT_FALSE(access->may_subscribe("t", 2));
}

// Of a subscription that was allowed before.
TEST(Acl, ADeliveryComesAtAQosThatMayBeSubscribed) {
    Permission only = rule(true, {"t"});
    only.qos = 0b001;
    const auto narrowed = access_of({only});
    EXPECT_TRUE(narrowed->may_receive("t", 0));
    EXPECT_FALSE(narrowed->may_receive("t", 1));
    only.qos = 0b010;
    const auto above = access_of({only});
    EXPECT_TRUE(above->may_receive("t", 0)) << "what was published at QoS 0 stays at it";
    EXPECT_TRUE(above->may_receive("t", 1));
    EXPECT_FALSE(above->may_receive("t", 2));
    Permission denied = rule(false, {"t"});
    denied.qos = 0b110;
    const auto capped = access_of({denied, rule(true, {"#"})});
    EXPECT_TRUE(capped->may_receive("t", 0));
    EXPECT_FALSE(capped->may_receive("t", 1));
    EXPECT_FALSE(capped->may_receive("t", 2));
    EXPECT_TRUE(capped->may_receive("other", 2));
    denied.qos = 0b010;
    const auto gap = access_of({denied, rule(true, {"#"})});
    EXPECT_TRUE(gap->may_receive("t", 1)) << "a subscription at QoS 2 may bring it";
    Permission rest = rule(false, {"t"});
    rest.qos = 0b101;
    EXPECT_FALSE(access_of({denied, rest, rule(true, {"#"})})->may_receive("t", 0));
}

TEST(Acl, HiddenTopicsAreNotForWildcards) {
    const auto access = access_of({rule(true, {"#"})});
    EXPECT_FALSE(access->may_subscribe("$SYS/#", 0));
    EXPECT_FALSE(access->may_receive("$SYS/x", 0));
    EXPECT_FALSE(access->may_subscribe("$queue/orders", 1));
    const auto named = access_of({rule(true, {"$SYS/#", "$queue/orders"})});
    EXPECT_TRUE(named->may_subscribe("$SYS/broker/#", 0));
    EXPECT_TRUE(named->may_subscribe("$queue/orders", 1));
    EXPECT_FALSE(named->may_subscribe("$queue/others", 1));
}

// The attack that templates invite: a client whose name is a wildcard.
TEST(Acl, AClientNamedPlusIsNotBound) {
    const std::vector<std::string> values = {"+", "#", "a/b", "a+", std::string("a\0", 2), "$SYS"};
    for (const std::string& value : values) {
        for (const char* variable : {"clientid", "username", "cert.cn"}) {
            const std::string own = "devices/${" + std::string(variable) + "}/#";
            const Subject subject{"", value, value, value};
            EXPECT_EQ(access_of({rule(true, {own})}, subject), nullptr) << value << variable;
        }
        const auto unused =
            access_of({rule(true, {"devices/x"})}, Subject{"", value, value, value});
        ASSERT_NE(unused, nullptr);  // what is not put in does no harm
        EXPECT_FALSE(unused->may_subscribe("devices/+", 0));
    }
}

TEST(Acl, AMissingValueNeverAllowsAndNeverLiftsADenial) {
    const auto allowed = access_of({rule(true, {"u/${username}/#"})}, Subject{"", "c", "", ""});
    ASSERT_NE(allowed, nullptr);
    EXPECT_FALSE(allowed->may_publish("u//x", 0, false));
    EXPECT_FALSE(allowed->may_subscribe("u/#", 0));
    EXPECT_EQ(access_of({rule(false, {"u/${username}/#"})}, Subject{"", "c", "", ""}), nullptr);
}

TEST(Acl, ListsGoBeforeEachOther) {
    const std::vector<Permission> device{rule(false, {"a"})};
    const std::vector<Permission> product{rule(true, {"#"})};
    const Policy::List lists[] = {device, product};
    const auto access = Access::bind(Policy::compile(lists), {});
    EXPECT_FALSE(access->may_publish("a", 0, false));
    EXPECT_TRUE(access->may_publish("b", 0, false));
}

TEST(Acl, AChangeThatDoesNotBindChangesNothing) {
    const auto access = access_of({rule(true, {"a"})}, Subject{"", "+", "", ""});
    EXPECT_FALSE(access->replace(policy_of({rule(true, {"${clientid}"})})));
    EXPECT_TRUE(access->may_publish("a", 0, false));
    EXPECT_TRUE(access->replace(policy_of({rule(true, {"b"})})));
    EXPECT_FALSE(access->may_publish("a", 0, false));
}

// All names of one to three levels out of these.
std::vector<std::string> all(const std::vector<std::string>& levels, bool filters) {
    std::vector<std::string> out;
    for (const std::string& a : levels) {
        out.push_back(a);
        for (const std::string& b : levels) {
            out.push_back(a + "/" + b);
            for (const std::string& c : levels) {
                out.push_back(a + "/" + b + "/" + c);
            }
        }
    }
    std::erase_if(out, [filters](const std::string& one) {
        return filters ? !valid_topic_filter(one) : !valid_topic_name(one);
    });
    return out;
}

TEST(AclProperty, APolicyWithinAnotherAllowsWhatBothDo) {
    const auto filters = all({"a", "", "$s", "${clientid}", "+", "#"}, true);
    const auto topics = all({"a", "b", "", "$s"}, false);
    const auto seed = std::random_device()();
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto draw = [&] {
        std::vector<Permission> rules;
        while (rules.size() < 12) {
            rules.push_back(rule(random() % 4 != 0, {filters[random() % filters.size()]}));
        }
        return rules;
    };
    for (int round = 0; round < 300; ++round) {
        const Subject subject{"", round % 4 == 0 ? "+" : "b", "", ""};
        const auto inner = draw();
        const auto outer = draw();
        const Policy::List lists[] = {outer};
        const auto both = Access::bind(
            Policy::within(Policy::compile(lists, Policy::Mode::kFiltering), inner), subject);
        const auto one = filtering(inner, subject);
        const auto other = filtering(outer, subject);
        const std::string readable = both->read_filter();
        for (const std::string& topic : topics) {
            const bool may = one->may_receive(topic, 0) && other->may_receive(topic, 0);
            ASSERT_EQ(both->may_receive(topic, 0), may) << topic;
            ASSERT_EQ(both->may_publish(topic, 0, false), may) << topic;
            ASSERT_EQ(read_filter_passes(readable, topic, 0), may) << topic;
        }
    }
}

TEST(AclProperty, CoverAndOverlapAgreeWithEveryTopic) {
    const auto filters = all({"a", "b", "", "$s", "+", "#"}, true);
    auto topics = all({"a", "b", "", "$s", "c"}, false);
    topics.emplace_back();  // no publish has it, but "/#" and "+" have it in common
    std::vector<std::vector<bool>> hits(filters.size());
    for (std::size_t i = 0; i < filters.size(); ++i) {
        for (const std::string& topic : topics) {
            hits[i].push_back(topic_matches(filters[i], topic));
        }
    }
    for (std::size_t x = 0; x < filters.size(); ++x) {
        for (std::size_t y = 0; y < filters.size(); ++y) {
            bool inside = true;
            bool common = false;
            for (std::size_t n = 0; n < topics.size(); ++n) {
                inside = inside && (hits[x][n] || !hits[y][n]);
                common = common || (hits[x][n] && hits[y][n]);
            }
            if (filter_covers(filters[x], filters[y])) {
                ASSERT_TRUE(inside) << filters[x] << " does not cover " << filters[y];
            }
            ASSERT_EQ(filters_overlap(filters[x], filters[y]), common)
                << filters[x] << " and " << filters[y];
        }
    }
}

// Random rules with variables: a publish is decided as by the naive matcher, and what an allowed
// subscription can bring is allowed, topic by topic.
TEST(AclProperty, RandomRulesAgreeWithTheNaiveMatcher) {
    const std::uint64_t seed = std::random_device{}();
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    const auto pick = [&random](const auto& from) { return from[random() % from.size()]; };
    const std::vector<std::string> levels = {"a", "b", "${device}", "x${product}", "+", ""};
    const auto topics = all({"a", "b", "d", "xp", ""}, false);
    const auto filters = all({"a", "b", "d", "xp", "+", "#"}, true);
    for (int round = 0; round < 300; ++round) {
        std::vector<Permission> rules(1 + random() % 6);
        for (Permission& one : rules) {
            one = rule(random() % 2 == 0, {}, random() % 4 != 0, random() % 4 != 0);
            one.qos = random() % 2 == 0 ? 0b111 : static_cast<std::uint8_t>(1 + random() % 7);
            std::string topic = pick(levels);
            for (std::size_t more = random() % 3; more != 0; --more) {
                topic += "/" + pick(levels);
            }
            topic += random() % 3 == 0 ? "/#" : "";
            if (check_topic_template(topic).empty()) {
                one.topics.push_back(topic);
            }
        }
        const auto access = access_of(rules, Subject{"p/d", "p/d", "", ""});
        ASSERT_NE(access, nullptr);
        const std::string readable = filtering(rules, {"p/d", "p/d", "", ""})->read_filter();
        for (const std::string& topic : topics) {
            const auto qos = static_cast<std::uint8_t>(random() % 3);
            ASSERT_EQ(read_filter_passes(readable, topic, qos), access->may_receive(topic, qos))
                << topic;
        }
        const auto expand = [](std::string text) {
            for (const auto& [from, to] :
                 {std::pair<std::string, std::string>{"${device}", "d"}, {"${product}", "p"}}) {
                for (std::size_t at = 0; (at = text.find(from)) != std::string::npos;) {
                    text.replace(at, from.size(), to);
                }
            }
            return text;
        };
        for (const std::string& topic : topics) {
            bool naive = false;
            for (const Permission& one : rules) {
                const bool applies = one.publish && (one.qos & 0b010) != 0 && !one.topics.empty() &&
                                     topic_matches(expand(one.topics.front()), topic);
                if (applies) {
                    naive = one.allow;
                    break;
                }
            }
            ASSERT_EQ(access->may_publish(topic, 1, false), naive) << topic;
        }
        for (const std::string& filter : filters) {
            const std::uint8_t qos = random() % 3;
            if (!access->may_subscribe(filter, qos)) {
                continue;
            }
            const std::uint8_t delivered = random() % (qos + 1U);
            for (const std::string& topic : topics) {
                ASSERT_TRUE(!topic_matches(filter, topic) || access->may_receive(topic, delivered))
                    << filter << " was allowed and brings " << topic;
            }
        }
    }
}

}  // namespace
}  // namespace causeway::auth
