// The JSON that devices, apps and rules send, read before the log, so that no replica depends on a
// parser. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::shadow {

// {"state": {"desired": …, "reported": …}, "version": N, "clientToken": "…"}, with any of them.
struct Document {
    std::optional<std::string> change;  // tree.h; nothing: it has no "state"
    std::optional<std::uint64_t> version;
    std::string token;  // as it stands between the quotes in JSON
    std::string type;   // a member that Tencent's requests have

    // Why a document is refused. A refused document may still have its token and type.
    std::uint16_t status = 0;
    std::string why;
};

// Parses a document. Empty input counts as {}.
[[nodiscard]] Document read_document(std::string_view json);
// Parses the document of an update, which must have a "state".
[[nodiscard]] Document read_update(std::string_view json);

// Any bytes as one JSON value: JSON without its blanks, other text as a string, and the rest as
// {"base64": "…"}. Empty input stays empty.
[[nodiscard]] std::string as_json_value(std::string_view bytes);

}  // namespace causeway::shadow
