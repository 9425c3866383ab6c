// mosquitto's password, PSK and ACL files. Internal to the module.
//
// mosquitto asks a user's denials first, then its other topics, then the patterns that deny, and
// then the other patterns. That is the order of a device's permissions and then its product's.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "gateway/program/migrate/draft.h"

namespace causeway::migrate {

[[nodiscard]] std::map<std::string, User> read_passwords(Draft& draft,
                                                         const std::vector<Line>& lines);
[[nodiscard]] std::map<std::string, User> read_pre_shared_keys(Draft& draft,
                                                               const std::vector<Line>& lines);

struct AclLine {
    Place place;
    std::string access;  // read, write, readwrite or deny
    std::string topic;
    bool is_pattern = false;
};

struct Acl {
    struct Section {
        Place place;  // of its first "user"
        std::vector<AclLine> lines;
    };
    std::vector<AclLine> anonymous;
    std::map<std::string, Section> users;
    std::vector<AclLine> patterns;

    [[nodiscard]] Permissions of_product(Draft& draft) const;
    // The user's own permissions, which are checked before those of the product.
    [[nodiscard]] Permissions of_user(Draft& draft, const std::string& name) const;
    // `named`: anonymous clients may send a user name, which nobody checks.
    [[nodiscard]] Permissions of_anonymous_clients(Draft& draft, bool named) const;
};

// A line with which mosquitto would not start is an error, because leaving it out could give a
// user's topics to another.
[[nodiscard]] Acl read_acl(Draft& draft, const std::vector<Line>& lines);

}  // namespace causeway::migrate
