#include "gateway/program/migrate/mosquitto_dynsec.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/text.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/access/auth/acl.h"
#include "gateway/access/auth/password.h"

namespace causeway::migrate {
namespace {

// Its objects move their members when they grow, so no nesting can exhaust the stack.
using DynsecJson = nlohmann::json;

struct TopicVerdict {
    std::string filter;
    bool allow = false;
    bool is_literal = false;  // It applies only to a subscription with exactly this filter.
    std::int64_t priority = 0;
};
using TopicVerdicts = std::vector<TopicVerdict>;  // The first that matches decides.

struct DynsecRole {
    TopicVerdicts send, receive, subscribe;
    bool allows_wildcards = true;
};

// A role or a group, as a client has it.
struct RankedName {
    std::int64_t priority = 0;
    std::string name;
};

std::vector<std::string> names_by_rank(std::vector<RankedName> ranked) {
    std::sort(ranked.begin(), ranked.end(), [](const RankedName& a, const RankedName& b) {
        return std::tie(b.priority, a.name) < std::tie(a.priority, b.name);
    });
    std::vector<std::string> names;
    names.reserve(ranked.size());
    for (RankedName& one : ranked) {
        names.push_back(std::move(one.name));
    }
    return names;
}

// The filter of the topics that both match. Precondition: filters_overlap(a, b).
std::string filter_of_both(const std::string& a, const std::string& b) {
    const std::vector<std::string> left = absl::StrSplit(a, '/');
    const std::vector<std::string> right = absl::StrSplit(b, '/');
    std::vector<std::string> both;
    for (std::size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
        if (left[i] == "#" || right[i] == "#") {
            const std::vector<std::string>& other = left[i] == "#" ? right : left;
            both.insert(both.end(), other.begin() + static_cast<std::ptrdiff_t>(i), other.end());
            break;
        }
        both.push_back(left[i] == "+" ? right[i] : left[i]);
    }
    return absl::StrJoin(both, "/");
}

// The verdicts that allow a topic if both lists do.
TopicVerdicts allowed_by_both(const TopicVerdicts& first, const TopicVerdicts& second) {
    TopicVerdicts both;
    for (const TopicVerdict& one : first) {
        if (!one.allow) {
            both.push_back(one);
            continue;
        }
        for (const TopicVerdict& other : second) {
            // The result is empty for "/#" and "+", and no topic is.
            const std::string filter = auth::filters_overlap(one.filter, other.filter)
                                           ? filter_of_both(one.filter, other.filter)
                                           : "";
            if (!filter.empty()) {
                both.push_back({filter, other.allow});
            }
        }
    }
    return both;
}

// It leaves out the verdicts that change nothing, because a device has few permissions.
Permissions permissions_of_verdicts(const TopicVerdicts& verdicts, bool publish) {
    TopicVerdicts reached;
    for (const TopicVerdict& one : verdicts) {
        if (std::ranges::none_of(reached, [&](const TopicVerdict& earlier) {
                return auth::filter_covers(earlier.filter, one.filter);
            })) {
            reached.push_back(one);
        }
    }
    Permissions permissions;
    for (auto one = reached.begin(); one != reached.end(); ++one) {
        if (one->allow || std::any_of(one, reached.end(), [&](const TopicVerdict& later) {
                return later.allow && auth::filters_overlap(one->filter, later.filter);
            })) {
            auth::Permission permission = publish_and_subscribe(one->allow, {one->filter});
            permission.publish = publish;
            permission.subscribe = !publish;
            append(permissions, {permission});
        }
    }
    return permissions;
}

class DynsecReader {
public:
    DynsecReader(Draft& draft, const std::string& path) : draft_(draft), place_{path} {}

    DynamicSecurity run(const DynsecJson& root) && {
        const DynsecJson& defaults = member(root, "defaultACLAccess", Type::object);
        sends_by_default_ = flag(defaults, "publishClientSend");
        receives_by_default_ = flag(defaults, "publishClientReceive");
        subscribes_by_default_ = flag(defaults, "subscribe");
        if (!flag(defaults, "unsubscribe")) {
            note_unsubscribing();
        }
        for_each_named(root, "roles", "rolename", &DynsecReader::read_role);
        for_each_named(root, "groups", "groupname", &DynsecReader::read_group);
        for_each_named(root, "clients", "username", &DynsecReader::read_client);
        made_.of_anonymous_clients = permissions_of(roles_of_group_[text(root, "anonymousGroup")]);
        if (made_.of_anonymous_clients.empty()) {  // with which a listener would allow everything
            made_.of_anonymous_clients = {publish_and_subscribe(false, {"#"})};
        }
        draft_.warn(place_,
                    "The hub has no roles, groups or $CONTROL, so each user has a copy of its "
                    "rights. Change them with `causeway device`, not with mosquitto_ctrl.");
        draft_.warn(place_,
                    "The hub grants every SUBSCRIBE, also a shared one, and sends only the topics "
                    "that the user could both subscribe to and receive. Set filter_deliveries to "
                    "false in the product to refuse all filters that are wider than those.");
        return std::move(made_);
    }

private:
    using Type = DynsecJson::value_t;
    using Reader = void (DynsecReader::*)(const std::string&, const DynsecJson&);

    // Null if it is missing or of another type, which is an error. mosquitto ignores a key's case.
    const DynsecJson& member(const DynsecJson& object, const char* key, Type type) {
        for (auto one = object.begin(); object.is_object() && one != object.end(); ++one) {
            if (!absl::EqualsIgnoreCase(one.key(), key) || one->is_null()) {
                continue;
            }
            if (one->type() == type || (type == Type::number_integer && one->is_number_integer())) {
                return *one;
            }
            draft_.error(place_, absl::StrCat(subject_, "\"", key, "\" must be a JSON ",
                                              DynsecJson(type).type_name(),
                                              type == Type::number_integer ? " that is whole" : "",
                                              ". Write it as one."));
        }
        return nothing_;
    }
    bool flag(const DynsecJson& object, const char* key, bool otherwise = false) {
        const DynsecJson& value = member(object, key, Type::boolean);
        return value.is_null() ? otherwise : value.get<bool>();
    }
    std::string text(const DynsecJson& object, const char* key) {
        const DynsecJson& value = member(object, key, Type::string);
        return value.is_null() ? "" : value.get<std::string>();
    }
    std::int64_t number(const DynsecJson& object, const char* key, std::int64_t otherwise) {
        const DynsecJson& value = member(object, key, Type::number_integer);
        return value.is_null() ? otherwise : value.get<std::int64_t>();
    }

    void for_each_named(const DynsecJson& root, const char* list, const char* key, Reader read) {
        std::set<std::string> names;
        for (const DynsecJson& entry : member(root, list, Type::array)) {
            subject_ = absl::StrCat("In \"", list, "\": ");
            const std::string name = text(entry, key);
            subject_ = absl::StrCat("In \"", list, "\", ", in_quotes(name), ": ");
            if (name.empty() || !names.insert(name).second) {
                draft_.error(place_, absl::StrCat(subject_, "The \"", key,
                                                  "\" is missing, or comes twice. Give each entry "
                                                  "a name of its own."));
            } else {
                (this->*read)(name, entry);
            }
        }
        subject_.clear();
    }

    void note_unsubscribing() {
        draft_.warn(place_, subject_ +
                                "The hub lets every client unsubscribe, so no rule forbids that. "
                                "Check that nothing relies on such a rule.");
    }

    // nullopt: the ACL is left out.
    std::optional<std::string> filter_of_acl(const std::string& topic, bool allow) {
        if (topic.starts_with("$CONTROL")) {
            return std::nullopt;
        }
        if (is_own_topic(topic) && !topic.starts_with("$SYS")) {
            made_.lacks_denials = made_.lacks_denials || !allow;
            draft_.not_carried(place_, subject_ + "The ACL for " + in_quotes(topic) +
                                           " is left out, since the hub goes by the topics of "
                                           "the messages there. Write it for those.");
            return std::nullopt;
        }
        // "${" is mere text here, so it must not come out as the beginning of a variable.
        std::vector<std::string> levels =
            absl::StrSplit(absl::StrReplaceAll(topic, {{"${", "${?"}}), '/');
        const auto is_variable = [](const std::string& level) { return is_among(level, "%u %c"); };
        if (std::ranges::any_of(levels, is_variable)) {
            draft_.not_carried(place_, subject_ + "In " + in_quotes(topic) +
                                           ", %u and %c are text to mosquitto 2.0 and variables "
                                           "to 2.1, so this allows nothing, or denies for all "
                                           "names. Add a permission with ${username}.");
            if (allow) {
                return std::nullopt;
            }
            std::ranges::replace_if(levels, is_variable, std::string("+"));
        }
        if (allow && topic.starts_with("$SYS/broker/")) {
            draft_.warn(place_, subject_ +
                                    "The hub's counters are below $SYS/nodes/, not $SYS/broker/. "
                                    "Allow those, too.");
        }
        auto filter = draft_.permission_topic({place_.file + " (" + in_quotes(topic) + ")"},
                                              absl::StrJoin(levels, "/"), allow);
        if (filter && filter->starts_with('$')) {
            dollar_levels_.insert(filter->substr(0, filter->find('/')));
        }
        return filter;
    }

    void read_role(const std::string& name, const DynsecJson& entry) {
        std::map<std::string, TopicVerdicts> by_type;
        std::set<std::pair<std::string, std::string>> seen;
        for (const DynsecJson& acl : member(entry, "acls", Type::array)) {
            const std::string type = absl::AsciiStrToLower(text(acl, "acltype"));
            const std::string topic = text(acl, "topic");
            const bool allow = flag(acl, "allow");
            if (is_among(type, "unsubscribeliteral unsubscribepattern")) {
                if (!allow) {
                    note_unsubscribing();
                }
            } else if (topic.empty() || !is_among(type,
                                                  "publishclientsend publishclientreceive "
                                                  "subscribeliteral subscribepattern")) {
                draft_.not_carried(place_, subject_ + "The ACL " +
                                               in_quotes(absl::StrCat(type, " ", topic)) +
                                               " lacks a topic or a known type, so mosquitto skips "
                                               "it too. Fix or delete it.");
            } else if (const auto filter = filter_of_acl(topic, allow);
                       filter && seen.emplace(type, topic).second) {
                by_type[type].push_back({*filter, allow,
                                         type == "subscribeliteral" && *filter == topic,
                                         number(acl, "priority", 0)});
            }
        }
        for (auto& [type, verdicts] : by_type) {
            std::ranges::stable_sort(verdicts, std::greater<>(), &TopicVerdict::priority);
        }
        // Within a role, each subscribeLiteral comes before all patterns.
        TopicVerdicts subscribe = by_type["subscribeliteral"];
        std::ranges::copy(by_type["subscribepattern"], std::back_inserter(subscribe));
        roles_[name] = {by_type["publishclientsend"], by_type["publishclientreceive"],
                        std::move(subscribe), flag(entry, "allowwildcardsubs", true)};
    }

    std::vector<std::string> roles_named_by(const DynsecJson& entry) {
        std::vector<RankedName> roles;
        for (const DynsecJson& role : member(entry, "roles", Type::array)) {
            roles.push_back({number(role, "priority", -1), text(role, "rolename")});
        }
        return names_by_rank(std::move(roles));
    }

    void read_group(const std::string& name, const DynsecJson& entry) {
        roles_of_group_[name] = roles_named_by(entry);
        for (const DynsecJson& client : member(entry, "clients", Type::array)) {
            groups_of_user_[text(client, "username")].push_back(
                {number(client, "priority", -1), name});
        }
    }

    // Empty: it has no password. Version 2.1 writes the hash as one text.
    std::string hash_of(const DynsecJson& entry) {
        const std::string hash = text(entry, "password");
        return hash.empty() ? text(entry, "encoded_password")
                            : absl::StrCat("$7$", number(entry, "iterations", 0), "$",
                                           text(entry, "salt"), "$", hash);
    }

    void read_client(const std::string& name, const DynsecJson& entry) {
        User user{.place = place_};
        user.enabled = !flag(entry, "disabled");
        user.client_id = text(entry, "clientid");
        if (user.enabled && !user.client_id.empty()) {
            user.enabled = false;
            draft_.not_carried(
                place_,
                absl::StrCat(subject_, "It is bound to the client id ", in_quotes(user.client_id),
                             ", but a user of the hub may take any, so it is disabled. If "
                             "its password is proof enough, run `causeway device enable` "
                             "for it after the import."));
        }
        if (const std::string hash = hash_of(entry); !hash.empty()) {
            if (const auto checked = auth::parse_password_hash(hash)) {
                user.hashes = {hash};
            } else {
                user.enabled = false;
                draft_.not_carried(place_, subject_ + "It is disabled, since its password " +
                                               checked.error().message + ".");
            }
        }
        std::vector<std::string> roles = roles_named_by(entry);
        for (const std::string& group : names_by_rank(groups_of_user_[name])) {
            std::ranges::copy(roles_of_group_[group], std::back_inserter(roles));
        }
        user.permissions = permissions_of(roles);
        draft_.add_user(made_.users, name, std::move(user));
    }

    // Effect: adds the verdict, and since a wildcard at its beginning also stands for a level with
    // "$" here, a copy for each such level that the file knows.
    void add_with_dollar_topics(TopicVerdicts& list, const TopicVerdict& verdict) {
        list.push_back(verdict);
        if (!verdict.filter.starts_with('#') && !verdict.filter.starts_with('+')) {
            return;
        }
        const std::string rest = verdict.filter == "#" ? "/#" : verdict.filter.substr(1);
        for (const std::string& level : dollar_levels_) {
            list.push_back({level + rest, verdict.allow});
        }
    }

    // Effect: adds which topics the role lets some subscription bring. `refused` has the filters
    // with wildcards that are refused by their text, which says nothing about their topics.
    void add_subscriptions(const DynsecRole& role, bool wildcards, std::set<std::string>& refused,
                           TopicVerdicts& list) {
        for (const TopicVerdict& one : role.subscribe) {
            if (!one.is_literal) {
                add_with_dollar_topics(list, one);
            } else if (has_wildcard(one.filter) && !one.allow) {
                refused.insert(one.filter);
            } else if (!has_wildcard(one.filter) || (wildcards && !refused.contains(one.filter))) {
                list.push_back(one);
            }
        }
    }

    // mosquitto looks at a denial only if it covers the whole filter of a subscription.
    void warn_of_wider_filters(const TopicVerdicts& subscribe) {
        for (auto one = subscribe.begin(); one != subscribe.end(); ++one) {
            if (!one->allow && std::any_of(one, subscribe.end(), [&](const TopicVerdict& later) {
                    return later.allow && auth::filters_overlap(one->filter, later.filter) &&
                           !auth::filter_covers(one->filter, later.filter);
                })) {
                draft_.warn(place_, "mosquitto refuses a subscription to " +
                                        in_quotes(one->filter) +
                                        ", but may let a wider filter get those topics. The hub "
                                        "withholds them. Delete the denial if users need them.");
            }
        }
    }

    const Permissions& permissions_of(const std::vector<std::string>& roles) {
        const auto [known, is_new] = permissions_by_roles_.try_emplace(roles);
        if (!is_new) {
            return known->second;
        }
        DynsecRole all;
        std::set<std::string> refused;
        for (const std::string& name : roles) {
            const DynsecRole& role = roles_[name];  // mosquitto skips one that is missing, too
            std::ranges::copy(role.send, std::back_inserter(all.send));
            std::ranges::copy(role.receive, std::back_inserter(all.receive));
            all.allows_wildcards = all.allows_wildcards && role.allows_wildcards;
            add_subscriptions(role, all.allows_wildcards, refused, all.subscribe);
        }
        add_with_dollar_topics(all.send, {"#", sends_by_default_});
        add_with_dollar_topics(all.receive, {"#", receives_by_default_});
        add_with_dollar_topics(all.subscribe, {"#", subscribes_by_default_});
        warn_of_wider_filters(all.subscribe);
        const TopicVerdicts read = allowed_by_both(all.subscribe, all.receive);
        if (sends_by_default_ ||
            (receives_by_default_ && std::ranges::any_of(read, [](const TopicVerdict& one) {
                 return one.allow && one.filter == "#";
             }))) {
            draft_.warn_of_dollar_topics(place_);
        }
        known->second = permissions_of_verdicts(all.send, true);
        append(known->second, permissions_of_verdicts(read, false));
        return known->second;
    }

    Draft& draft_;
    const Place place_;
    const DynsecJson nothing_;
    std::string subject_;  // begins a note on the entry that is being read
    bool sends_by_default_ = false;
    bool receives_by_default_ = false;
    bool subscribes_by_default_ = false;
    std::set<std::string> dollar_levels_{"$SYS"};
    std::map<std::string, DynsecRole> roles_;
    std::map<std::string, std::vector<std::string>> roles_of_group_;
    std::map<std::string, std::vector<RankedName>> groups_of_user_;
    std::map<std::vector<std::string>, Permissions> permissions_by_roles_;
    DynamicSecurity made_;
};

}  // namespace

void DynamicSecurity::add_to(ProductDraft& product) const {
    for (auto& [name, user] : product.users) {
        append(user.permissions, product.permissions);
    }
    product.permissions.clear();
    for (const auto& [name, client] : users) {
        const User other = std::exchange(product.users[name], client);
        User& user = product.users[name];
        user.pre_shared_key = other.pre_shared_key;
        if (user.hashes.empty()) {  // The plugin then leaves the login to the password file.
            user.hashes = other.hashes;
        }
    }
}

DynamicSecurity read_dynamic_security(Draft& draft, const std::string& path, std::string bytes) {
    const auto text = decode_text(std::move(bytes));
    if (!text) {
        draft.error({path, 1}, text.error().message);
        return {};
    }
    std::size_t line = 1;
    DynsecJson root;
    // The parser's own message is not shown, because it may quote a hash.
    try {
        root = DynsecJson::parse(*text);
    } catch (const DynsecJson::parse_error& fault) {
        const std::string before = text->substr(0, std::max<std::size_t>(fault.byte, 1) - 1);
        line += static_cast<std::size_t>(std::ranges::count(before, '\n'));
    } catch (const DynsecJson::exception&) {
        line = 0;  // A number is too large, somewhere.
    }
    if (!root.is_object()) {
        draft.error({path, line},
                    "This is no JSON object in UTF-8. Look here and just before for a comma, quote "
                    "or bracket that is missing or too much, or copy the file again.");
        return {};
    }
    return DynsecReader(draft, path).run(root);
}

}  // namespace causeway::migrate
