#include "gateway/program/migrate/mosquitto_files.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/access/auth/password.h"
#include "gateway/access/auth/topic_template.h"
#include "gateway/program/migrate/mosquitto_conf.h"

namespace causeway::migrate {
namespace {

// mosquitto ignores what follows a second colon.
std::optional<std::pair<std::string, std::string>> name_and_value(Draft& draft, const Line& line,
                                                                  const char* form) {
    std::pair<std::string, std::string> pair = absl::StrSplit(line.text, ':');
    absl::StripAsciiWhitespace(&pair.first);
    absl::StripAsciiWhitespace(&pair.second);
    if (pair.first.empty() || pair.second.empty()) {
        draft.not_carried(line.place, std::string("The line is not ") + form +
                                          ", so mosquitto skips it too. Fix or delete it.");
        return std::nullopt;
    }
    return pair;
}

// "${" that is mere text comes out as no variable's beginning, so that no permission takes it.
std::string template_of(const AclLine& line, std::string_view user_name) {
    std::string made;
    const auto add_text = [&made](std::string_view text) {
        for (const char c : text) {
            made += c == '{' && made.ends_with('$') ? "{?" : std::string(1, c);
        }
    };
    for (std::string_view rest = line.topic; !rest.empty();) {
        const bool variable = line.is_pattern && (rest.starts_with("%u") || rest.starts_with("%c"));
        if (!variable) {
            add_text(rest.substr(0, 1));
        } else if (rest[1] == 'u' && !user_name.empty()) {
            add_text(user_name);
        } else {
            made += rest[1] == 'u' ? "${username}" : "${clientid}";
        }
        rest.remove_prefix(variable ? 2 : 1);
    }
    return made;
}

// With a `user_name`, that stands in the place of %u.
Permissions permissions_of(Draft& draft, const std::vector<AclLine>& lines,
                           std::string_view user_name = {}) {
    Permissions all;
    for (const std::string_view access : {"deny", "readwrite", "read", "write"}) {
        auth::Permission permission = publish_and_subscribe(access != "deny", {});
        permission.publish = access != "read";
        permission.subscribe = access != "write";
        for (const AclLine& line : lines) {
            if (line.access != access) {
                continue;
            }
            auto topic =
                draft.permission_topic(line.place, template_of(line, user_name), permission.allow);
            if (topic) {
                permission.topics.push_back(std::move(*topic));
            }
        }
        append(all, {permission});
    }
    return all;
}

// mosquitto lets no pattern apply to a user whose name has a wildcard.
auth::Permission deny_all_patterns(const std::vector<AclLine>& patterns) {
    std::set<std::string> filters{"#"};
    for (const AclLine& line : patterns) {
        const std::string first = line.topic.substr(0, line.topic.find('/'));
        if (first.starts_with('$') && !absl::StrContains(first, "%") &&
            !absl::StrContains(first, "${")) {
            filters.insert(first + "/#");
        }
    }
    return publish_and_subscribe(false, {filters.begin(), filters.end()});
}

void warn_of_acl_line(Draft& draft, const AclLine& line) {
    if (line.is_pattern && absl::StrContains(line.topic, "%c")) {
        draft.warn_of_client_id(line.place, "%c");
    }
    if (!line.is_pattern &&
        (absl::StrContains(line.topic, "%c") || absl::StrContains(line.topic, "%u"))) {
        draft.warn(line.place,
                   "After \"topic\", %u and %c are plain text, in mosquitto too. Write \"pattern\" "
                   "if they are meant as variables.");
    }
    if (line.topic.starts_with("$SYS/broker/") &&
        !line.topic.starts_with("$SYS/broker/connection/") && line.access != "deny") {
        draft.warn(line.place,
                   "The hub's counters are below $SYS/nodes/, not $SYS/broker/. Allow those, too.");
    }
}

std::optional<AclLine> read_acl_line(Draft& draft, const Place& place, bool is_pattern,
                                     const std::string& words) {
    auto [access, topic] = split_word(words);
    if (topic.empty()) {
        topic = std::exchange(access, "readwrite");
    }
    if (!is_among(access, "read write readwrite deny")) {
        draft.error(place, in_quotes(access) +
                               " is no kind of access. Write read, write, readwrite or deny "
                               "before the topic, and always if the topic has a blank.");
        return std::nullopt;
    }
    if (topic.starts_with("$share/")) {
        draft.not_needed(place, "Both brokers check the topics of messages, and not $share/.");
        return std::nullopt;
    }
    if (!valid_topic_filter(topic)) {
        draft.error(place, in_quotes(topic) +
                               " is no topic filter. Write one in UTF-8, with \"+\" as a whole "
                               "topic level, \"#\" as the last one, and no comment behind it.");
        return std::nullopt;
    }
    AclLine line{place, std::move(access), std::move(topic), is_pattern};
    warn_of_acl_line(draft, line);
    return line;
}

}  // namespace

std::map<std::string, User> read_passwords(Draft& draft, const std::vector<Line>& lines) {
    std::map<std::string, User> users;
    for (const Line& line : lines) {
        const auto pair = name_and_value(draft, line, "USER:HASH");
        if (!pair) {
            continue;
        }
        const auto& [name, value] = *pair;
        const std::string whose = "The password of " + in_quotes(name);
        const auto hash = auth::parse_password_hash(value);
        if (hash) {
            draft.add_user(users, name, {.place = line.place, .hashes = {value}});
        } else if (value.starts_with('$')) {
            draft.not_carried(line.place, whose + ": " + hash.error().message + ".");
        } else {
            draft.not_carried(line.place, whose +
                                              " is not hashed, so mosquitto refuses it too. Set "
                                              "it with mosquitto_passwd, and migrate again.");
        }
    }
    return users;
}

std::map<std::string, User> read_pre_shared_keys(Draft& draft, const std::vector<Line>& lines) {
    std::map<std::string, User> users;
    for (const Line& line : lines) {
        const auto pair = name_and_value(draft, line, "IDENTITY:KEY");
        if (!pair) {
            continue;
        }
        const auto& [name, value] = *pair;
        // mosquitto reads the key as a number, so it may have an odd count of digits.
        auto key = from_hex((value.size() % 2 == 0 ? "" : "0") + value);
        if (!key) {
            draft.not_carried(line.place, "The key of " + in_quotes(name) +
                                              " is not hexadecimal. Write only its digits.");
            continue;
        }
        draft.add_user(users, name, {.place = line.place, .pre_shared_key = std::move(*key)});
    }
    return users;
}

Acl read_acl(Draft& draft, const std::vector<Line>& lines) {
    Acl acl;
    std::vector<AclLine>* section = &acl.anonymous;
    for (const Line& line : lines) {
        const auto [keyword, rest] = split_word(line.text);
        if (!is_among(keyword, "user topic pattern") || rest.empty()) {
            draft.error(line.place,
                        "The line is none of \"user NAME\", \"topic ACCESS TOPIC\" and \"pattern "
                        "ACCESS TOPIC\". Fix it, or make it a comment with \"#\".");
        } else if (keyword == "user") {
            section =
                &acl.users.try_emplace(rest, Acl::Section{line.place, {}}).first->second.lines;
        } else if (auto read = read_acl_line(draft, line.place, keyword == "pattern", rest)) {
            (read->is_pattern ? acl.patterns : *section).push_back(std::move(*read));
        }
    }
    return acl;
}

Permissions Acl::of_product(Draft& draft) const { return permissions_of(draft, patterns); }

Permissions Acl::of_user(Draft& draft, const std::string& name) const {
    const auto section = users.find(name);
    Permissions own =
        section == users.end() ? Permissions() : permissions_of(draft, section->second.lines);
    if (patterns.empty() || auth::may_substitute(name)) {
        return own;
    }
    // The hub puts no name with "/" or "$" into a variable, so such a user gets its own copy.
    append(own, has_wildcard(name) ? Permissions{deny_all_patterns(patterns)}
                                   : permissions_of(draft, patterns, name));
    return own;
}

Permissions Acl::of_anonymous_clients(Draft& draft, bool named) const {
    std::vector<AclLine> usable = patterns;
    const auto needs_name = [](const AclLine& line) { return absl::StrContains(line.topic, "%u"); };
    if (const auto first = std::ranges::find_if(patterns, needs_name);
        named && first != patterns.end()) {
        draft.not_carried(first->place,
                          "Without a password_file anybody can write any user name, so patterns "
                          "with %u do not hold for anonymous clients. Give them passwords, and "
                          "migrate again.");
    }
    std::erase_if(usable, needs_name);
    Permissions all = permissions_of(draft, anonymous);
    append(all, permissions_of(draft, usable));
    // An anonymous listener without any permission allows everything.
    return all.empty() ? Permissions{publish_and_subscribe(false, {"#"})} : all;
}

}  // namespace causeway::migrate
