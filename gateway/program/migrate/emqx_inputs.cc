#include "gateway/program/migrate/emqx_inputs.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include "core/base/csv.h"
#include "core/base/digits.h"
#include "core/base/text.h"

namespace causeway::migrate {
namespace {

using rules::Block;

constexpr const char* kBansAreNotRead = "Bans are not read. Add them with `causeway ban`.";

Term word_term(std::string text) { return {Term::Kind::kWord, std::move(text)}; }
Term string_term(std::string text) { return {Term::Kind::kString, std::move(text)}; }
Term tuple_term(std::vector<Term> items) { return {Term::Kind::kTuple, "", std::move(items)}; }
Term list_term(std::vector<Term> items) { return {Term::Kind::kList, "", std::move(items)}; }

Term who_term(const std::string& kind, const std::string& name) {
    return kind == "all" ? word_term(kind) : tuple_term({word_term(kind), string_term(name)});
}

// The readers of terms and blocks begin their errors with "line N: ".
void syntax_error(Draft& draft, const std::string& file, const Error& error) {
    Place place{file};
    std::string cause = error.message;
    RE2::FullMatch(error.message, "line (\\d+): (.*)", &place.line, &cause);
    draft.error(place, "It cannot be read: " + cause + ". Fix that, or export it again.");
}

// {Table, {Group, Name}, Hash, Salt, IsSuperuser}
void read_user_row(Draft& draft, const Place& place, const Term& row, EmqxInputs& inputs) {
    const std::vector<Term>& id = row.items[1].items;
    if (id[0].text != "mqtt:global") {
        draft.not_carried(place,
                          "The user " + in_quotes(id[1].text) + " belongs only to " +
                              in_quotes(id[0].text) +
                              ". Give that listener a product of its own, and add the user.");
        return;
    }
    inputs.users.push_back({.place = place,
                            .name = id[1].text,
                            .hash = row.items[2].text,
                            .salt = row.items[3].text,
                            .is_superuser = row.items[4].text == "true"});
}

// {Table, 0 or {1, UserName} or {2, ClientId}, [{Permission, Action, Topic}]}
void read_rules_row(const Place& place, const Term& row, EmqxInputs& inputs) {
    const Term& key = row.items[1];
    const Term who = key.is_tuple(2) ? who_term(key.items[0].text == "1" ? "username" : "clientid",
                                                key.items[1].text)
                                     : word_term(key.text == "0" ? "all" : "unknown");
    for (const Term& rule : row.items[2].items) {
        const std::vector<Term>& parts = rule.items;
        if (rule.is_tuple(3)) {
            inputs.database.push_back(
                {place, tuple_term({parts[0], who, parts[1], list_term({parts[2]})})});
        } else if (rule.is_tuple(4)) {  // Later versions have a further condition on the client.
            const Term both = tuple_term({word_term("and"), list_term({who, parts[1]})});
            inputs.database.push_back(
                {place, tuple_term({parts[0], parts[1].text == "all" ? who : both, parts[2],
                                    list_term({parts[3]})})});
        } else {
            inputs.database.push_back({place, rule});
        }
    }
}

void read_exported_table(Draft& draft, const Place& place, const std::string& bytes,
                         EmqxInputs& inputs) {
    if (place.file.find("emqx_retainer") != std::string::npos) {
        draft.not_needed(place, "`causeway migrate retained` copies retained messages.");
        return;
    }
    const auto rows = read_table(bytes);
    if (!rows) {
        draft.error(place, rows.error().message);
        return;
    }
    std::size_t others = 0;
    bool has_bans = false;
    for (const Term& row : *rows) {
        const std::string& table = row.items[0].text;
        if (table == "emqx_authn_mnesia" && row.items.size() >= 5 && row.items[1].is_tuple(2)) {
            read_user_row(draft, place, row, inputs);
        } else if (table == "emqx_acl" && row.is_tuple(3)) {
            read_rules_row(place, row, inputs);
        } else if (table.starts_with("emqx_banned")) {
            has_bans = true;
        } else if (is_among(table, "emqx_admin emqx_app")) {
            draft.not_needed(place,
                             "These are the logins of EMQX's dashboard and API. Make the hub's "
                             "with `causeway token create`.");
        } else {
            ++others;
        }
    }
    if (has_bans) {
        inputs.missing_denials.push_back({place, kBansAreNotRead});
    }
    if (others != 0) {
        draft.not_carried(place, absl::StrCat("Only users with passwords and their rules are read, "
                                              "and this table has ",
                                              others,
                                              " other rows. Add other logins with `causeway device "
                                              "add`."));
    }
}

void read_listed_user(Draft& draft, const Place& place, const Block& row, EmqxInputs& inputs) {
    if (row["user_id"].empty() || (row["password_hash"].empty() && row["password"].empty())) {
        draft.not_carried(place, "The user " + in_quotes(row["user_id"].text) +
                                     " lacks user_id, or both password_hash and password. EMQX's "
                                     "API does not show hashes: use `emqx ctl data export`.");
        return;
    }
    inputs.users.push_back({.place = place,
                            .name = row["user_id"].text,
                            .hash = row["password_hash"].text,
                            .salt = row["salt"].text,
                            .clear_password = row["password"].text,
                            .is_superuser = row["is_superuser"].flag().value_or(false) ||
                                            row["is_superuser"].text == "1"});
}

void read_user_table(Draft& draft, const std::string& file, std::string_view text,
                     EmqxInputs& inputs) {
    const std::string_view head = first_line(text);
    const char separator = head[head.find_first_of(",;\t")];
    std::vector<std::string> names;
    std::vector<std::string> fields;
    take_csv_record(text, separator, names);
    for (std::size_t line = 2; !text.empty(); ++line) {
        const bool closed = take_csv_record(text, separator, fields);
        if (std::ranges::all_of(fields, [](const auto& one) { return one.empty(); })) {
            continue;
        }
        if (!closed || fields.size() != names.size()) {
            draft.not_carried({file, line},
                              "The row has other fields than the header. Put a field with a "
                              "separator into double quotes, and close them.");
            continue;
        }
        Block row;
        for (std::size_t i = 0; i < names.size(); ++i) {
            row.children.push_back({Block::Kind::kText,
                                    std::string(absl::StripAsciiWhitespace(names[i])),
                                    fields[i],
                                    {}});
        }
        read_listed_user(draft, {file, line}, row, inputs);
    }
}

// {"permission": "allow", "action": "publish", "topic": "a/b", "qos": [0, 1], "retain": false}
Term term_of_listed_rule(const Block& rule, Term who) {
    std::vector<Term> options;
    std::vector<Term> topics;
    for (const Block& member : rule.children) {
        std::vector<Term> values;
        values.reserve(member.children.size());
        for (const Block& item : member.children) {
            values.push_back(string_term(item.text));
        }
        if (member.kind == Block::Kind::kText) {
            values.push_back(string_term(member.text));
        }
        if (member.is_among("topic topics")) {
            topics = std::move(values);
        } else if (member.is_among("qos retain")) {
            for (Term& value : values) {
                options.push_back(tuple_term({word_term(member.key), word_term(value.text)}));
            }
        } else if (!member.is_among("permission access action type type_value created_at")) {
            who = word_term(member.key);  // a further condition, such as an address
        }
    }
    return tuple_term({word_term(rule.child({"permission", "access"}).text), std::move(who),
                       tuple_term({word_term(rule["action"].text), list_term(std::move(options))}),
                       list_term(std::move(topics))});
}

// One of the list that the API gives, or that EMQX imports.
void read_listed(Draft& draft, const Place& place, const Block& entry, EmqxInputs& inputs) {
    if (entry["rules"].kind != Block::Kind::kList) {
        read_listed_user(draft, place, entry, inputs);
        return;
    }
    const Block& name = entry.child({"clientid", "username"});
    for (const Block& rule : entry["rules"].children) {
        inputs.database.push_back(
            {place,
             term_of_listed_rule(rule, who_term(name.key.empty() ? "all" : name.key, name.text))});
    }
}

// The password is in base64: four bytes of salt, if any, and then the hash in hexadecimal.
void read_export_of_version_4(Draft& draft, const Place& place, const Block& root,
                              EmqxInputs& inputs) {
    for (const Block& row : root["auth_mnesia"].children) {
        if (row["type"].text != "username") {
            draft.not_carried(place, "The login " + in_quotes(row["login"].text) +
                                         " goes by the client id. Give that client a user name.");
            continue;
        }
        const std::string stored = from_base64(row["password"].text).value_or("");
        const std::size_t salt_size = stored.size() % 8 == 4 ? 4 : 0;
        inputs.users.push_back({.place = place,
                                .name = row["login"].text,
                                .hash = stored.substr(salt_size),
                                .salt = stored.substr(0, salt_size),
                                .is_of_version_4 = true});
    }
    std::vector<Block> rows = root["acl_mnesia"].children;
    // The newest rule is asked first.
    std::stable_sort(rows.begin(), rows.end(), [](const Block& a, const Block& b) {
        return a["created_at"].text > b["created_at"].text;
    });
    for (const Block& row : rows) {
        inputs.database.push_back(
            {place, term_of_listed_rule(row, who_term(row["type"].text, row["type_value"].text))});
    }
    for (const Block& part : root.children) {
        if (!part.children.empty() && part.key == "blacklist") {
            inputs.missing_denials.push_back({place, kBansAreNotRead});
        } else if (!part.children.empty() && !part.is_among("auth_mnesia acl_mnesia")) {
            draft.not_carried(place, in_quotes(part.key) +
                                         " holds no users and no ACL. For rules, use `causeway "
                                         "rules convert`. Set the rest by hand.");
        }
    }
}

void read_emqx_blocks(Draft& draft, const Place& place, const std::string& text,
                      EmqxInputs& inputs) {
    auto root = rules::read_blocks(text, rules::Syntax::kHocon);
    if (!root) {
        syntax_error(draft, place.file, root.error());
    } else if (root->kind == Block::Kind::kList || (*root)["data"].kind == Block::Kind::kList) {
        for (const Block& entry :
             root->kind == Block::Kind::kList ? root->children : (*root)["data"].children) {
            read_listed(draft, place, entry, inputs);
        }
        if ((*root)["meta"]["hasnext"].flag().value_or(false)) {
            inputs.missing_denials.push_back(
                {place, "This is one page of several. Name the others, too."});
        }
    } else if (!root->child({"auth_mnesia", "acl_mnesia"}).key.empty()) {
        read_export_of_version_4(draft, place, *root, inputs);
    } else if ((*root)["rules"].kind == Block::Kind::kList) {
        read_listed(draft, place, *root, inputs);
    } else {
        inputs.settings.push_back({place, std::move(*root)});
    }
}

void read_emqx_file(Draft& draft, const std::string& path, EmqxInputs& inputs) {
    auto bytes = draft.machine.read(path);
    if (!bytes) {
        draft.error({path}, bytes.error().message);
        return;
    }
    if (is_table(*bytes)) {
        read_exported_table(draft, {path}, *bytes, inputs);
        return;
    }
    if (bytes->starts_with("\x1f\x8b")) {
        draft.error({path}, "It is an archive. Unpack it with `tar xzf`, and name its folder.");
        return;
    }
    const auto text = decode_text(std::move(*bytes));
    if (!text) {
        draft.error({path}, text.error().message);
    } else if (RE2::PartialMatch(*text, R"(^\s*(%|\{\s*(allow|deny)\s*,))")) {
        auto& all = inputs.acl_conf ? *inputs.acl_conf : inputs.acl_conf.emplace();
        std::ranges::move(read_acl_conf(draft, path, *text), std::back_inserter(all));
    } else if (const std::string head(first_line(*text));
               RE2::FullMatch(head, R"([\w" ]+([,;\t][\w" ]*)+)")) {
        read_user_table(draft, path, *text, inputs);
    } else {
        read_emqx_blocks(draft, {path}, *text, inputs);
    }
}

}  // namespace

std::vector<EmqxRule> read_acl_conf(Draft& draft, const std::string& file,
                                    const std::string& text) {
    auto terms = read_term_text(text);
    if (!terms) {
        syntax_error(draft, file, terms.error());
        return {};
    }
    std::vector<EmqxRule> rules;
    for (Term& term : *terms) {
        const Place place{file, term.line};
        rules.push_back({place, std::move(term)});
    }
    return rules;
}

void read_emqx_input(Draft& draft, const std::string& path, EmqxInputs& inputs) {
    if (!draft.machine.list(path)) {
        read_emqx_file(draft, path, inputs);
        return;
    }
    const std::string folder = path.ends_with('/') ? path : path + "/";
    auto tables = draft.machine.list(folder + "mnesia");
    if (!tables) {
        draft.error({path}, "It has no folder mnesia, so it is no export. Name its files instead.");
        return;
    }
    if (draft.machine.exists(folder + "cluster.hocon")) {
        read_emqx_file(draft, folder + "cluster.hocon", inputs);
    }
    std::sort(tables->begin(), tables->end());
    for (const std::string& table : *tables) {
        read_emqx_file(draft, absl::StrCat(folder, "mnesia/", table), inputs);
    }
}

}  // namespace causeway::migrate
