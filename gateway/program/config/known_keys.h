// Which keys the configuration has, for the message about a variable that names none. The code that
// reads the keys is asked for them, so there is no second list that could go stale. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace causeway::root {

// "CAUSEWAY__LISTENERS__0__BIND" for "listeners[0].bind".
[[nodiscard]] std::string variable_of_key(std::string_view key);

// Whether `key` is `outer` or lies inside of that section or list.
[[nodiscard]] bool is_within_key(std::string_view key, std::string_view outer);

class KnownKeys {
public:
    KnownKeys();

    // Whether `key` is a section, a list or a key, or lies inside a key's value, like a permission.
    [[nodiscard]] bool has(std::string_view key) const;
    // The key that was most likely meant by one that is not known.
    [[nodiscard]] std::string nearest(std::string_view key) const;
    // All keys that are not sections. Each list has the one item [0].
    [[nodiscard]] const std::vector<std::string>& all() const { return keys_; }

private:
    std::vector<std::string> keys_;
};

}  // namespace causeway::root
