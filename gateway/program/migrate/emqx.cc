// EMQX's users and their rules as one product. Nobody gets in without a password, because a missing
// authenticator may only mean that its file was not named.
#include <algorithm>
#include <utility>

#include <absl/strings/numbers.h>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/access/auth/password.h"
#include "gateway/program/migrate/emqx_inputs.h"
#include "gateway/program/migrate/emqx_settings.h"

namespace causeway::migrate {
namespace {

bool is_enabled(const rules::Block& block) {
    return block.child({"enable", "enabled"}).flag().value_or(true);
}

// `algorithm` is password_hash_algorithm, or empty if the settings are not known.
std::vector<std::string> hashes_of(const EmqxUser& user, const rules::Block& algorithm) {
    if (user.hash.starts_with("$2")) {
        return {user.hash};
    }
    const std::string hash = from_hex(user.hash).value_or("");
    std::string digest = algorithm["name"].text;
    if (digest == "pbkdf2") {
        std::uint64_t iterations = 0;
        const bool counted = absl::SimpleAtoi(algorithm["iterations"].text, &iterations);
        return {auth::pbkdf2_hash_text(algorithm["mac_fun"].text, counted ? iterations : 0,
                                       user.salt, hash)};
    }
    const bool guessed = digest.empty();
    if (guessed) {
        const std::map<std::size_t, std::string> by_size{{16, "md5"}, {20, "sha"}, {64, "sha512"}};
        digest = by_size.contains(hash.size()) ? by_size.at(hash.size()) : "sha256";
    }
    const std::string& position = algorithm["salt_position"].text;
    const std::string salt = position == "disable" ? "" : user.salt;
    std::vector<std::string> hashes;
    if (position != "suffix") {
        hashes.push_back(auth::salted_hash_text(digest, auth::SaltPosition::kPrefix, salt, hash));
    }
    if (position == "suffix" || (guessed && !salt.empty() && !user.is_of_version_4)) {
        hashes.push_back(auth::salted_hash_text(digest, auth::SaltPosition::kSuffix, salt, hash));
    }
    return hashes;
}

// What EMQX's algorithm "plain" keeps is the password with its salt.
std::string password_without_salt(const EmqxUser& user, const std::string& position) {
    const std::size_t size =
        position == "disable" ? 0 : std::min(user.salt.size(), user.hash.size());
    return user.hash.substr(position == "suffix" ? 0 : size, user.hash.size() - size);
}

bool names_delayed_topic(const Term& term) {
    return term.text.starts_with("$delayed/") || term.text.starts_with("eq $delayed/") ||
           std::any_of(term.items.begin(), term.items.end(), names_delayed_topic);
}

class EmqxMigration {
public:
    EmqxMigration(const Machine& machine, const std::vector<std::string>& paths)
        : draft_(machine), product_(draft_.add_product()) {
        for (const std::string& path : paths) {
            read_emqx_input(draft_, path, inputs_);
            folders_.push_back(machine.list(path) ? path + "/"
                                                  : path.substr(0, path.rfind('/') + 1));
        }
        product_.place = {paths.empty() ? "" : paths.front()};
        product_.schemes = {"password"};
        product_.filter_deliveries = false;
    }

    Migration run() && {
        for (const auto& [place, text] : inputs_.missing_denials) {
            draft_.denial_not_carried(product_, place, text);
        }
        carry_users();
        const std::vector<EmqxRule> acl = rules_in_order();
        carry_authorization(acl);
        EmqxValues values(inputs_.settings, product_.place);
        if (carry_emqx_limits(draft_, values)) {
            note_delayed_topics(acl);
        }
        carry_emqx_listeners(draft_, values, product_, folders_);
        for (const EmqxSettings& settings : inputs_.settings) {
            for (const rules::Block& section : settings.root.children) {
                note_section(settings.place, section);
            }
        }
        return std::move(draft_).finish();
    }

private:
    struct Found {
        Place place;
        const rules::Block& block;
    };

    // Of the last file that has it.
    [[nodiscard]] Found find(const std::vector<std::string_view>& path) const {
        for (auto file = inputs_.settings.rbegin(); file != inputs_.settings.rend(); ++file) {
            const rules::Block* block = &file->root;
            for (const std::string_view key : path) {
                block = &(*block)[key];
            }
            if (!block->key.empty()) {
                return {file->place, *block};
            }
        }
        return {product_.place, nothing_};
    }

    void note_section(const Place& place, const rules::Block& section) {
        if (section.empty() || section.is_among("authentication authorization") ||
            is_among(section.key, kEmqxSectionsRead)) {
            return;
        }
        if (section.is_among("node cluster log dashboard api_key prometheus telemetry license")) {
            draft_.not_needed(place, section.key + " is about running EMQX itself.");
        } else if (section.is_among("rule_engine bridges connectors actions sources")) {
            draft_.not_carried(place, section.key +
                                          " belongs to the rules. Convert them with "
                                          "`causeway rules convert --from emqx`.");
        } else {
            draft_.not_carried(place, in_quotes(section.key) +
                                          " holds no users and no ACL. Look for its like in "
                                          "docs/reference/configuration.md.");
        }
    }

    const rules::Block& built_in_authenticator() {
        const auto [place, chain] = find({"authentication"});
        const rules::Block* found = &nothing_;
        const auto look_at = [&, at = place](const rules::Block& one) {
            if (one["mechanism"].text == "password_based" &&
                one["backend"].text == "built_in_database") {
                found = &one;
            } else if (!one.empty() && is_enabled(one)) {
                draft_.not_carried(
                    at, "The authenticator " +
                            in_quotes(one["mechanism"].text + " " + one["backend"].text) +
                            " has its users elsewhere. Name a table of them, or see "
                            "the schemes jwt, scram and http in docs/devices/devices.md.");
            }
        };
        if (chain.kind == rules::Block::Kind::kList) {
            std::for_each(chain.children.begin(), chain.children.end(), look_at);
        } else {
            look_at(chain);
        }
        return *found;
    }

    void carry_user(const EmqxUser& given, const rules::Block& algorithm) {
        User user{.place = given.place, .clear_password = given.clear_password};
        if (!given.hash.empty() && algorithm["name"].text == "plain") {
            user.clear_password = password_without_salt(given, algorithm["salt_position"].text);
        } else if (!given.hash.empty()) {
            user.hashes = hashes_of(given, algorithm);
            user.clear_password.clear();
        }
        std::string fault;
        if (!user.hashes.empty()) {
            const auto checked = auth::parse_password_hash(user.hashes.front());
            fault = checked ? "" : checked.error().message;
        } else if (user.clear_password.empty() || !valid_utf8(user.clear_password) ||
                   user.clear_password.size() > auth::kPasswordBytesMax) {
            fault = "it is not 1 to 1024 bytes of UTF-8; give the user another";
        }
        if (!fault.empty()) {
            draft_.not_carried(given.place,
                               "The password of " + in_quotes(given.name) + ": " + fault + ".");
            return;
        }
        if (user.hashes.size() > 1) {
            draft_.warn(
                {given.place.file},
                "No file says how the passwords are hashed, so a digest of their length is "
                "tried, with the salt before and behind. For PBKDF2, name cluster.hocon too.");
        }
        if (given.is_superuser) {
            user.permissions = {allow_everything()};
        }
        draft_.add_user(product_.users, given.name, std::move(user));
    }

    void carry_users() {
        const rules::Block& authenticator = built_in_authenticator();
        if (authenticator["user_id_type"].text == "clientid") {
            draft_.not_carried(find({"authentication"}).place,
                               "EMQX finds these users by their client ids, and the hub by their "
                               "user names. Let each client send its id as its user name.");
        }
        for (const EmqxUser& user : inputs_.users) {
            carry_user(user, authenticator["password_hash_algorithm"]);
        }
        if (product_.users.empty()) {
            draft_.not_carried(product_.place,
                               "The input has no users, so nobody gets in. Name an export or a "
                               "table of users, or set \"anonymous\" in the listeners.");
        }
    }

    std::vector<EmqxRule> rules_of_file(const Place& place, const rules::Block& source) {
        if (!source["rules"].empty()) {
            return read_acl_conf(draft_, place.file + " (the rules of acl.conf)",
                                 source["rules"].text);
        }
        if (!inputs_.acl_conf) {
            draft_.denial_not_carried(
                product_, place,
                "EMQX also asks its acl.conf, which is not among the inputs. Name it.");
        }
        return std::exchange(inputs_.acl_conf, std::nullopt).value_or(std::vector<EmqxRule>());
    }

    std::vector<EmqxRule> rules_in_order() {
        // The database has the rules of a user before those for all.
        std::stable_partition(inputs_.database.begin(), inputs_.database.end(),
                              [](const EmqxRule& rule) {
                                  return !rule.term.is_tuple(4) || rule.term.items[1].text != "all";
                              });
        std::vector<EmqxRule> rules;
        const auto add = [&rules](std::vector<EmqxRule> more) {
            std::move(more.begin(), more.end(), std::back_inserter(rules));
        };
        const auto [place, sources] = find({"authorization", "sources"});
        if (sources.key.empty()) {
            add(std::exchange(inputs_.database, {}));
            add(rules_of_file(place, nothing_));
        }
        for (const rules::Block& source : sources.children) {
            const std::string& type = source["type"].text;
            if (!is_enabled(source)) {
                continue;
            }
            if (type == "built_in_database") {
                add(std::exchange(inputs_.database, {}));
            } else if (type == "file") {
                add(rules_of_file(place, source));
            } else {
                draft_.denial_not_carried(product_, place,
                                          "The rules in " + in_quotes(type) +
                                              " are not among the inputs, so they neither allow "
                                              "nor deny. Write them as acl.conf, and name that.");
            }
        }
        for (const auto& unasked :
             {inputs_.database, inputs_.acl_conf.value_or(std::vector<EmqxRule>())}) {
            if (!unasked.empty()) {
                draft_.not_carried({unasked.front().place.file},
                                   "authorization.sources does not make EMQX ask these rules. "
                                   "Add their source there if they should count.");
            }
        }
        return rules;
    }

    void carry_authorization(const std::vector<EmqxRule>& rules) {
        carry_emqx_rules(draft_, rules, product_);
        const auto [place, no_match] = find({"authorization", "no_match"});
        if (no_match.text != "deny") {
            append(product_.permissions, {allow_everything()});
            draft_.warn_of_dollar_topics(place);
        }
        if (no_match.empty()) {
            draft_.warn(
                place,
                "No file sets authorization.no_match, so what no rule denies is allowed, as "
                "by EMQX's default. If yours denies it, delete the product's last \"#\".");
        }
        const bool closes = find({"authorization", "deny_action"}).block.text == "disconnect";
        draft_.config["auth"] = {{"on_denied", closes ? "close" : "ignore"}};
    }

    void note_delayed_topics(const std::vector<EmqxRule>& acl) {
        for (const EmqxRule& rule : acl) {
            if (names_delayed_topic(rule.term)) {
                draft_.warn(rule.place,
                            "A rule of the ACL names $delayed/, which the hub does not understand. "
                            "It is an ordinary topic there, and nothing is delayed. Delete the "
                            "permission, or let a rule put those messages into a queue.");
            }
        }
        for (const EmqxSettings& settings : inputs_.settings) {
            for (const rules::Block& rule : settings.root["rule_engine"]["rules"].children) {
                if (std::ranges::any_of(rule["actions"].children, [](const rules::Block& action) {
                        return action["args"]["topic"].text.starts_with("$delayed/");
                    })) {
                    draft_.not_carried(settings.place,
                                       "The rule " + in_quotes(rule.key) +
                                           " republishes to $delayed/, which the hub does not "
                                           "understand. Give it the action queue with delay_s.");
                }
            }
        }
    }

    Draft draft_;
    ProductDraft& product_;
    EmqxInputs inputs_;
    std::vector<std::string> folders_;  // of the inputs, each empty or with a slash at its end
    const rules::Block nothing_{};
};

}  // namespace

Migration from_emqx(const Machine& machine, const std::vector<std::string>& paths) {
    return EmqxMigration(machine, paths).run();
}

}  // namespace causeway::migrate
