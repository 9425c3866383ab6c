// The two forms of SQS's protocol. One has JSON both ways. The older Query form has a web form's
// pairs in requests and XML in answers. The rest of the module sees both as the JSON of the first,
// so this header brings in nlohmann. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "gateway/http/aws/problem.h"
#include "gateway/http/aws/text.h"

namespace causeway::sqs {

using Json = nlohmann::json;

enum class Form : std::uint8_t { kJson, kQuery };

// Whether `path` is kPath or lies below it.
[[nodiscard]] bool is_own_path(std::string_view path);
// SQS gets requests to kPath and below, to /ACCOUNT/NAME, and to "/" unless they want the console.
[[nodiscard]] bool is_for_sqs(std::string_view method, std::string_view path,
                              std::string_view query);
[[nodiscard]] Form form_of(const Http& http);

// Returns a discarded value if `text` is not JSON, or has far more parts than any request.
[[nodiscard]] Json small_json(std::string_view text);

// An object with the parameters, and the action as "Action". From the Query form, numbers come as
// strings. Errors: the request is malformed, or has too many parameters.
[[nodiscard]] Or<Json> parameters_of(const Http& http);

struct Reply {
    int status = 200;
    std::string content_type;
    std::string body;
    Pairs headers;
};

// `result` is JSON null for an action that has no result.
[[nodiscard]] Reply reply_of(Form form, std::string_view action, const Or<Json>& result,
                             const std::string& request_id);

}  // namespace causeway::sqs
