// The JSON file of mosquitto's dynamic security plugin. Internal to the module.
//
// The plugin asks a client's roles, then those of its groups, each by priority and then by name,
// and last defaultACLAccess. The first ACL that applies decides, as with permissions. But a message
// arrives only if the subscription was allowed and publishClientReceive allows its topic, while the
// hub has one list for both. So a user may read the topics that both lists allow.
#pragma once

#include <map>
#include <string>

#include "gateway/program/migrate/draft.h"

namespace causeway::migrate {

struct DynamicSecurity {
    std::map<std::string, User> users;  // each with all the permissions that its roles give
    Permissions of_anonymous_clients;
    bool lacks_denials = false;  // an ACL that denies is left out

    // Effect: adds the users, with their permissions in the place of any others. The product's
    // permissions go to those of its users that the plugin does not know.
    void add_to(ProductDraft& product) const;
};

// A file that is no JSON, or has a value of the wrong type, is an error.
[[nodiscard]] DynamicSecurity read_dynamic_security(Draft& draft, const std::string& path,
                                                    std::string bytes);

}  // namespace causeway::migrate
