// Which keys the configuration has and what they mean: for the manual, `causeway serve --describe`
// and the message about a variable that names no key. The code that reads the keys is asked for
// them, so there is no second list that could go stale. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::root {

// "CAUSEWAY__LISTENERS__0__BIND" for "listeners[0].bind".
[[nodiscard]] std::string variable_of_key(std::string_view key);

// Whether `key` is `outer` or lies inside of that section or list.
[[nodiscard]] bool is_within_key(std::string_view key, std::string_view outer);

// One row of docs/reference/configuration.md. The last three members are Markdown.
struct KeyDescription {
    std::string key;     // "listeners[].bind"
    std::string table;   // the name in that page's marker
    std::string usual;   // the default
    std::string values;  // the type or range
    std::string meaning;
};

class KnownKeys {
public:
    KnownKeys();

    // Whether `key` is a section, a list or a key, or lies inside a key's value, like a permission.
    [[nodiscard]] bool has(std::string_view key) const;
    // The key that was most likely meant by one that is not known.
    [[nodiscard]] std::string nearest(std::string_view key) const;
    // All keys that are not sections, sorted. Each list has the one item [0].
    [[nodiscard]] const std::vector<std::string>& all() const { return keys_; }
    // The keys and sections that have a meaning, in the order of reading.
    [[nodiscard]] const std::vector<KeyDescription>& descriptions() const { return descriptions_; }
    // The description of a key, or of each key in a section, as plain text. The error for an
    // unknown key is one line that names the nearest.
    [[nodiscard]] Result<std::string> describe(std::string_view key) const;

private:
    std::vector<std::string> keys_;
    std::vector<KeyDescription> descriptions_;
};

}  // namespace causeway::root
