// EMQX's rules as permissions. In both, the first that applies decides. The rules for all clients
// become the product's. A user gets its own, with those for all that stand before its last one.
#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "gateway/program/migrate/emqx_inputs.h"

namespace causeway::migrate {
namespace {

using Names = std::set<std::string>;

// "allow username alice publish a/b", so that a rule without a line can be found.
std::string words_of(const Term& term) {
    std::string words = term.text;
    for (const Term& item : term.items) {
        words += " " + words_of(item);
    }
    return words;
}

std::optional<Names> users_matching(const std::string& expression, const ProductDraft& product) {
    const RE2 compiled(expression, RE2::Quiet);
    Names names;
    for (const auto& [name, user] : product.users) {
        if (RE2::PartialMatch(name, compiled)) {
            names.insert(name);
        }
    }
    return compiled.ok() ? std::optional(std::move(names)) : std::nullopt;
}

// nullopt: it depends on more than the user name.
std::optional<Names> users_meant(const Term& who, const ProductDraft& product) {
    if (!who.is_tuple(2)) {
        return who.text == "all" ? users_matching("", product) : std::nullopt;
    }
    const std::string& kind = who.items[0].text;
    const Term& value = who.items[1];
    if (is_among(kind, "user username")) {
        return value.is_tuple(2) ? users_matching(value.items[1].text, product) : Names{value.text};
    }
    if (!is_among(kind, "and or")) {
        return std::nullopt;
    }
    std::optional<Names> all;
    for (const Term& part : value.items) {
        auto names = users_meant(part, product);
        if (!names) {
            return std::nullopt;
        }
        if (all && kind == "or") {
            names->merge(*all);
        } else if (all) {
            std::erase_if(*names, [&](const std::string& name) { return !all->contains(name); });
        }
        all = std::move(names);
    }
    return all;
}

// A table has the list [0, 1] as a string of those bytes, and JSON may have "0,1".
std::uint8_t qos_bits(const Term& value) {
    unsigned bits = 0;
    for (const char c : words_of(value)) {
        const int qos = c >= '0' ? c - '0' : c;
        bits |= qos >= 0 && qos <= 2 ? 1U << static_cast<unsigned>(qos) : 0;
    }
    return static_cast<std::uint8_t>(bits);
}

// Without its topics. nullopt: it is no action.
std::optional<auth::Permission> permission_of_action(const Term& action, bool allow) {
    const std::string& name = action.is_tuple(2) ? action.items[0].text : action.text;
    auth::Permission permission;
    permission.allow = allow;
    permission.publish = is_among(name, "publish pub all pubsub");
    permission.subscribe = is_among(name, "subscribe sub all pubsub");
    std::uint8_t qos = 0;
    for (const Term& option : action.is_tuple(2) ? action.items[1].items : action.items) {
        if (!option.is_tuple(2) || !is_among(option.items[0].text, "qos retain")) {
            return std::nullopt;
        }
        if (option.items[0].text == "qos") {
            qos |= qos_bits(option.items[1]);
        } else if (is_among(option.items[1].text, "true 1 false 0")) {
            permission.retain = is_among(option.items[1].text, "true 1");
        }
    }
    permission.qos = qos == 0 ? permission.qos : qos;
    return permission.publish || permission.subscribe ? std::optional(permission) : std::nullopt;
}

// Version 4 writes %u and %c, each as a whole topic level.
std::string template_of_emqx_topic(const std::string& topic) {
    std::vector<std::string> levels = absl::StrSplit(topic, '/');
    std::replace(levels.begin(), levels.end(), std::string("%u"), std::string("${username}"));
    std::replace(levels.begin(), levels.end(), std::string("%c"), std::string("${clientid}"));
    return absl::StrReplaceAll(absl::StrJoin(levels, "/"), {{"${cert_common_name}", "${cert.cn}"}});
}

// Effect: adds the permission for one topic of a rule, if there can be one.
void add_emqx_topic(Draft& draft, ProductDraft& product, const Place& place, const Term& written,
                    auth::Permission permission, Permissions& out) {
    const bool prefixed = written.text.starts_with("eq ");
    const std::string topic =
        written.is_tuple(2) ? written.items[1].text : written.text.substr(prefixed ? 3 : 0);
    if ((prefixed || written.is_tuple(2)) && topic.find_first_of("+#") != std::string::npos) {
        const std::string cause = "The hub has no rule for exactly the filter " + in_quotes(topic);
        if (!permission.subscribe) {
            return;  // No publish has such a topic.
        }
        if (!permission.allow) {
            draft.denial_not_carried(product, place,
                                     cause +
                                         ", so a client may now subscribe to it. Deny the "
                                         "topics that must stay hidden.");
            return;
        }
        draft.warn(place, cause + ", so narrower ones are allowed too. They bring nothing more.");
        permission.publish = false;
    }
    auto usable = draft.permission_topic(place, template_of_emqx_topic(topic), permission.allow);
    if (!usable) {
        return;
    }
    if (usable->find("${clientid}") != std::string::npos) {
        draft.warn_of_client_id(place, "${clientid} in " + in_quotes(*usable));
    }
    permission.topics = {std::move(*usable)};
    append(out, {permission});
}

Permissions permissions_of_emqx_rule(Draft& draft, ProductDraft& product, const EmqxRule& rule) {
    const std::vector<Term>& parts = rule.term.items;
    const bool allow = parts[0].text == "allow";
    if (parts.size() == 2) {
        return {publish_and_subscribe(allow, {"#"})};
    }
    const auto action = permission_of_action(parts[2], allow);
    if (!action) {
        draft.error(rule.place, "The rule " + in_quotes(words_of(rule.term)) +
                                    " has no known action. Write publish, subscribe or all.");
        return {};
    }
    // RETAIN bears only on publishing, so an action with it is taken apart.
    auth::Permission publishing = *action;
    auth::Permission subscribing = *action;
    publishing.subscribe = action->subscribe && !action->retain;
    subscribing.publish = false;
    subscribing.subscribe = action->subscribe && action->retain;
    subscribing.retain.reset();
    Permissions permissions;
    for (const auth::Permission& part : {publishing, subscribing}) {
        for (const Term& topic : parts[3].items.empty() ? std::vector{parts[3]} : parts[3].items) {
            if ((part.publish || part.subscribe) && topic.kind != Term::Kind::kList) {
                add_emqx_topic(draft, product, rule.place, topic, part, permissions);
            }
        }
    }
    return permissions;
}

// EMQX grants a wide filter although a deny covers a part of it, where the hub would refuse it.
bool denies_part_of_a_filter(const Permissions& permissions) {
    return std::any_of(permissions.begin(), permissions.end(), [](const auth::Permission& one) {
        return !one.allow && one.subscribe &&
               std::any_of(one.topics.begin(), one.topics.end(), [](const std::string& topic) {
                   return topic != "#" && topic != "$SYS/#";
               });
    });
}

// The users of a rule that is not for all.
Names users_of_rule(Draft& draft, const EmqxRule& rule, ProductDraft& product) {
    const std::string which = "The rule " + in_quotes(words_of(rule.term));
    auto names = users_meant(rule.term.items[1], product);
    if (!names) {
        const bool allow = rule.term.items[0].text == "allow";
        std::string text = which + " depends on more than the user name, so it now " +
                           (allow ? "allows" : "DENIES") +
                           " nothing. Write it for users, or give those clients a listener with "
                           "permissions of its own.";
        if (allow) {
            draft.not_carried(rule.place, std::move(text));
        } else {
            draft.denial_not_carried(product, rule.place, std::move(text));
        }
        return {};
    }
    std::erase_if(*names, [&](const std::string& name) { return !product.users.contains(name); });
    if (names->empty()) {
        draft.warn(rule.place, which +
                                   " is for none of the users, and is left out. Give its "
                                   "permission to such a user when you add one.");
    } else if (const Term& who = rule.term.items[1]; who.items[1].kind != Term::Kind::kString) {
        draft.warn(rule.place, which +
                                   " was given to the users that it matches now. Give its "
                                   "permission to those that you add later.");
    }
    return std::move(*names);
}

}  // namespace

void carry_emqx_rules(Draft& draft, const std::vector<EmqxRule>& rules, ProductDraft& product) {
    std::vector<Permissions> for_all;
    std::map<std::string, std::size_t> copied;  // how many of those a user has
    for (const EmqxRule& rule : rules) {
        const Term& term = rule.term;
        if (!(term.is_tuple(4) || (term.is_tuple(2) && term.items[1].text == "all")) ||
            !is_among(term.items[0].text, "allow deny")) {
            draft.error(rule.place, in_quotes(words_of(term)) +
                                        " is no rule. Write {allow or deny, Who, Action, Topics}.");
            continue;
        }
        const bool is_for_all = term.items[1].text == "all";
        const Names names = is_for_all ? Names() : users_of_rule(draft, rule, product);
        if (!is_for_all && names.empty()) {
            continue;
        }
        const Permissions permissions = permissions_of_emqx_rule(draft, product, rule);
        if (!product.filter_deliveries && denies_part_of_a_filter(permissions)) {
            product.filter_deliveries = true;
            draft.warn(
                rule.place,
                "EMQX lets a wider filter get what " + in_quotes(words_of(term)) +
                    " denies. The hub will grant every SUBSCRIBE and withhold what is "
                    "denied. Set filter_deliveries to false to refuse such filters instead.");
        }
        if (is_for_all) {
            for_all.push_back(permissions);
            append(product.permissions, permissions);
        }
        for (const std::string& name : names) {
            Permissions& own = product.users.at(name).permissions;
            for (std::size_t& next = copied[name]; next < for_all.size(); ++next) {
                append(own, for_all[next]);
            }
            append(own, permissions);
        }
    }
}

}  // namespace causeway::migrate
