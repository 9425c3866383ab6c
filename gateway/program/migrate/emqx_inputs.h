// The files that EMQX writes or imports, told apart by what they hold. Internal to the module.
// Every rule, whatever its source, is kept as the term that acl.conf would have for it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "gateway/program/migrate/draft.h"
#include "gateway/program/migrate/erlang_terms.h"
#include "rules/convert/blocks.h"

namespace causeway::migrate {

struct EmqxUser {
    Place place;
    std::string name{};
    std::string hash{};
    std::string salt{};
    std::string clear_password{};
    bool is_superuser = false;
    bool is_of_version_4 = false;  // whose salt always comes first
};

struct EmqxRule {
    Place place;
    Term term;  // {Permission, Who, Action, Topics} or {Permission, all}
};

struct EmqxSettings {
    Place place;
    rules::Block root;
};

struct EmqxInputs {
    std::vector<EmqxSettings> settings;
    std::vector<EmqxUser> users;
    std::vector<EmqxRule> database;                 // the built-in one
    std::optional<std::vector<EmqxRule>> acl_conf;  // nullopt: it is not among the inputs
    std::vector<Line> missing_denials;              // notes on bans and rules that were not read
};

// Effect: adds what the file or the unpacked export holds.
void read_emqx_input(Draft& draft, const std::string& path, EmqxInputs& inputs);

[[nodiscard]] std::vector<EmqxRule> read_acl_conf(Draft& draft, const std::string& file,
                                                  const std::string& text);

// Effect: the product and its users get permissions that decide as the rules do in this order.
void carry_emqx_rules(Draft& draft, const std::vector<EmqxRule>& rules, ProductDraft& product);

}  // namespace causeway::migrate
