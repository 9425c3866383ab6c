// The configuration's keys as variables of the environment: CAUSEWAY__LISTENERS__0__BIND sets
// listeners[0].bind. They are laid over the JSON of the file before that is read, so a key is
// described once, by the code that reads it. Main thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/base/result.h"

namespace causeway::root {

using Environment = std::map<std::string, std::string>;  // values by name

// The variables of this process that begin with CAUSEWAY__ and are not empty. One underscore would
// not do: Kubernetes gives every pod CAUSEWAY_PORT and others if a service is called causeway.
[[nodiscard]] Environment config_variables();
[[nodiscard]] inline bool has_config_variables() { return !config_variables().empty(); }

class ConfigVariables {
public:
    // Returns the first fault of a configuration as "path.of.key: what is wrong", or nothing.
    using Reader = std::function<std::string(const nlohmann::json&)>;

    explicit ConfigVariables(const Environment& environment);

    // Effect: lays the variables over `json`, which came from `file` (empty: from none), and has
    // `reader` read it, perhaps several times. Errors, one line that names the variable or the
    // file: a variable names no key or leaves a gap in a list, or `reader` has found a fault.
    [[nodiscard]] Result<> read(nlohmann::json& json, const std::string& file,
                                const Reader& reader) const;

    // Whether a variable gives the key, or the section or list that it is in.
    [[nodiscard]] bool sets(std::string_view key) const { return setter_of(key) != nullptr; }
    // The text that the variables give a key such as "api.bind"; empty: none.
    [[nodiscard]] std::string text_of(std::string_view key) const;

    struct Variable {
        std::string name;
        std::vector<std::string> parts;  // "listeners", "0", "bind"
        std::string key;                 // "listeners[0].bind"
        std::string text;
    };

private:
    [[nodiscard]] const Variable* setter_of(std::string_view key) const;
    [[nodiscard]] std::string blame(const std::string& fault, const std::string& file) const;

    std::vector<Variable> variables_;  // a section before its keys, items by their numbers
};

}  // namespace causeway::root
