// Placeholders such as %{db_host} in the strings of a folder's files, and their values. A secret
// that an export leaves out becomes such a placeholder too. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "gateway/program/apply/objects.h"

namespace causeway::apply {

using Values = std::map<std::string, Json>;
// Returns the value of a name, or nothing if it has none.
using Lookup = std::function<std::optional<Json>(const std::string& name)>;

inline constexpr std::string_view kSecretPrefix = "secret.";

// Returns the variable of the environment that gives the value, such as CAUSEWAY_VALUE_DB_HOST.
[[nodiscard]] std::string variable_of(std::string_view name);

// Returns the file's text with the values. A string that is one placeholder becomes the value
// itself, whatever its type. Lines keep their numbers. `problems` gets each missing value.
[[nodiscard]] std::string with_values(const rules::SourceFile& file, const Lookup& lookup,
                                      Lines& problems);

// Returns the JSON text in the form that with_values() turns back into it.
[[nodiscard]] std::string escape_placeholders(std::string_view json);

// Returns where the part of a URL begins that may be a secret, or its size if it has none. That is
// a user, a query, or a path that is more than plain words, as that of a chat's webhook is.
[[nodiscard]] std::size_t secret_part_of(std::string_view url);

// Returns the placeholder for the secret at `path` of an object. `secrets` gets its value.
[[nodiscard]] std::string hide_secret(const Key& key, std::string_view path, std::string secret,
                                      Values& secrets);

// Returns "FILE:LINE:COLUMN" for a byte of the file.
[[nodiscard]] std::string place_of(const rules::SourceFile& file, std::size_t offset);

}  // namespace causeway::apply
